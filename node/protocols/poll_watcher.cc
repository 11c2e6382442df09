// SPDX-License-Identifier: Apache-2.0
#include <poll.h>

#include <map>
#include <vector>

#include "node/protocols/watcher.h"

namespace sf {
namespace {

class PollWatcher : public Watcher {
 public:
  bool Add(Key key, const Wishes& wishes) override {
    Change(key, wishes);
    return true;
  }

  void Change(Key key, const Wishes& wishes) override {
    auto& ends = pairs_[key];
    for (std::size_t i = 0; i < ends.size(); ++i) ends[i].wish = wishes[i];
  }

  void Remove(Key key) override { pairs_.erase(key); }

  void Wait(int timeout_ms, std::set<Key>& ready) override {
    polled_.clear();
    for (const auto& [key, ends] : pairs_) {
      for (const End& end : ends) polled_.push_back(ToPoll(end));
    }
    const int count = ::poll(polled_.data(), static_cast<nfds_t>(polled_.size()), timeout_ms);
    // A stream may have bytes of its own to send, such as a pong, which no wish shows.
    const bool is_idle = count == 0 && timeout_ms > 0;
    auto polled = polled_.begin();
    for (auto& [key, ends] : pairs_) {
      for (End& end : ends) {
        const int events = (polled++)->revents;
        if (events != 0 || is_idle) ready.insert(key);
        if ((events & (POLLHUP | POLLERR)) != 0) end.has_hung_up = true;
      }
    }
  }

 private:
  struct End {
    Wish wish;
    bool has_hung_up = false;
  };

  static pollfd ToPoll(const End& end) {
    const int events = (end.wish.read ? POLLIN : 0) | (end.wish.write ? POLLOUT : 0);
    // poll() reports a hang-up again and again, also without a wish.
    const bool is_left_out = events == 0 && end.has_hung_up;
    return {.fd = is_left_out ? -1 : end.wish.descriptor,
            .events = static_cast<short>(events),
            .revents = 0};
  }

  std::map<Key, std::array<End, 2>> pairs_;
  std::vector<pollfd> polled_;
};

}  // namespace

std::unique_ptr<Watcher> MakePollWatcher() { return std::make_unique<PollWatcher>(); }

}  // namespace sf
