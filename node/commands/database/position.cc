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
/// The ended histories are sent in a header, because older releases parse the body strictly.
constexpr const char* kEndedHeader = "x-ended-histories";
/// Older releases ignore a body that is no position.
constexpr std::pair<ReplicaState, const char*> kStateNames[] = {
    {ReplicaState::kNoPosition, "no position"},
    {ReplicaState::kSynced, "synced"},
    {ReplicaState::kBehind, "behind"},
    {ReplicaState::kDesynced, "desynced"},
    {ReplicaState::kFull, "full"}};

}  // namespace

bool IsBehind(const DatabasePosition& one, const DatabasePosition& other) {
  if (one.history == other.history) return one.change < other.change;
  return one.history == kNoHistory || other.ended.find(one.history) != std::string::npos;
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
    } else {
      // Galera's port would prove nothing: it is also open while a copy still looks for others.
      peer.runs = DatabaseRuns(ip);
      for (const auto& [state, name] : kStateNames) {
        if (answer && answer->body == name) peer.state = state;
      }
    }
  }
  return peers;
}

DatabaseStart HowToStart(const std::string& ip, const DatabasePosition& position,
                         const std::vector<DatabasePeer>& peers) {
  if (std::ranges::any_of(peers, &DatabasePeer::runs)) return DatabaseStart::kJoin;
  const bool is_last = std::ranges::all_of(peers, [&](const DatabasePeer& peer) {
    if (!peer.stopped_at) return false;
    return ToText(*peer.stopped_at) == ToText(position) ? peer.ip < ip
                                                        : IsBehind(*peer.stopped_at, position);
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
  answer_.Write({ToText(position), position.ended});
}

void PositionServer::Report(ReplicaState state) {
  for (const auto& [named, name] : kStateNames) {
    if (named == state) answer_.Write({name});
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
    response.headers = {{kEndedHeader, answer->ended}};
    return response;
  });
  TRY(server_->Listen());
  server_->Start();
  return {};
}

}  // namespace sf
