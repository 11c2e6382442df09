// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "node/base/result.h"

namespace sf::compute {

/// Runs calls into a library that has no time limit and cannot be interrupted, and waits a limited
/// time for each. A call without an answer is abandoned: it continues on its own thread until the
/// library returns, and until then further calls with the same key fail at once. So calls do not
/// pile up behind a stuck object or server.
///
/// Thread: any.
class BoundedCalls {
 public:
  BoundedCalls(std::size_t most_abandoned, std::chrono::milliseconds patience)
      : most_abandoned_(most_abandoned), patience_(patience) {}

  /// Returns the result of `call`, or kUnavailable. `call` may outlive this call and this object,
  /// so it must own everything that it uses.
  template <class T>
  Result<T> Run(const std::string& key, std::function<Result<T>()> call) {
    struct Answer {
      std::condition_variable changed;
      std::optional<Result<T>> result;  // protected by Shared::mutex
      bool abandoned = false;           // protected by Shared::mutex
    };
    TRY(Admit(key));
    const auto answer = std::make_shared<Answer>();
    TRY(Begin([shared = shared_, answer, key, call = std::move(call)]() mutable {
      auto result = call();
      call = nullptr;  // Release what it owns before the caller continues.
      const std::lock_guard lock(shared->mutex);
      if (answer->abandoned) {
        shared->abandoned.erase(shared->abandoned.find(key));
        shared->returned.notify_all();
      }
      answer->result.emplace(std::move(result));
      answer->changed.notify_all();
    }));
    std::unique_lock lock(shared_->mutex);
    if (answer->changed.wait_for(lock, patience_, [&] { return answer->result.has_value(); })) {
      return std::move(*answer->result);
    }
    answer->abandoned = true;
    shared_->abandoned.insert(key);
    return GivenUp(key);
  }

  /// kUnavailable if Run() would refuse a call with `key`.
  Result<void> Admit(const std::string& key) const;

  /// Waits until all abandoned calls with `key` have returned, but no longer than for a call.
  void AwaitAbandoned(const std::string& key) const;

  std::size_t abandoned() const;

 private:
  struct Shared {
    std::mutex mutex;
    std::condition_variable returned;      // an abandoned call
    std::multiset<std::string> abandoned;  // keys
  };

  static Result<void> Begin(std::function<void()> body);
  std::unexpected<Error> GivenUp(const std::string& key) const;

  const std::size_t most_abandoned_;
  const std::chrono::milliseconds patience_;
  const std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
};

}  // namespace sf::compute
