// SPDX-License-Identifier: Apache-2.0
#include "net/guest_connections.h"

#include <arpa/inet.h>
#include <linux/if_packet.h>
#include <net/ethernet.h>
#include <sys/socket.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>
#include <thread>
#include <type_traits>

#include "net/nftables.h"
#include "node/base/file.h"
#include "node/base/file_descriptor.h"
#include "node/base/gateway_mac.h"
#include "node/base/log.h"
#include "node/base/number.h"

namespace sf::net {
namespace {

/// A tap drops packets if its guest does not take them fast enough.
constexpr auto kBetweenKeepalives = std::chrono::microseconds(50);
constexpr std::uint32_t kHeaderBytes = 20, kTimeToLive = 64;

template <class Address>
constexpr bool kIsIpv6 = std::is_same_v<Address, Ipv6Address>;
template <class Address>
constexpr const char* kSetOf = kIsIpv6<Address> ? "open6" : "open";

std::string Bytes16(std::uint32_t value) {
  return {static_cast<char>(value >> 8), static_cast<char>(value)};
}
std::string Bytes32(std::uint32_t value) { return Bytes16(value >> 16) + Bytes16(value); }

/// See RFC 1071. The number of bytes must be even.
std::string InternetChecksum(std::string_view bytes) {
  std::uint32_t sum = 0;
  for (std::size_t i = 0; i < bytes.size(); i += 2)
    sum += static_cast<std::uint8_t>(bytes[i]) * 256U + static_cast<std::uint8_t>(bytes[i + 1]);
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  return Bytes16(~sum);
}

/// The pseudo-headers of both families have the same sum, apart from their `addresses`.
std::string SynAck(const std::string& addresses, std::uint16_t from, std::uint16_t to) {
  constexpr std::uint32_t kLengthAndFlags = 0x5012;
  const std::string tcp = Bytes16(from) + Bytes16(to) + Bytes32(0) + Bytes32(0) +
                          Bytes16(kLengthAndFlags) + Bytes16(0xffff);
  const std::string pseudo_header = addresses + Bytes16(IPPROTO_TCP) + Bytes16(kHeaderBytes);
  return tcp + InternetChecksum(pseudo_header + tcp) + Bytes16(0);
}

template <class Address>
std::vector<ConnectionOf<Address>> ParseSet(const nlohmann::json& set) try {
  std::vector<ConnectionOf<Address>> connections;
  for (const auto& element : set.value("elem", nlohmann::json::array())) {
    // "elem" adds the time that is left, if there is any.
    const auto& key =
        (element.contains("elem") ? element.at("elem").at("val") : element).at("concat");
    const auto guest = Address::Parse(key.at(1).template get<std::string>());
    const auto peer = Address::Parse(key.at(3).template get<std::string>());
    if (guest && peer) connections.push_back({key.at(0), {*guest, key.at(2)}, {*peer, key.at(4)}});
  }
  return connections;
} catch (const nlohmann::json::exception& error) {
  log::Warn("cannot read the connections of guests: {}", error.what());
  return {};
}

template <class Address>
Result<std::vector<ConnectionOf<Address>>> ReadConnections(const std::string& cluster_id) {
  Nftables nftables = TRY(Nftables::Open());
  const std::string table = "bridge " + ConnectionsTable(cluster_id);
  if (!TRY(nftables.Tables()).contains(table)) return std::vector<ConnectionOf<Address>>();
  const auto sets = TRY(nftables.List("set", fmt::format("set {} {}", table, kSetOf<Address>),
                                      Nftables::Elements::kIncluded));
  return ParseSet<Address>(sets.empty() ? nlohmann::json::object() : sets.front());
}

}  // namespace

std::string ConnectionsTable(const std::string& cluster_id) {
  return fmt::format("shakenfist_connections_{:.8}", cluster_id);
}

std::vector<GuestConnection> ParseConnections(const nlohmann::json& set) {
  return ParseSet<IpAddress>(set);
}

std::string KeepalivePacket(const GuestConnection& connection) {
  constexpr std::uint32_t kVersionAndLength = 0x4500;
  const std::string addresses =
      Bytes32(connection.peer.address.value) + Bytes32(connection.guest.address.value);
  const std::string ip = Bytes16(kVersionAndLength) + Bytes16(2 * kHeaderBytes) + Bytes32(0) +
                         Bytes16(kTimeToLive << 8 | IPPROTO_TCP);
  return ip + InternetChecksum(ip + addresses) + addresses +
         SynAck(addresses, connection.peer.port, connection.guest.port);
}

std::string KeepalivePacket(const ConnectionOf<Ipv6Address>& connection) {
  constexpr std::uint32_t kVersion = 0x60000000;
  std::string addresses;
  for (const Ipv6Address& address : {connection.peer.address, connection.guest.address})
    addresses.append(address.bytes.begin(), address.bytes.end());
  return Bytes32(kVersion) + Bytes16(kHeaderBytes) + Bytes16(IPPROTO_TCP << 8 | kTimeToLive) +
         addresses + SynAck(addresses, connection.peer.port, connection.guest.port);
}

/// The frame comes from the gateway, because guests in an isolated network get no others.
static std::string FrameTo(const std::string& mac, std::uint16_t type, const std::string& packet) {
  std::string frame;
  for (std::size_t i = 0; i < ETH_ALEN; ++i)
    frame += static_cast<char>(ToNumber<std::uint8_t>(mac.substr(3 * i, 2), 16).value_or(0));
  frame.append(kGatewayMac.begin(), kGatewayMac.end());
  return frame + Bytes16(type) + packet;
}

template <class Address>
static Result<void> SendInFamily(const std::string& cluster_id, const GuestBridges& guests) {
  if (guests.empty()) return {};
  auto connections = TRY(ReadConnections<Address>(cluster_id));
  std::erase_if(connections, [&](const auto& one) { return !guests.contains(one.mac); });
  if (connections.empty()) return {};
  const FileDescriptor sender(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (sender.get() < 0) return FailErrno("open", "a socket for keepalives");
  constexpr std::uint16_t kType = kIsIpv6<Address> ? ETH_P_IPV6 : ETH_P_IP;
  for (const ConnectionOf<Address>& connection : connections) {
    sockaddr_ll to = {};
    to.sll_family = AF_PACKET;
    to.sll_protocol = htons(kType);
    to.sll_ifindex = guests.at(connection.mac);
    const std::string frame = FrameTo(connection.mac, kType, KeepalivePacket(connection));
    // One guest that does not take its packets must not keep the others from theirs.
    (void)::sendto(sender.get(), frame.data(), frame.size(), 0,
                   reinterpret_cast<const sockaddr*>(&to), sizeof(to));
    std::this_thread::sleep_for(kBetweenKeepalives);
  }
  return {};
}

template <class Address>
static Result<void> PruneInFamily(const std::string& cluster_id, const GuestBridges& guests) {
  const auto connections = TRY(ReadConnections<Address>(cluster_id));
  std::string elements;
  for (const auto& [mac, guest, peer] : connections) {
    if (guests.contains(mac)) continue;
    elements += fmt::format("{} . {} . {} . {} . {}, ", mac, ToString(guest.address), guest.port,
                            ToString(peer.address), peer.port);
  }
  if (elements.empty()) return {};
  Nftables nftables = TRY(Nftables::Open());
  TRY(nftables.Run(fmt::format("delete element bridge {} {} {{ {} }}", ConnectionsTable(cluster_id),
                               kSetOf<Address>, elements)));
  return {};
}

Result<void> SendKeepalives(const std::string& cluster_id, const GuestBridges& guests) {
  TRY(SendInFamily<IpAddress>(cluster_id, guests));
  return SendInFamily<Ipv6Address>(cluster_id, guests);
}

Result<void> PruneConnections(const std::string& cluster_id, const GuestBridges& guests) {
  TRY(PruneInFamily<IpAddress>(cluster_id, guests));
  return PruneInFamily<Ipv6Address>(cluster_id, guests);
}

}  // namespace sf::net
