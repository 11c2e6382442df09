// SPDX-License-Identifier: Apache-2.0
#include <sys/epoll.h>

#include <algorithm>

#include "node/base/file_descriptor.h"
#include "node/protocols/watcher.h"

namespace sf {
namespace {

/// The kernel reports every change of a descriptor once, and forgets a closed one. So wishes need
/// no system calls.
class EpollWatcher : public Watcher {
 public:
  bool Add(Key key, const Wishes& wishes) override {
    return std::ranges::all_of(wishes, [&](const Wish& wish) {
      epoll_event event{.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data = {.u64 = key}};
      return wish.descriptor < 0 ||
             ::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, wish.descriptor, &event) == 0;
    });
  }

  void Change(Key /*key*/, const Wishes& /*wishes*/) override {}
  void Remove(Key /*key*/) override {}

  void Wait(int timeout_ms, std::set<Key>& ready) override {
    std::array<epoll_event, 64> events;
    const int count =
        ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), timeout_ms);
    for (int i = 0; i < count; ++i) ready.insert(Key{events[static_cast<std::size_t>(i)].data.u64});
  }

 private:
  const FileDescriptor epoll_{::epoll_create1(EPOLL_CLOEXEC)};
};

}  // namespace

std::unique_ptr<Watcher> MakeEpollWatcher() { return std::make_unique<EpollWatcher>(); }

}  // namespace sf
