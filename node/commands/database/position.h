// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/published.h"
#include "node/base/result.h"
#include "node/http/server.h"
#include "node/http/tls.h"

namespace sf {

// How a copy of the database starts. After a power failure, no copy may begin alone, because
// another one may have later changes. So all wait until each one has told the others its position,
// and the one with the last changes begins.

/// The history of a copy without data.
inline constexpr const char* kNoHistory = "00000000-0000-0000-0000-000000000000";

/// How far a stopped copy has come.
struct DatabasePosition {
  std::string history;      ///< of the Galera cluster: a UUID
  std::int64_t change = 0;  ///< the number of its last change
  /// The histories that `sf-node database recover` ended before this one began, with spaces.
  std::string ended = {};
  int precedence = 0;  ///< See PrecedenceOf().

  bool operator==(const DatabasePosition&) const = default;
};
/// Of replicas with the same position, the one with the highest precedence starts the database. A
/// replica also counts a change that it has failed to store, so one that is in doubt comes last.
/// The first host takes the writes, so it is the most likely one to have stored them.
int PrecedenceOf(bool is_in_doubt, bool is_first_host);
/// Whether `other` has all changes of `one` that still count. False if they are equal or unrelated.
bool IsBehind(const DatabasePosition& one, const DatabasePosition& other);
std::string ToText(const DatabasePosition& position);
Result<DatabasePosition> ParseDatabasePosition(std::string_view text);

/// A replica reports this to the others while it has no position to report.
enum class ReplicaState {
  kUnknown,     ///< no report
  kNoPosition,  ///< stopped, and its recovery fails
  kSynced,
  kBehind,
  kDesynced,  ///< because its disk is slow
  kFull
};

/// Another host with a copy, as this one sees it. Without a position it does not answer, unless it
/// runs.
struct DatabasePeer {
  std::string ip;
  bool runs = false;
  std::optional<DatabasePosition> stopped_at = {};
  ReplicaState state = ReplicaState::kUnknown;
  std::chrono::milliseconds write_latency = {};  ///< of its disk; 0 if unknown
};
std::chrono::milliseconds HighestWriteLatency(const std::vector<DatabasePeer>& peers);

/// Whether the database on that host accepts connections.
bool DatabaseRuns(const std::string& ip);

/// Asks the other hosts. Needs the identity that the copies share.
Result<std::vector<DatabasePeer>> AskDatabasePeers(const std::vector<std::string>& ips);

enum class DatabaseStart {
  kJoin,   ///< others run
  kBegin,  ///< this copy has all changes: the others will join it
  kWait
};
DatabaseStart HowToStart(const std::string& ip, const DatabasePosition& position,
                         const std::vector<DatabasePeer>& peers);

/// Says whom a replica waits for after kWait, and why.
std::string DescribeWait(const std::string& ip, const DatabasePosition& position,
                         const std::vector<DatabasePeer>& peers);

/// Tells the others the position or the state while this object exists.
class PositionServer {
 public:
  void Report(const DatabasePosition& position);
  void Report(ReplicaState state, std::chrono::milliseconds write_latency = {});
  Result<void> Start(const std::string& ip);
  ~PositionServer() {
    if (server_) server_->Stop();
  }

 private:
  struct Answer {
    std::string body;
    http::Headers headers = {};
  };

  Published<Answer> answer_;
  http::TlsServer tls_;
  std::unique_ptr<http::Server> server_;
};

}  // namespace sf
