// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/job_places.h"

#include <algorithm>

namespace sf::reconcile {

void JobPlaces::KeepOnly(const std::set<std::string>& keys) {
  std::erase_if(failed_, [&keys](const std::string& key) { return !keys.contains(key); });
}

std::size_t JobPlaces::Rank(const std::string& key) const {
  constexpr std::size_t kNewJob = 1;
  const auto found = std::ranges::find(failed_, key);
  if (found == failed_.end()) return kNewJob;
  const auto ahead = static_cast<std::size_t>(found - failed_.begin());
  // A retry does not come first twice in a row, because there may be only one place.
  if (ahead == 0 && retries_.empty() && !retry_began_last_) return kNewJob - 1;
  return kNewJob + 1 + ahead;
}

void JobPlaces::Begin(const std::string& key) {
  running_.insert(key);
  retry_began_last_ = std::erase(failed_, key) > 0;
  if (retry_began_last_) retries_.insert(key);
}

void JobPlaces::End(const std::string& key, bool succeeded) {
  running_.erase(key);
  retries_.erase(key);
  if (!succeeded) failed_.push_back(key);
}

}  // namespace sf::reconcile
