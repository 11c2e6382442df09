// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/host_lookup.h"

#include <netdb.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <memory>

#include "node/base/address_block.h"
#include "node/base/text.h"
#include "node/protocols/curl_handle.h"

namespace sf {

std::string HostOfUrl(const std::string& url) { return PartOfUrl(url.c_str(), CURLUPART_HOST); }

std::vector<std::string> AddressesOfHost(std::string host) {
  if (host.starts_with('[')) host = host.substr(1, host.find_first_of("%]") - 1);
  addrinfo hints = {};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &first) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(first, &::freeaddrinfo);
  std::vector<std::string> addresses;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next)
    addresses.push_back(IpAddressOf(*each->ai_addr));
  return addresses;
}

bool IsProxy(const std::string& address, int port) {
  constexpr std::array kVariables = {"http_proxy", "https_proxy", "HTTPS_PROXY", "all_proxy",
                                     "ALL_PROXY"};
  return std::ranges::any_of(kVariables, [&](const char* variable) {
    const char* const value = std::getenv(variable);
    if (value == nullptr) return false;
    const std::string proxy = value;
    // The scheme may be missing, or be one that only a proxy can have, such as socks5.
    const std::size_t scheme = proxy.find("://");
    const std::string url =
        scheme == std::string::npos ? "http://" + proxy : "http" + proxy.substr(scheme);
    std::string its_port = PartOfUrl(url.c_str(), CURLUPART_PORT);
    if (its_port.empty()) its_port = Lowered(proxy).starts_with("https:") ? "443" : "1080";
    return its_port == std::to_string(port) &&
           std::ranges::contains(AddressesOfHost(HostOfUrl(url)), address);
  });
}

}  // namespace sf
