// SPDX-License-Identifier: Apache-2.0
#include "compute/bounded_calls.h"

#include <system_error>
#include <thread>

namespace sf::compute {

Result<void> BoundedCalls::Admit(const std::string& key) const {
  const std::lock_guard lock(shared_->mutex);
  if (shared_->abandoned.contains(key)) {
    return Fail(Code::kUnavailable, "still waiting for an earlier request ({})", key);
  }
  if (shared_->abandoned.size() >= most_abandoned_) {
    return Fail(Code::kUnavailable, "still waiting for {} earlier requests", most_abandoned_);
  }
  return {};
}

Result<void> BoundedCalls::Begin(std::function<void()> body) {
  try {
    std::thread(std::move(body)).detach();
  } catch (const std::system_error& error) {
    return Fail(Code::kUnavailable, "cannot start a thread for the request: {}", error.what());
  }
  return {};
}

std::unexpected<Error> BoundedCalls::GivenUp(const std::string& key) const {
  return Fail(Code::kUnavailable, "no answer within {} s ({}); the request may still take effect",
              std::chrono::duration<double>(patience_).count(), key);
}

void BoundedCalls::AwaitAbandoned(const std::string& key) const {
  std::unique_lock lock(shared_->mutex);
  shared_->returned.wait_for(lock, patience_, [&] { return !shared_->abandoned.contains(key); });
}

std::size_t BoundedCalls::abandoned() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->abandoned.size();
}

}  // namespace sf::compute
