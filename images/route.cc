// SPDX-License-Identifier: Apache-2.0
#include "images/route.h"

#include <algorithm>

#include "images/fetch_rules.h"
#include "node/protocols/host_lookup.h"

namespace sf::images {
namespace {

void AddToRoute(const std::string& host, const std::string& address, Route& route) {
  std::string entry = host + '/' + PlainAddress(address);
  if (!std::ranges::contains(route, entry)) route.push_back(std::move(entry));
}

void AddResolved(const std::string& host, Route& route) {
  const std::vector<std::string> addresses = AddressesOfHost(host);
  for (const std::string& address : addresses) AddToRoute(host, address, route);
  if (addresses.empty()) AddToRoute(host, "", route);
}

}  // namespace

std::vector<Server> ServersOf(const Route& route) {
  std::vector<Server> servers;
  for (const std::string& entry : route) {
    const std::size_t slash = entry.rfind('/');
    servers.push_back({entry.substr(0, slash), entry.substr(slash + 1)});
  }
  return servers;
}

Route ExtendRoute(Route route, const HttpTarget& target) {
  if (target.through_proxy) {
    AddResolved(target.host, route);
  } else if (!target.address.empty()) {
    AddToRoute(target.host, target.address, route);
  }
  return route;
}

Route GuessRoute(const std::string& url) {
  Route route;
  AddResolved(HostOfUrl(url), route);
  return route;
}

}  // namespace sf::images
