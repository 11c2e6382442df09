// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "compute/usage_history.h"
#include "images/growing_file.h"
#include "images/image_cache.h"
#include "images/upload_files.h"
#include "node/api/auth/key_watch.h"
#include "node/api/forwarding/delegation.h"
#include "node/api/forwarding/forward.h"
#include "node/api/forwarding/local.h"
#include "node/api/forwarding/streams.h"
#include "node/api/router.h"
#include "node/api/waits.h"
#include "node/base/published.h"
#include "node/health/report.h"
#include "node/types/status.h"

namespace sf::api {

/// The parts of the daemon that the API uses.
struct ApiOptions {
  const store::Store& store;  ///< Handlers only read. All changes go through `control`.
  store::CurrentPicture& rows;
  control::Context& control;
  LocalInstances& local;
  Metrics& metrics;
  NodeId self;
  std::string token_secret = {};
  std::string zone = {};
  int login_failures = 30;  ///< see LoginLimit
  ReadClusterKeys keys = {};
  std::ptrdiff_t forwards = 1;  ///< maximum number of calls that wait for other nodes
  images::ImageCache& images;
  images::BlobFiles& blobs;
  const images::ArrivingFiles& arriving;
  images::UploadFiles& uploads;
  ReadCluster cluster = {};
  ReadAuthorities authorities = {};
  bool https = false;
  std::function<std::string()> public_key = {};  ///< Returns that of the present certificate.
  std::function<bool(const std::string&)> is_public_name = {};  ///< Call it only with `https`.
  /// They include the present password of the database.
  std::function<std::map<std::string, std::string>()> join_options = {};
  std::optional<IpAddress> publish_address = {};  ///< of all published ports
  Wake wake = {};
  /// The output of ping(8) for an address, run on this node inside a network that it serves.
  std::function<Result<std::vector<std::string>>(const NetworkId&, const std::string&)> ping = {};
  Streams::Connect connect = {};  ///< to a guest in a network that this node serves
  /// Returns a file of an instance for the node to which it is moving: see reconcile::MoveSender.
  std::function<Result<http::BodyStream>(const NodeId&, const InstanceId&, const std::string& move,
                                         const std::string& file)>
      moving_file = {};
  const compute::UsageHistory& usage;
  /// Figures of this node's processes, by name.
  std::function<Result<std::map<std::string, double>>()> processes = {};
  std::function<HealthView()> health_report = {};  ///< See health::Monitor.
  std::function<HealthView()> full_health_report = {};
};

/// Caches the health of all nodes, so that tenants who poll their status cause few requests.
struct CachedReports {
  std::chrono::steady_clock::time_point expires = {};
  health::Reports by_node = {};
};

/// All that a handler can use.
///
/// Thread: HTTP.
struct Context : ApiOptions {
  explicit Context(ApiOptions options) : ApiOptions(std::move(options)) {}

  Auth auth{rows, store.namespaces, token_secret, zone, login_failures};
  NodeTokens node_tokens{self, keys};
  Forward forward{node_tokens, cluster, authorities, forwards};
  Delegation delegation{store.database, rows, forward, cluster, https};
  KeyWatch key_watch{rows};
  Streams streams{store, self, keys, cluster, local, forward, key_watch, connect};
  Published<CachedReports> cached_reports;
  Slots arriving_uploads{forwards};
  Slots downloads{(forwards + 1) / 2};
  Slots copies{(forwards + 3) / 4};          ///< of blobs, to other nodes
  Slots provider_calls{(forwards + 1) / 2};  ///< for single sign-on
  std::mutex receivers_mutex;
  std::map<BlobId, std::weak_ptr<const NodeId>> receivers;  ///< the node that copies each blob now
};

/// The routes of all resources.
std::vector<Route> AllRoutes();

/// The whole HTTP API.
struct Api {
  explicit Api(ApiOptions options);

  http::Response Handle(const http::Request& request) { return waits.Handle(request); }

  Context context;
  Router router;
  Waits waits{router, context.rows, context.store, context.metrics};
};

}  // namespace sf::api
