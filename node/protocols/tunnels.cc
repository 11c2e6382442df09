// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/tunnels.h"

#include <poll.h>

#include <utility>

#include "node/base/check.h"

namespace sf {
namespace {

using std::chrono::steady_clock;

constexpr std::uint64_t kWakeKey = 0;
/// So many pieces are copied for a pair before the others have their turn.
constexpr int kTurn = 16;
/// One end may take this long to finish after the other is gone.
constexpr std::chrono::seconds kFarewell{10};
constexpr int kSweepMs = 1000;

/// Returns false for a peer that sends no more, but may still read.
bool HasHungUp(const ByteStream& stream) {
  pollfd state = {.fd = stream.descriptor(), .events = 0, .revents = 0};
  return ::poll(&state, 1, 0) > 0;
}

}  // namespace

Tunnels::Tunnels(std::unique_ptr<Watcher> watcher, std::chrono::milliseconds ping_period)
    : ping_period_(ping_period), watcher_(std::move(watcher)) {
  SF_CHECK(watcher_->Add(kWakeKey, {{{.descriptor = wake_.descriptor(), .read = true}, {}}}));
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
  wake_.Ring();
}

void Tunnels::Stop(const std::string& why) {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = why;
  }
  wake_.Ring();
  thread_.join();
}

void Tunnels::Run() {
  for (;;) {
    watcher_->Wait(!ready_.empty() ? 0 : !pairs_.empty() ? kSweepMs : -1, ready_);
    if (ready_.erase(kWakeKey) > 0) TakeNew();
    if (const std::lock_guard lock(mutex_); !stopped_.empty()) {
      for (auto& [key, pair] : pairs_) {
        if (pair.target) (void)pair.client->End(stopped_);
      }
      pairs_.clear();
      return;
    }
    PingIdle();
    // The time of an ending pair may be over, so those get a turn as well.
    std::set<Key> now = std::exchange(ready_, {});
    now.insert(ending_.begin(), ending_.end());
    for (const Key key : now) {
      const auto found = pairs_.find(key);
      if (found == pairs_.end()) continue;
      if (Work(key, found->second)) {
        watcher_->Change(key, WishesOf(found->second));
        continue;
      }
      --open_;
      pairs_.erase(found);
      watcher_->Remove(key);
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
  wake_.Silence();
  std::vector<Pair> taken;
  {
    const std::lock_guard lock(mutex_);
    taken.swap(new_);
  }
  for (Pair& pair : taken) {
    const Key key = next_++;
    if (!watcher_->Add(key, WishesOf(pair))) {
      (void)pair.client->End("the node is out of memory");
      --open_;
      continue;
    }
    pairs_.emplace(key, std::move(pair));
    ready_.insert(key);
  }
}

Watcher::Wishes Tunnels::WishesOf(const Pair& pair) {
  if (!pair.target) return {{{.descriptor = pair.client->descriptor(), .read = true}, {}}};
  const auto wish = [](const ByteStream& stream, const Way& from, const Way& to) {
    return Watcher::Wish{.descriptor = stream.descriptor(),
                         .read = from.bytes.empty() && !from.read_end,
                         .write = !to.bytes.empty() || (to.read_end && !to.told_end)};
  };
  return {wish(*pair.client, pair.up, pair.down), wish(*pair.target, pair.down, pair.up)};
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
  // A target may keep its end open for ever. Reading does not show that the client is gone if it
  // had ended before, or if the target takes no more bytes.
  const bool client_left = pair.target && !pair.down.told_end &&
                           (pair.up.read_end || !pair.up.bytes.empty()) && HasHungUp(*pair.client);
  if (client_left && pair.up.told_end) return false;
  if (pair.target && !client_left && !(pair.down.told_end && HasHungUp(*pair.target))) return true;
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
