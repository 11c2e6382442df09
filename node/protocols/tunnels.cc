// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/tunnels.h"

#include <poll.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <array>
#include <utility>

#include "node/base/check.h"

namespace sf {
namespace {

using std::chrono::steady_clock;

constexpr std::uint64_t kWakeKey = 0;
/// So many pieces are copied for a pair before the others have their turn.
constexpr int kTurn = 16;
/// How long a client may take to close its side after the target has ended.
constexpr std::chrono::seconds kFarewell{10};
constexpr int kSweepMs = 1000;

bool Watch(const FileDescriptor& epoll, int descriptor, std::uint64_t key) {
  // Edge-triggered: a stream is read until there is nothing, so nothing has to be changed here for
  // as long as it is open.
  epoll_event event{.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, .data = {.u64 = key}};
  return ::epoll_ctl(epoll.get(), EPOLL_CTL_ADD, descriptor, &event) == 0;
}

/// False for a peer that sends no more, but may still read.
bool HasHungUp(const ByteStream& stream) {
  pollfd state = {.fd = stream.descriptor(), .events = 0, .revents = 0};
  return ::poll(&state, 1, 0) > 0;
}

}  // namespace

Tunnels::Tunnels(std::chrono::milliseconds ping_period)
    : ping_period_(ping_period),
      epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  SF_CHECK(Watch(epoll_, wake_.get(), kWakeKey));
  thread_ = std::thread([this] { Run(); });
}

Tunnels::~Tunnels() { Stop(kClosed); }

void Tunnels::Add(std::unique_ptr<ByteStream> client, std::unique_ptr<ByteStream> target,
                  std::shared_ptr<void> held) {
  {
    const std::lock_guard lock(mutex_);
    if (!stopped_.empty()) return;
    new_.push_back({std::move(client), std::move(target), std::move(held)});
    ++open_;
  }
  ::eventfd_write(wake_.get(), 1);
}

void Tunnels::Stop(const std::string& why) {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = why;
  }
  ::eventfd_write(wake_.get(), 1);
  thread_.join();
}

void Tunnels::Run() {
  std::array<epoll_event, 64> events;
  for (;;) {
    const int timeout = !ready_.empty() ? 0 : !pairs_.empty() ? kSweepMs : -1;
    const int count =
        ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), timeout);
    for (int i = 0; i < count; ++i) {
      const Key key = events[static_cast<std::size_t>(i)].data.u64;
      if (key == kWakeKey) {
        TakeNew();
      } else {
        ready_.insert(key);
      }
    }
    if (const std::lock_guard lock(mutex_); !stopped_.empty()) {
      for (auto& [key, pair] : pairs_) {
        if (pair.target) (void)pair.client->End(stopped_);
      }
      pairs_.clear();
      return;
    }
    PingIdle();
    // Also those whose time may be over.
    std::set<Key> now = std::exchange(ready_, {});
    now.insert(ending_.begin(), ending_.end());
    for (const Key key : now) {
      const auto found = pairs_.find(key);
      if (found == pairs_.end() || Work(key, found->second)) continue;
      --open_;
      pairs_.erase(found);
      ending_.erase(key);
    }
  }
}

void Tunnels::PingIdle() {
  if (steady_clock::now() < next_ping_) return;
  next_ping_ = steady_clock::now() + ping_period_;
  for (auto& [key, pair] : pairs_) {
    if (std::exchange(pair.down.quiet, true)) pair.client->Ping();
  }
}

void Tunnels::TakeNew() {
  eventfd_t ignored;
  ::eventfd_read(wake_.get(), &ignored);
  std::vector<Pair> taken;
  {
    const std::lock_guard lock(mutex_);
    taken.swap(new_);
  }
  for (Pair& pair : taken) {
    const Key key = next_++;
    if (!Watch(epoll_, pair.client->descriptor(), key) ||
        !Watch(epoll_, pair.target->descriptor(), key)) {
      (void)pair.client->End("the node has no memory left for this");
      --open_;
      continue;
    }
    pairs_.emplace(key, std::move(pair));
    ready_.insert(key);
  }
}

bool Tunnels::Work(Key key, Pair& pair) {
  if (pair.target) {
    auto down = Copy(*pair.target, *pair.client, pair.down);
    const auto up = down ? Copy(*pair.client, *pair.target, pair.up) : down;
    // A target that takes nothing more may have said why.
    if (down && !up) down = Copy(*pair.target, *pair.client, pair.down);
    if (down && up) {
      if (pair.up.told_end && pair.down.told_end) return false;
      if (*up || *down) ready_.insert(key);
    } else {
      // Either end may have failed. A client that is gone does not hear this.
      if (!pair.client->End((down ? up : down).error().message)) return false;
      // After a regular end, only a broken connection tells the client that its bytes are lost.
      if (pair.down.told_end) return false;
      pair.target.reset();
    }
  }
  if (pair.target && !(pair.down.told_end && HasHungUp(*pair.target))) return true;
  if (pair.until == Time::max()) pair.until = steady_clock::now() + kFarewell;
  ending_.insert(key);
  return steady_clock::now() < pair.until && (pair.target || Discard(pair));
}

Result<bool> Tunnels::Copy(ByteStream& from, ByteStream& to, Way& way) {
  for (int i = 0; i < kTurn; ++i) {
    const std::size_t written = TRY(to.Write(way.bytes));
    bytes_ += written;
    if (written > 0) way.quiet = false;
    if (written < way.bytes.size()) {
      way.bytes.erase(0, written);
      if (written == 0) return false;
      continue;
    }
    way.bytes.clear();
    if (way.read_end) {
      way.told_end = way.told_end || TRY(to.End());
      return false;
    }
    const auto arrival = TRY(from.Read(way.bytes));
    if (arrival == ByteStream::Arrival::kEnd) way.read_end = true;
    if (arrival == ByteStream::Arrival::kNothing) {
      std::string().swap(way.bytes);  // An idle pair keeps no memory.
      return false;
    }
  }
  return true;
}

// Reads what the client still sends. If it were left unread, the kernel would reset the connection,
// and the client could lose the reason.
bool Tunnels::Discard(Pair& pair) {
  for (int i = 0; i < kTurn; ++i) {
    std::string ignored;
    const auto arrival = pair.client->Read(ignored);
    if (!arrival || *arrival == ByteStream::Arrival::kEnd) return false;
    if (*arrival == ByteStream::Arrival::kNothing) break;
  }
  return true;
}

}  // namespace sf
