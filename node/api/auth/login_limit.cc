// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/login_limit.h"

#include <algorithm>
#include <utility>

#include "node/http/source.h"

namespace sf::api {
namespace {

constexpr double kNamespacesAtOnce = 10;
constexpr std::size_t kMostBuckets = 20'000;
constexpr std::size_t kMostLetters = 64;  // of a namespace, whose name may be anything here

}  // namespace

bool LoginLimit::Take(const std::string& address, const std::string& name_space,
                      Clock::time_point now) {
  const std::string source = http::SourceOf(address);
  const std::lock_guard lock(mutex_);
  if (buckets_.size() + 2 > kMostBuckets) MakeRoom(now);
  Bucket& all = Find({source, {}}, kNamespacesAtOnce * per_minute_, now);
  Bucket& one = Find({source, name_space.substr(0, kMostLetters)}, per_minute_, now);
  if (all.tries < 1 || one.tries < 1) return false;
  --all.tries;
  --one.tries;
  return true;
}

void LoginLimit::GiveBack(const std::string& address, const std::string& name_space) {
  const std::string source = http::SourceOf(address);
  const std::lock_guard lock(mutex_);
  for (const Key& key : {Key(source, {}), Key(source, name_space.substr(0, kMostLetters))}) {
    if (const auto found = buckets_.find(key); found != buckets_.end()) ++found->second.tries;
  }
}

LoginLimit::Bucket& LoginLimit::Find(const Key& key, double size, Clock::time_point now) {
  const auto [found, is_new] = buckets_.try_emplace(key, Bucket{size, now});
  Bucket& bucket = found->second;
  const std::chrono::duration<double, std::ratio<60>> minutes = now - bucket.filled;
  bucket.tries = std::min(size, bucket.tries + minutes.count() * size);
  bucket.filled = now;
  return bucket;
}

// Removes buckets that were not used for a minute, because they are full again. If too many are
// left, removes all: only thousands of sources cause that, and a limit for each does not stop them.
void LoginLimit::MakeRoom(Clock::time_point now) {
  std::erase_if(buckets_, [now](const auto& item) {
    return now - item.second.filled > std::chrono::minutes(1);
  });
  if (buckets_.size() > kMostBuckets / 2) buckets_.clear();
}

}  // namespace sf::api
