// SPDX-License-Identifier: Apache-2.0
// POST /join: the options that a new node needs, for a token of `sf-node setup`.
#include <cstdint>
#include "node/api/resources.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/release.h"
#include "node/options/sql_url.h"

namespace sf::api::joins {
namespace {

/// Two machines that were copied from one often have the same name. The token stays valid.
Result<void> CheckIsFree(const store::NodeStore& nodes, const NodeId& name,
                         const std::string& address) {
  for (const NodeRecord& known : TRY(nodes.List())) {
    if (known.name == name && known.ip != address) {
      return Fail(Code::kConflict,
                  "the cluster has a node {} already, at {}: give this machine another name"
                  " (hostnamectl hostname NAME), or delete that node (sf node delete {})",
                  name, known.ip, name);
    }
    if (known.name != name && known.ip == address) {
      return Fail(Code::kConflict,
                  "the node {0} has the address {1}. If this machine was that node, delete it "
                  "first: sf node delete {0}",
                  known.name, address);
    }
  }
  return {};
}

/// Lets a machine reach a closed database, and returns the new list of its clients. The machine's
/// packets may come from another address than its own.
Result<std::string> AdmitToDatabase(Context& api, const std::string& address,
                                    const std::string& source) {
  for (const std::string& each : {address, source}) {
    if (IpAddress::Parse(each)) TRY(api.store.cluster.AddToList(store::kDatabaseClients, each));
  }
  control::WakeAll(api.control);
  return api.store.cluster.Get(store::kDatabaseClients);
}

Answer Join(Context& api, const Call& call) {
  if (!api.https) {
    return Fail(Code::kForbidden, "machines join by HTTPS only, and this node speaks plain HTTP");
  }
  const Fields fields(call.body);
  const std::string secret = TRY(fields.Required("secret"));
  const NodeId name(TRY(fields.Required("name")));
  const std::string address = TRY(fields.Required("address"));
  if (!IsName(name.value)) {
    return Fail(Code::kInvalid, "name must be 1 to 63 letters, digits, '.', '-' and '_'");
  }
  const std::string& source = call.request.remote_address;
  // Counted apart from log-ins: there is no namespace of this name.
  if (!api.auth.MayTry(NamespaceId("/join"), source)) {
    return Fail(Code::kUnavailable, "too many attempts to join from {}; try again in a minute",
                source);
  }
  const auto architecture = ReadArchitecture(TRY(fields.Text("architecture")).value_or(""));
  if (!architecture) return WrongField("architecture", "is neither amd64 nor arm64");
  TRY(CheckSameArchitecture(api.control.architecture, *architecture));
  TRY(CheckIsFree(api.store.nodes, name, address));
  auto options = api.join_options;
  // The copies of the database may have moved since this daemon started.
  if (const std::string hosts = TRY(api.store.cluster.DatabaseHosts()); !hosts.empty()) {
    SqlUrl url = TRY(ParseSqlUrl(options.at("SQL_URL")));
    url.hosts = TRY(ParseSqlHosts(hosts));
    options["SQL_URL"] = ToText(url);
  }
  const auto authority = api.store.cluster.Get(store::kDatabaseAuthority);
  if (authority || authority.error().code != Code::kNotFound)
    options[store::kDatabaseAuthority] = TRY(authority);
  if (const std::string& path = options.at("SQL_TLS_CA"); !path.empty())
    options[store::kServerAuthority] = TRY(ReadWhole(path));
  const bool is_closed = !TRY(api.store.cluster.GetOrEmpty(store::kDatabaseClients)).empty();
  if (is_closed && TRY(fields.Integer("schema", 0, INT32_MAX)).value_or(0) < store::kPublicSchema) {
    return Fail(Code::kConflict,
                "this machine has an older release, which would leave its copy of the database "
                "open; install {}",
                ThisRelease());
  }
  TRY(api.store.join_tokens.Use(secret, name));
  if (is_closed) options[store::kDatabaseClients] = TRY(AdmitToDatabase(api, address, source));
  log::Info("a machine joins with a token node={} address={}", name, source);
  return Json(options);
}

}  // namespace

void AddRoutes(RouteTable& table) { table.push_back({"POST", "/join", Join, Access::kPublic}); }

}  // namespace sf::api::joins
