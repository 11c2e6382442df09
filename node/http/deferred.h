// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <utility>

#include "node/http/message.h"

namespace sf::http {

/// A response that is made later. Its connection uses no thread meanwhile.
///
/// Thread: Wake() any; the others one at a time.
class Deferred {
 public:
  virtual ~Deferred() = default;

  /// Makes the response after Wake(), and may defer it again. It must not if `is_last`: the
  /// deadline has passed, the client has hung up, or the server cannot keep the connection.
  virtual Response Resume(bool is_last) = 0;
  virtual std::chrono::steady_clock::time_point deadline() const = 0;
  /// Returns the bytes of memory that it holds.
  virtual std::size_t held() const = 0;

  void Wake() {
    const std::lock_guard lock(mutex_);
    woken_ = true;
    if (listener_) std::exchange(listener_, nullptr)();
  }

  /// Calls `listener` once, as soon as TakeWake() would be true. It must not block.
  void OnWake(std::function<void()> listener) {
    const std::lock_guard lock(mutex_);
    if (woken_) return listener();
    listener_ = std::move(listener);
  }

  /// Returns whether Wake() was called since the last call.
  bool TakeWake() {
    const std::lock_guard lock(mutex_);
    listener_ = nullptr;
    return std::exchange(woken_, false);
  }

 private:
  std::mutex mutex_;  // protects all below
  bool woken_ = false;
  std::function<void()> listener_;
};

}  // namespace sf::http
