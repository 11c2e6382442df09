// SPDX-License-Identifier: Apache-2.0
#include "node/options/host_facts.h"

#include <fstream>

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf {
namespace {

net::Link Link(int index, std::string name, std::string kind = "", int master = 0) {
  net::Link link;
  link.index = index;
  link.name = std::move(name);
  link.kind = std::move(kind);
  link.master = master;
  return link;
}

const std::vector<net::Link> kLinks = {Link(1, "lo"),
                                       Link(2, "eth0"),
                                       Link(3, "docker0", "bridge"),
                                       Link(4, "veth1", "veth", 3),
                                       Link(5, "br0", "bridge"),
                                       Link(6, "eth1", "", 5),
                                       Link(7, "lan", "bridge")};  // its name says nothing

std::string Only(const std::vector<std::pair<int, const char*>>& addresses) {
  std::vector<net::LinkAddress> all;
  for (const auto& [link, address] : addresses) {
    all.push_back({link, IpAddress::Parse(address).value(), 24});
  }
  return OnlyAddress(kLinks, all);
}

}  // namespace

TEST_CASE("HostFacts: the only address is one at which other hosts find this one", "[config]") {
  CHECK(Only({{1, "127.0.0.1"}, {3, "172.17.0.1"}}) == "");
  CHECK(Only({{1, "127.0.0.1"}, {7, "192.168.122.1"}}) == "");
  CHECK(Only({{2, "169.254.7.7"}}) == "");
  CHECK(Only({{2, "192.0.2.7"}, {3, "172.17.0.1"}, {7, "192.168.122.1"}}) == "192.0.2.7");
  CHECK(Only({{5, "192.0.2.7"}, {3, "172.17.0.1"}}) == "192.0.2.7");
  CHECK(Only({{2, "192.0.2.7"}, {5, "198.51.100.7"}}) == "");
}

TEST_CASE("HostFacts: guests get all name servers that answer them", "[config]") {
  const test::TestDirectory directory;
  const auto found = [&](const std::string& resolv_conf, const std::string& behind_the_stub) {
    std::ofstream(directory / "a") << resolv_conf;
    std::ofstream(directory / "b") << behind_the_stub;
    return ToString(FindDnsServers({directory / "none", directory / "a", directory / "b"}));
  };
  const std::string real =
      "# by systemd-resolved\nnameserver fe80::1%eth0\nnameserver 192.0.2.53\n";
  CHECK(found("nameserver 198.51.100.53\n", real) == "198.51.100.53");
  CHECK(found("nameserver 198.51.100.53\nnameserver ::1\nnameserver 192.0.2.1\n"
              "nameserver 198.51.100.53\n",
              real) == "198.51.100.53,192.0.2.1");
  CHECK(found("nameserver 127.0.0.53\noptions edns0 trust-ad\n", real) == "192.0.2.53");
  CHECK(found("nameserver 169.254.169.253\nnameserver 0.0.0.0\n", real) == "192.0.2.53");
  CHECK(found("nameserver 127.0.0.53\n", "# No DNS servers known.\n") == "");
  CHECK(found("search example.com\nnameserver\nnameserver 2001:db8::53\n", "") == "");
}

TEST_CASE("HostFacts: whether an address is this host's", "[config]") {
  CHECK(IsOwnAddress("127.0.0.1"));
  CHECK_FALSE(IsOwnAddress("192.0.2.1"));
  CHECK_FALSE(IsOwnAddress(""));
}

}  // namespace sf
