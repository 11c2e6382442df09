// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/address_block.h"
#include "node/base/result.h"
#include "node/protocols/http_client.h"

// Which servers a node may contact for a user's URL. The node can reach hosts that the user cannot.
namespace sf::images {

/// Servers as an operator lists them: names, "*." and the end of names, addresses, and netblocks.
class ServerList {
 public:
  static Result<ServerList> Parse(const std::vector<std::string>& entries);

  /// The entry that matches `host` or `address`, or null.
  const std::string* FindName(std::string_view host) const;
  const std::string* FindAddress(const AnyAddress& address) const;

 private:
  struct Block {
    AddressBlock addresses;
    std::string entry;
  };
  std::vector<std::string> names_;  ///< lower case; "*.example.com" matches any name below it
  std::vector<Block> blocks_;
};

/// Returns the IPv4 address that an IPv6 one stands for, or else `text`.
std::string PlainAddress(const std::string& text);

/// The operator's rules for the sources of images. Servers in `deny` are never contacted, and those
/// in `allow` may be. All others may be, except nodes and reserved addresses, such as loopback.
struct FetchRules {
  ServerList allow;
  ServerList deny;

  /// kForbidden: the message has the URL, its address, what forbids it, and how to change that.
  /// `nodes` are the addresses of all nodes. Pure.
  Result<void> Judge(const HttpTarget& target, const std::set<std::string>& nodes) const;
};

}  // namespace sf::images
