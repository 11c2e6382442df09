// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/position.h"

#include <fmt/ranges.h>
#include <poll.h>
#include <sys/socket.h>
#include <algorithm>

#include "node/base/file.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/commands/database/own_database.h"
#include "node/protocols/http_client.h"
#include "node/protocols/tcp_port.h"

namespace sf {
namespace {

constexpr std::chrono::seconds kAnswerWithin{2};
constexpr const char* kEndedHeader = "x-ended-histories";
constexpr const char* kPrecedenceHeader = "x-precedence";
constexpr const char* kLatencyHeader = "x-write-latency-ms";
constexpr std::pair<ReplicaState, const char*> kStateNames[] = {
    {ReplicaState::kNoPosition, "no position"},
    {ReplicaState::kSynced, "synced"},
    {ReplicaState::kBehind, "behind"},
    {ReplicaState::kDesynced, "desynced"},
    {ReplicaState::kFull, "full"}};

}  // namespace

int PrecedenceOf(bool is_in_doubt, bool is_first_host) {
  return (is_in_doubt ? 0 : 2) + (is_first_host ? 1 : 0);
}

bool IsBehind(const DatabasePosition& one, const DatabasePosition& other) {
  if (one.history == other.history) return one.change < other.change;
  return one.history == kNoHistory || other.ended.contains(one.history);
}

bool DatabaseRuns(const std::string& ip) {
  const auto socket = ConnectTcp(ip, store::kOwnDatabasePort);
  if (!socket) return false;
  pollfd connected{socket->get(), POLLOUT, 0};
  const auto limit = static_cast<int>(std::chrono::milliseconds(kAnswerWithin).count());
  int error = 0;
  socklen_t size = sizeof error;
  return ::poll(&connected, 1, limit) == 1 &&
         ::getsockopt(socket->get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 && error == 0;
}

std::string ToText(const DatabasePosition& position) {
  return fmt::format("{}:{}", position.history, position.change);
}

Result<DatabasePosition> ParseDatabasePosition(std::string_view text) {
  text = Trimmed(text);
  const std::size_t colon = std::min(text.find(':'), text.size());
  const std::string history(text.substr(0, colon));
  const auto change = ToNumber<std::int64_t>(text.substr(std::min(colon + 1, text.size())));
  if (IsUuid(history) && change) return DatabasePosition{history, *change};
  return Fail(Code::kInvalid, "{:.100} is no position of a database", text);
}

Result<std::vector<DatabasePeer>> AskDatabasePeers(const std::vector<std::string>& ips) {
  const std::string pem = TRY(ReadWhole(kDatabaseIdentity));
  const std::string keys = TRY(http::PublicKeysIn({kDatabaseIdentity, pem}));
  HttpClient client;
  std::vector<DatabasePeer> peers;
  for (const std::string& ip : ips) {
    HttpRequest request{.url = fmt::format("https://{}:{}/", ip, kTransferPort)};
    request.trust.public_key = keys;
    request.connect_timeout = request.timeout = kAnswerWithin;
    const auto answer = client.Request(request);
    DatabasePeer& peer = peers.emplace_back(DatabasePeer{ip});
    if (const auto position = ParseDatabasePosition(answer ? answer->body : "")) {
      peer.stopped_at = *position;
      peer.stopped_at->ended = answer->head.Header(kEndedHeader);
      peer.stopped_at->precedence =
          ToNumber<int>(answer->head.Header(kPrecedenceHeader)).value_or(0);
    } else {
      // Galera's port would prove nothing: it is also open while a copy still looks for others.
      peer.runs = DatabaseRuns(ip);
      if (!answer) continue;
      for (const auto& [state, name] : kStateNames) {
        if (answer->body == name) peer.state = state;
      }
      peer.write_latency = std::chrono::milliseconds(
          ToNumber<std::int64_t>(answer->head.Header(kLatencyHeader)).value_or(0));
    }
  }
  return peers;
}

std::chrono::milliseconds HighestWriteLatency(const std::vector<DatabasePeer>& peers) {
  std::chrono::milliseconds highest{};
  for (const DatabasePeer& peer : peers) highest = std::max(highest, peer.write_latency);
  return highest;
}

DatabaseStart HowToStart(const std::string& ip, const DatabasePosition& position,
                         const std::vector<DatabasePeer>& peers) {
  if (std::ranges::any_of(peers, &DatabasePeer::runs)) return DatabaseStart::kJoin;
  if (!std::ranges::all_of(peers, [](const auto& peer) { return peer.stopped_at.has_value(); }))
    return DatabaseStart::kWait;
  const bool is_last = std::ranges::all_of(peers, [&](const DatabasePeer& peer) {
    const DatabasePosition& other = *peer.stopped_at;
    if (ToText(other) != ToText(position)) return IsBehind(other, position);
    if (other.precedence != position.precedence) return other.precedence < position.precedence;
    return peer.ip < ip;
  });
  return is_last && position.history != kNoHistory ? DatabaseStart::kBegin : DatabaseStart::kWait;
}

std::string DescribeWait(const std::string& ip, const DatabasePosition& position,
                         const std::vector<DatabasePeer>& peers) {
  std::vector<std::string> parts;
  for (const DatabasePeer& peer : peers) {
    if (peer.state == ReplicaState::kNoPosition)
      return peer.ip + " cannot find its last change, which may be the newest";
    if (!peer.stopped_at) {
      parts.push_back(peer.ip + " is not responding");
      continue;
    }
    std::vector<DatabasePeer> its_peers = peers;
    *std::ranges::find(its_peers, peer.ip, &DatabasePeer::ip) = {.ip = ip, .stopped_at = position};
    if (HowToStart(peer.ip, *peer.stopped_at, its_peers) == DatabaseStart::kBegin)
      return peer.ip + " must start first, because it has the last change";
    parts.push_back(fmt::format("{} has change {}", peer.ip, peer.stopped_at->change));
  }
  return fmt::format("{}; if one will not return: sudo sf-node database recover",
                     fmt::join(parts, ", "));
}

void PositionServer::Report(const DatabasePosition& position) {
  answer_.Write(
      {ToText(position),
       {{kEndedHeader, position.ended}, {kPrecedenceHeader, std::to_string(position.precedence)}}});
}

void PositionServer::Report(ReplicaState state, std::chrono::milliseconds write_latency) {
  for (const auto& [named, name] : kStateNames) {
    if (named == state)
      answer_.Write({name, {{kLatencyHeader, std::to_string(write_latency.count())}}});
  }
}

Result<void> PositionServer::Start(const std::string& ip) {
  const std::string pem = TRY(ReadWhole(kDatabaseIdentity));
  TRY(tls_.Use({kDatabaseIdentity, pem}, {kDatabaseIdentity, pem}));
  http::Options options;
  options.addresses = {ip};
  options.port = kTransferPort;
  options.threads = 1;
  options.max_connections = 20;
  options.tls = &tls_;
  server_ = std::make_unique<http::Server>(options, [this](const http::Request&) {
    const auto answer = answer_.Read();
    http::Response response{.body = answer->body};
    response.headers = answer->headers;
    return response;
  });
  TRY(server_->Listen());
  server_->Start();
  return {};
}

}  // namespace sf
