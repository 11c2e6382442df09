// SPDX-License-Identifier: Apache-2.0
// POST /join: the options that a new node needs, for a token of `sf-node setup`.
#include <cstdint>
#include "node/api/resources.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/control/nodes/nodes.h"
#include "node/options/sql_url.h"
#include "node/types/endpoints/nodes.h"

namespace sf::api::joins {
namespace {

Result<std::map<std::string, std::string>> Join(Context& api, const Call& call,
                                                const JoinRequest& request) {
  if (!api.https) {
    return Fail(Code::kForbidden, "joining requires HTTPS, but this node serves plain HTTP");
  }
  const NodeId name(request.name);
  if (!IsName(name.value)) {
    return Fail(Code::kInvalid, "name must be 1 to 63 letters, digits, '.', '-' and '_'");
  }
  const std::string& source = call.request.remote_address;
  // Counted apart from log-ins: there is no namespace of this name.
  if (!api.auth.MayTry(NamespaceId("/join"), source)) {
    return Fail(Code::kUnavailable, "too many attempts to join from {}; try again in a minute",
                source);
  }

  auto options = api.join_options();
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
  const std::string clients = TRY(control::AdmitNode(api.control, request, source));
  if (!clients.empty()) options[store::kDatabaseClients] = clients;
  log::Info("a machine joins with a token node={} address={}", name, source);
  return options;
}

}  // namespace

void AddRoutes(RouteTable& table) { table.Add(endpoints::kJoinCluster, Join); }

}  // namespace sf::api::joins
