// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

namespace sf::reconcile {

/// The places for concurrent jobs of one kind, and who gets the next free one. Jobs are known by
/// their keys.
///
/// A job that has failed may fail again for ever, so new jobs come before retries. But its cause
/// may also have passed, so one retry at a time comes before the new jobs. In this way, neither
/// waits until all of the others are done.
///
/// Thread: one at a time.
class JobPlaces {
 public:
  explicit JobPlaces(std::size_t places) : places_(places) {}

  /// Forgets the failures of all jobs but these, which are still wanted.
  void KeepOnly(const std::set<std::string>& keys);
  /// Free places go to the lowest ranks. New jobs all have the same rank.
  std::size_t Rank(const std::string& key) const;

  bool Full() const { return running_.size() >= places_; }
  bool Runs(const std::string& key) const { return running_.contains(key); }

  void Begin(const std::string& key);
  void End(const std::string& key, bool succeeded);

 private:
  const std::size_t places_;
  std::set<std::string> running_;
  std::set<std::string> retries_;    ///< those of the running jobs that have failed before
  std::vector<std::string> failed_;  ///< the jobs that wait for a retry, in the order of failure
  bool retry_began_last_ = false;
};

}  // namespace sf::reconcile
