// SPDX-License-Identifier: Apache-2.0
#include "node/api/forwarding/peer_blobs.h"

#include <chrono>
#include <limits>
#include <optional>
#include <string>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/http/status.h"
#include "node/model/namespace.h"
#include "node/protocols/http_client.h"

namespace sf::api {
namespace {

// The other node has the file on its disk, so it should answer at once.
constexpr std::chrono::seconds kStallTimeout{10};

constexpr int kOkStatus = 200;

}  // namespace

bool IsPeer(const Caller& caller) {
  return caller.IsAdmin() && caller.key_name.empty() && !caller.via.empty();
}

bool PeerBlobs::CanReach(const NodeId& node) const {
  return node != self_ && ApiUrlOf(*cluster_(), node).has_value();
}

Result<HttpDownload> PeerBlobs::DownloadFrom(const NodeId& node, const std::string& path) const {
  http::Request request;
  request.method = "GET";
  request.target = path;
  HttpDownload download;
  download.url = TRY(ApiUrlOf(*cluster_(), node)) + request.target;
  download.headers = {{"Authorization", tokens_.Sign(request, Caller::System(), node,
                                                     std::chrono::system_clock::now())}};
  download.trust.authorities = *authorities_();
  download.redirects = 0;
  download.connect_timeout = Forward::kConnectDeadline;
  download.stall_timeout = kStallTimeout;
  download.through_proxy = false;
  return download;
}

Result<void> PeerBlobs::Read(const NodeId& node, const BlobId& blob, std::uint64_t bytes,
                             const http::ByteSink& sink, std::vector<NodeId>& receivers,
                             const std::stop_token& stop) const {
  HttpDownload download = TRY(DownloadFrom(node, fmt::format("/blobs/{}/data", blob)));
  download.max_bytes = bytes;

  std::optional<Error> refusal;
  const auto on_head = [&](const HttpHead& head) {
    const std::string length = head.Header("content-length");
    if (head.status == http::ToStatus(Code::kNotReady)) {
      refusal = Error{Code::kNotReady, fmt::format("node {} is serving other nodes first", node)};
      for (const std::string& name : SplitAt(head.Header("x-receivers"), ','))
        receivers.emplace_back(name);
    } else if (head.status != kOkStatus) {
      refusal =
          Error{Code::kUnavailable, fmt::format("node {} returned HTTP {}", node, head.status)};
    } else if (length != std::to_string(bytes)) {
      refusal = Error{
          Code::kCorrupt,
          fmt::format("node {} has {} bytes, but the database records {}", node, length, bytes)};
    }
    return !refusal;
  };
  const auto done = HttpClient().Download(download, on_head, sink, stop);
  if (refusal) return std::unexpected(*refusal);
  if (!done) return std::unexpected(done.error());
  return {};
}

Result<void> PeerBlobs::ReadMovingFile(const NodeId& node, const InstanceId& id,
                                       const std::string& move, const std::string& file,
                                       const http::ByteSink& sink,
                                       const std::stop_token& stop) const {
  HttpDownload download = TRY(DownloadFrom(node, fmt::format("/moves/{}/{}/{}", id, move, file)));
  download.max_bytes = std::numeric_limits<std::int64_t>::max();
  download.stall_timeout = std::chrono::minutes(1);  // The node first reads the tables of the disk.
  download.timeout = std::chrono::days(7);
  int status = 0;
  std::string refusal;
  const auto on_head = [&status](const HttpHead& head) {
    status = head.status;
    return true;
  };
  const auto on_body = [&](std::string_view bytes) -> Result<void> {
    if (status == kOkStatus) return sink(bytes);
    refusal += bytes;
    return {};
  };
  TRY(HttpClient().Download(download, on_head, on_body, stop));
  if (status == kOkStatus) return {};
  const bool is_final =
      status == http::ToStatus(Code::kConflict) || status == http::ToStatus(Code::kInternal);
  return Fail(is_final ? Code::kConflict : Code::kUnavailable, "node {} returned HTTP {}: {}", node,
              status,
              TextAt(nlohmann::json::parse(refusal, nullptr, /*allow_exceptions=*/false), "error"));
}

}  // namespace sf::api
