// SPDX-License-Identifier: Apache-2.0
#include "net/listening_ports.h"

#include <fstream>
#include <sstream>
#include <string>
#include <string_view>

#include "node/base/number.h"

namespace sf::net {
namespace {

/// proc_net(5) shows these states for a TCP socket that listens, and for an unconnected UDP socket.
constexpr std::string_view kTcpListens = "0A";
constexpr std::string_view kUdpListens = "07";

/// `address` is in hexadecimal digits, with the bytes of each word in reverse.
bool IsLoopbackInProc(std::string_view address) {
  constexpr std::size_t kIpv4Digits = 8;
  if (address.size() == kIpv4Digits || address.starts_with("0000000000000000FFFF0000"))
    return address.ends_with("7F");
  return address == "00000000000000000000000001000000";
}

}  // namespace

std::set<std::uint16_t> ListeningPorts() {
  std::set<std::uint16_t> ports;
  for (const std::string name : {"tcp", "tcp6", "udp", "udp6"}) {
    const bool is_tcp = name.starts_with("tcp");
    std::ifstream file("/proc/net/" + name);
    std::string line;
    std::getline(file, line);
    while (std::getline(file, line)) {
      std::string number;
      std::string local;
      std::string remote;
      std::string state;
      std::istringstream(line) >> number >> local >> remote >> state;
      // The listening TCP sockets come first, and a busy host has very many others.
      if (is_tcp && state != kTcpListens) break;
      const std::size_t colon = local.find(':');
      if ((!is_tcp && state != kUdpListens) || IsLoopbackInProc(local.substr(0, colon))) continue;
      if (const auto port = ToNumber<std::uint16_t>(local.substr(colon + 1), 16))
        ports.insert(*port);
    }
  }
  return ports;
}

}  // namespace sf::net
