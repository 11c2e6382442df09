// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "node/api/router.h"
#include "node/base/worker_pool.h"

namespace sf::api {

/// Implements ?wait=SECONDS. The router handles the request as usual. If the object in its
/// response is unfinished, the response is deferred, and later replaced by a GET of that object.
///
/// Other nodes do not announce the end of their work. So while any request waits, one thread polls
/// the database for all of them.
///
/// Thread: HTTP. It must outlive the servers.
class Waits {
 public:
  static constexpr int kMaxPerNamespace = 256;

  Waits(const Router& router, store::CurrentPicture& rows, const store::Store& store,
        Metrics& metrics);

  http::Response Handle(const http::Request& request);

 private:
  class Waiter;
  class Round;
  struct Kind;

  /// What a request waits for.
  struct Subject {
    bool (Round::*goes_on)(const std::string& key) = nullptr;
    std::string key;  ///< a UUID, or a cursor
  };

  struct Entry {
    Waiter* waiter = nullptr;  ///< Its destructor removes the entry.
    Subject subject;
    std::uint64_t first_round = 0;  ///< Earlier polls may have read rows without the subject.
  };

  /// Adds or updates the entry of `waiter`. Returns false if its namespace is at the limit.
  bool Watch(Waiter& waiter, Subject subject);
  void Forget(const Waiter& waiter);
  /// Wakes the waiters whose subjects are finished. Returns false if no request waits.
  bool Poll();

  const Router& router_;
  store::CurrentPicture& rows_;
  const store::Store& store_;
  std::mutex mutex_;  // protects all below
  std::map<const Waiter*, Entry> entries_;
  std::uint64_t round_ = 0;
  bool is_polling_ = false;
  WorkerPool poller_{1, 2};
};

}  // namespace sf::api
