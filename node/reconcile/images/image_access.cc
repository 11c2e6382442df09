// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/image_access.h"

#include <algorithm>
#include <utility>

namespace sf::reconcile {
namespace {

/// As for guests, only a netblock opens a private address.
std::optional<images::Server> FirstOutside(const Reach& reach,
                                           const std::vector<images::Server>& servers) {
  const Reach listed = WithoutInternet(reach);
  for (const images::Server& server : servers) {
    if (!AllowsAddress(listed, server.address)) return server;
  }
  return std::nullopt;
}

std::string DescribeRefusal(const NamespaceId& owner, const images::Server& server) {
  return fmt::format(
      "image server {}{} is outside the reach of namespace {}; an administrator can allow its "
      "address with sf namespace reach, or with IMAGE_ALLOW",
      server.host, server.host == server.address ? "" : " (" + server.address + ")", owner);
}

}  // namespace

Result<ImageAccess::Verdict> ImageAccess::Judge(const store::Store& store, const std::string& url,
                                                const images::Route& route) const {
  // Without a route, the users come first, because they may make the name lookup needless.
  const auto has_limit = [](const store::ImageUser& user) { return !user.reach.empty(); };
  std::vector<images::Server> servers;
  if (!route.empty()) {
    servers = TRY(PrivateServers(store, url, route));
    if (servers.empty()) return Verdict();
  }
  const auto users = TRY(store.image_sources.UsersOf(url, options_.self));
  if (route.empty() && std::ranges::any_of(users, has_limit))
    servers = TRY(PrivateServers(store, url, route));

  Verdict verdict{.is_wanted = false};
  std::vector<NamespaceId> permitted;
  for (const store::ImageUser& user : users) {
    if (const auto blocked = FirstOutside(user.reach, servers)) {
      if (user.is_waiting)
        verdict.refused[user.name_space] = DescribeRefusal(user.name_space, *blocked);
    } else {
      permitted.push_back(user.name_space);
      verdict.is_wanted |= user.is_waiting;
    }
  }
  verdict.permitted = std::move(permitted);
  return verdict;
}

Result<std::optional<images::Server>> ImageAccess::FindBlocked(const store::Store& store,
                                                               const NamespaceId& owner,
                                                               const std::string& url,
                                                               const images::Route& route) const {
  const Reach reach = TRY(store.namespaces.ReachOf(owner));
  if (reach.empty()) return std::nullopt;
  return FirstOutside(reach, TRY(PrivateServers(store, url, route)));
}

Result<void> ImageAccess::Check(const store::Store& store, const NamespaceId& owner,
                                const std::string& url, const images::Route& route) const {
  const auto blocked = TRY(FindBlocked(store, owner, url, route));
  if (!blocked) return {};
  return Fail(Code::kInvalid, "{}", DescribeRefusal(owner, *blocked));
}

Result<std::vector<images::Server>> ImageAccess::PrivateServers(const store::Store& store,
                                                                const std::string& url,
                                                                images::Route route) const {
  const images::ImageUrl image = TRY(images::ParseImageSource(url));
  const auto is_listed = [&image](const auto& name) { return name.second.url == image.url; };
  if (std::ranges::any_of(options_.short_names, is_listed)) return {};
  if (route.empty()) route = TRY(store.image_sources.RouteOf(image.url));
  if (route.empty()) route = images::GuessRoute(image.url);
  std::vector<images::Server> servers = images::ServersOf(route);
  std::erase_if(servers, [this](const images::Server& server) { return !IsPrivate(server); });
  if (!servers.empty() && TRY(store.image_sources.IsShared(url))) servers.clear();
  return servers;
}

// The cluster's own addresses are no part of the internet, as in gateway_guard.nft.
bool ImageAccess::IsPrivate(const images::Server& server) const {
  const auto address = ParseAnyAddress(server.address);
  if (!address || options_.allowed.FindName(server.host) != nullptr ||
      options_.allowed.FindAddress(*address) != nullptr)
    return false;
  if (!AllowsAddress({kInternet}, server.address)) return true;

  const auto rows = options_.rows.Last();
  std::vector<std::string> own;
  if (const auto floating = rows->networks.find(kFloatingNetwork); floating != rows->networks.end())
    own.push_back(ToString(floating->second->netblock));
  if (options_.publish_address) own.push_back(ToString(*options_.publish_address));
  own.append_range(PublicSubnetsOf(rows->nodes));
  for (const Ipv6Address& node : PublicIpv6AddressesOf(rows->nodes))
    own.push_back(ToString(node) + "/64");
  return images::ServerList::Parse(own).value().FindAddress(*address) != nullptr;
}

}  // namespace sf::reconcile
