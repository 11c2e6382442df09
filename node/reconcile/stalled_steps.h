// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>

#include "node/base/result.h"
#include "node/model/instance.h"

namespace sf::reconcile {

/// Finds the steps of the reconciler that keep failing or do not end, whatever the cause. A step
/// that waits for a free worker or for another step (kNotReady) is not stalled.
///
/// Thread: any.
class StalledSteps {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds kLimit{75};

  /// A copy may run for any time, because it ends by itself when its bytes stop moving.
  void Begin(const std::string& key, bool is_copy, Time now);
  /// Also takes the error of a step that could not begin.
  void End(const std::string& key, const Result<void>& result, Time now);
  /// Forgets all steps but these, which are still wanted.
  void KeepOnly(const std::set<std::string>& keys);

  /// The last errors of the stalled steps, by key.
  std::map<std::string, std::string> List(Time now) const;

 private:
  struct Step {
    Time since;
    std::string error = {};
    Time error_at = {};
    std::optional<Time> copies_since = {};

    bool IsMoving(Time now) const;
  };

  mutable std::mutex mutex_;
  std::map<std::string, Step> steps_;
};

/// The error_message that `instance` should have, if these steps are `stalled`. A message with
/// another cause stays, unless the instance is being deleted.
std::string MessageFor(const Instance& instance, const std::map<std::string, std::string>& stalled);

// The key of all other steps is the UUID of their instance.
inline std::string FetchKey(const std::string& url) { return "image " + url; }
inline std::string SnapshotKey(const InstanceId& id) { return "snapshot " + id.value; }

}  // namespace sf::reconcile
