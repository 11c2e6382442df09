// SPDX-License-Identifier: Apache-2.0
#include "node/base/address_block.h"
#include "node/base/ipv6.h"
#include "tests/catch.h"

namespace sf {

TEST_CASE("AddressBlock: IPv4 and IPv6 netblocks and addresses are parsed") {
  const auto contains = [](const char* block, const char* address) {
    return AddressBlock::Parse(block).value().Contains(ParseAnyAddress(address).value());
  };
  CHECK(contains("10.0.0.0/8", "10.255.0.1"));
  CHECK_FALSE(contains("10.0.0.0/8", "11.0.0.1"));
  CHECK(contains("192.0.2.1", "192.0.2.1"));
  CHECK_FALSE(contains("192.0.2.1", "192.0.2.2"));
  CHECK(contains("0.0.0.0/0", "192.0.2.1"));
  CHECK_FALSE(contains("0.0.0.0/0", "2001:db8::1"));
  CHECK(contains("2001:db8::/32", "2001:db8:1::1"));
  for (const char* text : {"", "proxy", "10.0.0.0/33", "10.0.0.0/", "10.0.0.0/x", "::/129"}) {
    CAPTURE(text);
    CHECK(AddressBlock::Parse(text).error().code == Code::kInvalid);
  }
}

TEST_CASE("AddressBlock: the parsers of one family refuse the other") {
  CHECK_FALSE(sf::IpAddress::Parse("::ffff:10.0.0.1"));
  CHECK_FALSE(sf::IpAddress::Parse({"10.0.0.1\0", 9}));
  CHECK_FALSE(sf::Ipv6Address::Parse("10.0.0.1"));
  for (const char* text : {"::ffff:10.0.0.0/104", "10.0.0.0/08", "0.0.0.0/-0", "010.0.0.0/8"})
    CHECK_FALSE(sf::Netblock::Parse(text));
  for (const char* text : {"10.0.0.0/8", "fd00::", "fd00::1/64"})
    CHECK_FALSE(sf::Ipv6Netblock::Parse(text));
}

}  // namespace sf
