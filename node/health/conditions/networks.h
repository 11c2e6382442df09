// SPDX-License-Identifier: Apache-2.0
// Conditions of the networks and their services.
#pragma once

#include "node/health/condition.h"

namespace sf::health {

inline constexpr Condition kNoNetworkServices{
    .name = "NoNetworkServices",
    .meaning =
        "No node is the network node, so guests have no DHCP, DNS, NAT or floating addresses. A "
        "node needs the database and Docker to take over.",
    .remedy =
        "Start the database if it is down. Otherwise run `sudo systemctl start docker` on a node.",
    .user_remedy = kTellAdministrator,
    .has_metric = false};

inline constexpr Condition kTwoNetworkServices{
    .name = "TwoNetworkServices",
    .meaning =
        "The network node was cut off from the others and from the database, so another node has "
        "taken over. The old one keeps serving its own side of the partition. If the mesh still "
        "works, it notices the new one there, and stops. The status has [NodeSilent](#nodesilent) "
        "for the other side, so mostly only Prometheus sees both.",
    .remedy =
        "Fix the network between the nodes; `sudo sf-node members` shows which peers each node "
        "sees.",
    .has_metric = false};

inline constexpr Condition kMeshBroken{
    .name = "MeshBroken",
    .meaning = "WireGuard fails between two nodes. Frames are never sent unencrypted instead.",
    .remedy =
        "Guests on these nodes cannot reach each other. Run `sudo sf-node check` on both, and make "
        "sure that the WireGuard port is open.",
    .has_metric = false};

inline constexpr Condition kLanBridgeMissing{
    .name = "LanBridgeMissing",
    .meaning =
        "A bridge of a [LAN](lan.md) is missing or down, so the guests on that node are cut off. "
        "`sf-upgrade` stops at this problem.",
    .remedy =
        "Create the bridge there, or bring it up: see docs/lan.md. The guests reconnect "
        "automatically."};

inline constexpr Condition kLanFiltered{
    .name = "LanFiltered",
    .meaning =
        "The node's firewall drops bridged packets, so its guests are cut off from the "
        "[LAN](lan.md). This happens with Docker's rules if `net.bridge.bridge-nf-call-iptables` "
        "is 1; the package sets it to 0. The status names the rule, unless it belongs to legacy "
        "iptables or IPv6, or a `physdev` rule accepts packets.",
    .remedy =
        "Run `sudo sysctl net.bridge.bridge-nf-call-iptables=0 "
        "net.bridge.bridge-nf-call-ip6tables=0` there, and persist these settings in "
        "/etc/sysctl.d."};

inline constexpr Condition kPublicPortClosed{
    .name = "PublicPortClosed",
    .meaning =
        "Another program on the node listens on a public port. Within 10 s, the node leaves the "
        "port to that program, for TCP and UDP. A program on a loopback address does not count.",
    .remedy =
        "The port still works on the other nodes. Stop the program that uses it (see `sudo ss "
        "-tulpn`), or publish another port."};

inline constexpr Condition kNoIpv6{
    .name = "NoIpv6",
    .meaning =
        "The network node has no IPv6, although another node has. Guests' outbound IPv6 "
        "connections fail at once.",
    .remedy =
        "Guests still have outbound IPv4. Give each node an IPv6 address and a default route on "
        "NODE_EGRESS_NIC, or move the network role with `sf node drain NODE`.",
    .user_remedy = kTellAdministrator};

inline constexpr Condition kIpv4Only{
    .name = "Ipv4Only",
    .meaning =
        "Networks have IPv6, but no node has. Guests' outbound IPv6 connections fail at once, and "
        "users get a warning when they create such a network. If your site has only IPv4, you need "
        "to do nothing.",
    .remedy =
        "Outbound traffic of their guests is IPv4 only. For IPv6, give each node an IPv6 address "
        "and a default route on NODE_EGRESS_NIC.",
    .user_remedy = "Outbound traffic of your guests is IPv4 only.",
    .is_notice = true,
    .is_cluster_wide = true,
    .tenant_can_cause = true};

inline constexpr Condition kFlowTableFull{
    .name = "FlowTableFull",
    .meaning =
        "The kernel's conntrack table is 90 % full. When it is full, the network node drops new "
        "connections.",
    .remedy =
        "New connections will soon be dropped. Raise net.netfilter.nf_conntrack_max there, or "
        "lower GUEST_FLOWS."};

inline constexpr Condition kCannotServeNetworks{
    .name = "CannotServeNetworks",
    .meaning =
        "The node cannot become the network node, mostly because Docker has stopped or hangs. If "
        "Docker stops on the network node, another node takes over within seconds. If none can, "
        "the networks are served for as long as the container lives, and again when Docker is "
        "back. If Docker hangs, the networks are still served, also new ones, and another node "
        "takes over within a minute.",
    .remedy =
        "If `sudo docker ps` fails there, restart Docker. For other causes, run `sudo sf-node "
        "check`."};

inline constexpr Condition kNetworksNotServed{
    .name = "NetworksNotServed",
    .meaning =
        "Some networks have no DHCP, DNS or NAT. If all fail, as when the daemon runs out of file "
        "descriptors, another node takes over after 30 s, provided that it is not drained and they "
        "have not just failed there. The role does not move back, and `journalctl -u sf-node` on "
        "the old node says why it moved.",
    .remedy =
        "`sudo docker logs $(sudo docker ps -aqf name=shakenfist-services)` on that node shows "
        "why."};

inline constexpr Condition kDnsmasqRestarts{
    .name = "DnsmasqRestarts",
    .meaning =
        "dnsmasq was restarted over three times in 15 minutes. The network node restarts one that "
        "dies, with increasing delays. It restarts a hung one after about 30 s, and each network "
        "beyond ten can add a second.",
    .remedy =
        "`sudo docker logs $(sudo docker ps -aqf name=shakenfist-services)` on that node shows "
        "why. If you have a dnsmasq.conf in TEMPLATE_PATH, correct it, and run `sudo systemctl "
        "restart sf-node`."};

inline constexpr Condition kAddressConflict{
    .name = "AddressConflict",
    .meaning =
        "Another host answers for a floating address, so connections reach either host. The "
        "network node checks each address when it begins to serve it, and then every ten minutes. "
        "The status names the other host's MAC address. Only a [recovered "
        "cluster](backups.md#disaster-recovery) leaves the address to that host.",
    .remedy =
        "Switch off that host, or release the addresses. Run a recovery drill on another network "
        "segment, and give each cluster on a segment its own FLOATING_NETWORK."};

inline constexpr Condition kFewFloatingAddresses{
    .name = "FewFloatingAddresses",
    .meaning =
        "90 % of the floating addresses are in use. When all are taken, a new floating address or "
        "network with NAT gets a 507. [Not every block can "
        "grow](publishing.md#more-floating-addresses).",
    .remedy =
        "Set FLOATING_NETWORK to a larger netblock that contains the current one, and restart "
        "sf-node, one node at a time.",
    .is_notice = true,
    .is_cluster_wide = true};

inline constexpr Condition kReachNotChosen{
    .name = "ReachNotChosen",
    .meaning =
        "These tenants come from an older release, and nobody has [chosen what they may "
        "reach](sharing.md#what-tenants-may-reach). So their guests reach everything, including "
        "your LAN.",
    .remedy =
        "Run `sf namespace reach NAME internet` for each, with the netblocks that it needs, or "
        "choose `all`. The list is updated once a minute.",
    .is_notice = true,
    .is_cluster_wide = true};

}  // namespace sf::health
