// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "net/docker.h"
#include "node/base/id.h"
#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf::net {

/// The root file system of the container that serves networks, as a tar archive: this host's
/// dnsmasq and ping, our sf-services, and the libraries that they load. So no registry is needed.
/// The same programs give the same bytes.
Result<std::string> ServicesImage(const std::string& sf_services, const std::string& dnsmasq);

/// The image's entrypoint.
std::vector<std::string> ServicesEntrypoint();

/// Run in the container, it pings `address` from inside `network`, with the output of ping(8).
std::vector<std::string> PingCommand(const NetworkId& network, const std::string& address);

/// The container that runs `image` with `folder` (net/services_folder.h).
ContainerSpec ServicesContainer(const std::string& image, const std::string& folder);

}  // namespace sf::net
