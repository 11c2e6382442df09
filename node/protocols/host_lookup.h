// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

// Which addresses a URL leads to. Thread: worker (blocks, because it asks the name server).
namespace sf {

/// In the form of HttpTarget::host. Empty if the URL is invalid.
std::string HostOfUrl(const std::string& url);

/// `host` is a name or an address, with or without brackets. Returns none if it does not resolve.
std::vector<std::string> AddressesOfHost(std::string host);

/// Whether the environment names a proxy at this address and port. libcurl 7.88 does not tell
/// whether it uses one.
bool IsProxy(const std::string& address, int port);

}  // namespace sf
