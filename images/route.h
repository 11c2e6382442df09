// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/protocols/http_client.h"

namespace sf::images {

/// The servers that a download has contacted, in the order of its redirects. Each entry is
/// HOST/ADDRESS. An empty route is unknown, as for the downloads of older releases.
using Route = std::vector<std::string>;

struct Server {
  std::string host;
  std::string address;  ///< empty if only a proxy can resolve the host
};

std::vector<Server> ServersOf(const Route& route);

/// Returns `route` with the server of `target`. A proxy is no such server: the addresses of the
/// host behind it take its place. Thread: worker (blocks).
Route ExtendRoute(Route route, const HttpTarget& target);

/// Returns what a name lookup tells about the route to `url`. Thread: worker (blocks).
Route GuessRoute(const std::string& url);

}  // namespace sf::images
