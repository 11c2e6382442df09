// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "heart.h"
#include "net/mesh.h"
#include "net/services_folder.h"
#include "services_bed.h"
#include "tests/catch.h"
#include "tests/paths.h"

/// The environment for tests of NAT by sf-services, with real links and rules: a namespace is the
/// host, and others beside it are its guests and the outside.
namespace nat_bed {

using namespace services_bed;
using namespace sf::net;
using namespace std::chrono_literals;
using sf::IpAddress;
using sf::Netblock;

/// A machine beside the host, with a NIC `eth0` whose other end is `port` on the host.
class Station {
 public:
  Station(const std::string& port, const std::string& address)
      : process_({"/usr/bin/unshare", "-n", "/bin/sleep", "600"}) {
    REQUIRE(Eventually([&] {  // Until it has left the host's namespace.
      return Shell(fmt::format("readlink /proc/{}/ns/net", process_.pid())) !=
                 Shell("readlink /proc/thread-self/ns/net") &&
             Shell(fmt::format("readlink /proc/{}/exe", process_.pid())) == "/usr/bin/sleep\n";
    }));
    Shell(fmt::format("ip link add {0} type veth peer name eth0 netns {1}; ip link set {0} up",
                      port, process_.pid()));
    Run(fmt::format("ip link set lo up; ip address add {}/24 dev eth0; ip link set eth0 up",
                    address));
  }
  pid_t pid() const { return process_.pid(); }
  std::string Run(const std::string& command) const {
    return Shell(fmt::format("nsenter -t {} -n sh -c '{}'", process_.pid(), command));
  }
  /// Whether this column of the kernel's ICMP counters grows.
  bool IcmpGoesOn(int column) const {
    const auto count = [&] {
      return Run(fmt::format("grep ^Icmp: /proc/net/snmp | tail -1 | cut -d\" \" -f{}", column));
    };
    const std::string before = count();
    return Eventually([&] { return count() != before; }, 500ms);
  }
  /// Whether an answer comes within some seconds.
  bool Reaches(const std::string& address, int seconds = 5) const {
    return Run(fmt::format("for i in $(seq {}); do ping -c 1 -W 1 {} && break; done", seconds,
                           address))
        .contains("1 received");
  }

 private:
  Process process_;
};

/// The host, with a NIC `nic0` to the outside, and the networks that it serves.
class NatHost {
 public:
  explicit NatHost(std::vector<WantedNetwork> served, Shield guarded = {},
                   const std::filesystem::path& copies = {})
      : networks(std::move(served)),
        shield(std::move(guarded)),
        templates_(sf::Templates::Load(copies).value()) {
    Shell("ip link set lo up; ip address add 10.99.0.1/24 dev nic0");
    for (const WantedNetwork& network : networks) MakeBridge(network);
    Want();
    heart_.Start(1);
    Start();
  }

  void Start() {
    services_ = std::make_unique<Process>(
        std::vector<std::string>{sf::test::ServicesProgram(), home_.path().string()});
    REQUIRE(Serves());
  }
  void Kill() {
    services_.reset();
    std::filesystem::remove(home_.path() / "status.json");  // so that Start() waits for a new one
  }
  pid_t pid() const { return services_->pid(); }
  void Want() {
    REQUIRE(folder_.Write({.cluster_id = kCluster, .term = 1, .egress = egress}, networks,
                          templates_, shield));
  }
  /// Withdraws the heartbeat, as a daemon does that gives up the role.
  void Resign() { heart_.Stop(1, 0s); }
  bool Serves() {
    return Eventually(
        [&] { return Status().networks.size() == networks.size() && Status().errors.empty(); });
  }
  ServicesStatus Status() const { return folder_.ReadStatus().value_or(ServicesStatus{}); }

  /// A guest of the n-th network.
  std::unique_ptr<Station> Guest(std::size_t n, int number) {
    const std::string port = fmt::format("g{}-{}", n, number);
    auto guest = std::make_unique<Station>(port, fmt::format("10.1.0.{}", number));
    Shell(fmt::format("ip link set {} master {}", port, BridgeName(networks[n].vni)));
    guest->Run("ip route add default via 10.1.0.1");
    return guest;
  }

  const Station outside{"nic0", "10.99.0.2"};
  std::vector<WantedNetwork> networks;
  WantedEgress egress = {
      .nic = "nic0", .floating = Netblock::Parse("192.168.20.0/24").value(), .masquerade = true};
  Shield shield;

 private:
  const sf::Templates templates_;
  const Folder home_;
  ServicesFolder folder_{home_.path(), home_.path()};
  Heart heart_{home_.path()};
  std::unique_ptr<Process> services_;
};

/// Connects to "ADDRESS PORT", and prints what is said there. It ends also if a change of rules has
/// cut the connection.
inline std::string CommandToHear(const char* address_and_port) {
  return fmt::format("timeout 3 busybox nc -w 1 {} </dev/null", address_and_port);
}

/// Whoever connects is told hello.
inline Process Listen(pid_t where, const char* port) {
  return Process({"/usr/bin/nsenter", "-t", fmt::format("{}", where), "-n", "/bin/busybox", "nc",
                  "-ll", "-p", port, "-e", "/bin/echo", "hello"});
}

inline WantedNetwork WithNat(std::uint32_t vni, const char* floating_gateway) {
  WantedNetwork network = Network(vni);
  network.dhcp = false;
  network.floating_gateway = Ip(floating_gateway);
  return network;
}

}  // namespace nat_bed
