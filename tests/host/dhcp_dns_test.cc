// SPDX-License-Identifier: Apache-2.0
// What guests are told by DHCP and DNS, byte by byte where systems differ in what they take.
#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <poll.h>
#include <sys/socket.h>

#include "frames.h"
#include "node/base/file_descriptor.h"
#include "served.h"
#include "tests/catch.h"
#include "tests/waiting.h"

namespace {

using namespace services_bed;
using namespace std::chrono_literals;
using sf::net::DhcpHost;

/// Sees all frames of `link`, or of all links for 0, and can send some by the one link.
sf::FileDescriptor OpenTap(int link) {
  sf::FileDescriptor tap(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, htons(ETH_P_ALL)));
  sockaddr_ll at = {};
  at.sll_family = AF_PACKET;
  at.sll_protocol = htons(ETH_P_ALL);
  at.sll_ifindex = link;
  REQUIRE(::bind(tap.get(), reinterpret_cast<const sockaddr*>(&at), sizeof(at)) == 0);
  return tap;
}

/// The next answer of a DHCP server that comes by `tap` within `patience`, from its IP header on.
std::string NextDhcpAnswer(const sf::FileDescriptor& tap, std::chrono::milliseconds patience) {
  constexpr std::size_t kEthernet = 14, kIp = 20;
  const std::string to_client = frames::Short(67) + frames::Short(68);
  pollfd ready = {.fd = tap.get(), .events = POLLIN, .revents = 0};
  while (::poll(&ready, 1, static_cast<int>(patience.count())) == 1) {
    std::string frame(2000, '\0');
    const ssize_t size = ::recv(tap.get(), frame.data(), frame.size(), 0);
    if (size < static_cast<ssize_t>(kEthernet + kIp)) continue;
    frame.resize(static_cast<std::size_t>(size));
    if (frame[kEthernet + 9] == 17 && frame.compare(kEthernet + kIp, 4, to_client) == 0) {
      return frame.substr(kEthernet);
    }
  }
  return {};
}

/// 0 if the checksum of a UDP datagram, behind its IP header, is right.
int UdpFault(const std::string& packet) {
  std::string udp = packet.substr(20);
  const int size = static_cast<int>(udp.size());
  if (size % 2 != 0) udp += '\0';
  return frames::Checksum(packet.substr(12, 8) + frames::Short(17) + frames::Short(size) + udp);
}

/// Answers by their codes, as nslookup calls them.
std::string LookUp(const WantedNetwork& network, const std::string& type, const std::string& name) {
  return AsGuest(network, fmt::format("ip link set eth0 up; ip address add 10.1.0.99/24 dev eth0; "
                                      "busybox nslookup -type={} {} 10.1.0.1",
                                      type, name));
}

}  // namespace

TEST_CASE("Services: a guest can have the name of a setting of dnsmasq", "[host]") {
  InNewNamespace([] {
    auto network = Network(5, 4);
    network.dns = true;
    const char* const names[] = {"ignore", "42", "24h", "infinite"};
    for (int i = 0; i < 4; ++i) network.hosts.at(static_cast<std::size_t>(i)).name = names[i];
    Served served({network});
    REQUIRE(served.Serves(1));
    for (int i = 0; i < 4; ++i) {
      CHECK_THAT(AskForLease(network, GuestMac(i)),
                 Catch::Matchers::Contains(fmt::format("lease of 10.1.0.{} ", 10 + i)) &&
                     Catch::Matchers::Contains("lease time 3600"));
      CHECK_THAT(LookUp(network, "a", names[i]),
                 Catch::Matchers::Contains(fmt::format("10.1.0.{}\n", 10 + i)));
    }
  });
}

TEST_CASE("Services: a network has as many leases as addresses", "[host]") {
  InNewNamespace([] {
    constexpr int kGuests = 1100;  // dnsmasq itself would stop at 1000.
    const auto network = Network(5, kGuests);
    Served served({network});
    REQUIRE(served.Serves(1));
    const sf::FileDescriptor guests = OpenTap(AddPort(network));
    int leases = 0;
    for (const DhcpHost& host : network.hosts) {
      // A client that knows its old address requests it at once.
      const std::string options =
          frames::Bytes({53, 1, 3, 50, 4}) + frames::IpBytes(ToString(host.address).c_str());
      const std::string question =
          frames::Frame(host.mac, ETH_P_IP,
                        frames::Ipv4("0.0.0.0", "255.255.255.255",
                                     frames::Udp(68, 67, frames::Bootp(host.mac, options))));
      std::string answer;
      for (int attempt = 0; attempt < sf::test::kDeadline / 500ms && answer.empty(); ++attempt) {
        REQUIRE(::send(guests.get(), question.data(), question.size(), 0) > 0);
        answer = NextDhcpAnswer(guests, 500ms);
      }
      constexpr std::size_t kYourAddress = 20 + 8 + 16;
      if (answer.substr(kYourAddress, 4) != options.substr(5)) break;
      ++leases;
    }
    CHECK(leases == kGuests);
  });
}

// FreeBSD's client reads raw frames, and until 14.3 it drops what has no whole checksum
// (sbin/dhclient/packet.c, decode_udp_ip_header).
TEST_CASE("Services: a DHCP answer has a complete checksum on the wire", "[host]") {
  InNewNamespace([] {
    const auto network = Network(5);
    Served served({network});
    REQUIRE(served.Serves(1));
    const sf::FileDescriptor wires = OpenTap(0);
    REQUIRE(Lease(network, GuestMac(0)) == "10.1.0.10");
    int answers = 0;
    for (std::string answer; !(answer = NextDhcpAnswer(wires, 0ms)).empty(); ++answers) {
      CHECK(UdpFault(answer) == 0);
    }
    CHECK(answers >= 2);  // an offer and an acknowledgement, on each link between the two
  });
}

// musl asks for both kinds of address at once, and finds none if either question is refused
// (src/network/lookup_name.c, name_from_dns).
TEST_CASE("Services: local names are answered locally, with and without other servers", "[host]") {
  InNewNamespace([] {
    auto network = Network(5);
    network.dns = true;
    network.domain = "sf.internal";
    network.records = {{.name = "db.internal", .address = network.netblock.At(77)}};
    Served served({network});
    REQUIRE(served.Serves(1));
    const auto answer = [&](const char* type, const char* name) {
      return LookUp(network, type, name);
    };
    const auto check = [&] {
      using Catch::Matchers::Contains;
      // The name exists, but has no address of this type.
      const auto has_no = [&](const char* type, const char* name) {
        CHECK_THAT(answer(type, name),
                   Contains("answer") && !Contains("NXDOMAIN") && !Contains("REFUSED"));
      };
      // A dnsmasq that has just been started loses what comes before it listens.
      CHECK(Eventually([&] { return answer("a", "guest-0").contains("10.1.0.10\n"); }));
      has_no("aaaa", "guest-0");
      CHECK_THAT(answer("a", "guest-0.sf.internal"), Contains("10.1.0.10\n"));
      has_no("aaaa", "guest-0.sf.internal");
      CHECK_THAT(answer("aaaa", "nobody"), Contains("NXDOMAIN"));
      CHECK_THAT(answer("a", "nobody.sf.internal"), Contains("NXDOMAIN"));
      CHECK_THAT(answer("a", "db.internal"), Contains("10.1.0.77\n"));
      has_no("aaaa", "db.internal");
      // What is not local is left to the guest's other name servers.
      CHECK_THAT(answer("a", "www.db.internal"), Contains("REFUSED"));
    };
    check();
    const int dnsmasq = served.Dnsmasq(network);
    network.records = {{.name = "cache.internal", .address = network.netblock.At(78)}};
    served.Want({network});
    CHECK(Eventually([&] { return answer("a", "cache.internal").contains("10.1.0.78\n"); }));
    CHECK_THAT(answer("a", "db.internal"), Catch::Matchers::Contains("REFUSED"));
    CHECK(served.Dnsmasq(network) == dnsmasq);
    network.records = {{.name = "db.internal", .address = network.netblock.At(77)}};
    network.dns_servers = {sf::IpAddress::Parse("192.0.2.1").value()};  // Nothing leads there.
    served.Want({network});
    REQUIRE(served.IsRenewed(network, dnsmasq));
    check();
  });
}
