// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "net/netlink.h"
#include "net/services_folder.h"
#include "tests/waiting.h"

/// The environment for tests of sf-services: bridges, a folder and guests.
namespace services_bed {

using sf::test::Eventually;

inline constexpr char kCluster[] = "7e57c0de-0000-4000-8000-000000000004";

inline sf::IpAddress Ip(const char* text) { return sf::IpAddress::Parse(text).value(); }

/// All rules of nftables in this thread's network namespace.
std::string Listed();

/// Runs `body` on a thread in a new network namespace, which ends with it.
void InNewNamespace(const std::function<void()>& body);

/// The output of a shell command on the host.
std::string Shell(const std::string& command);

/// 10.1.0.0/24 with DHCP, and as many guests as asked for from 10.1.0.10 on.
sf::net::WantedNetwork Network(std::uint32_t vni, int guests = 1);
/// The same for all networks, so that two of them have guests with one MAC address.
std::string GuestMac(int guest);

/// Creates the bridge that a node has in the mesh, but without the mesh.
void MakeBridge(const sf::net::WantedNetwork& network);

/// Adds a port to the network's bridge. Returns the index of its other end, which nothing uses.
int AddPort(const sf::net::WantedNetwork& network);

/// A temporary folder. The destructor removes it.
class Folder {
 public:
  Folder();
  ~Folder();
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;
  const std::filesystem::path& path() const { return path_; }

 private:
  std::filesystem::path path_;
};

/// A process. The destructor kills it.
class Process {
 public:
  explicit Process(const std::vector<std::string>& command);
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;
  pid_t pid() const { return pid_; }

 private:
  pid_t pid_ = -1;
};

/// Runs a shell script as a guest on the network's bridge, with the NIC eth0. Returns its output.
std::string AsGuest(const sf::net::WantedNetwork& network, const std::string& script);
/// Runs a DHCP client as a guest with `mac` on the network's bridge. Returns its output.
std::string AskForLease(const sf::net::WantedNetwork& network, const std::string& mac,
                        int seconds = sf::test::kDeadlineMs / 1000);
/// The address that a guest with `mac` on the network's bridge gets by DHCP, or nothing.
std::string Lease(const sf::net::WantedNetwork& network, const std::string& mac,
                  int seconds = sf::test::kDeadlineMs / 1000);

}  // namespace services_bed
