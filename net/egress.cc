// SPDX-License-Identifier: Apache-2.0
#include "net/egress.h"

#include <arpa/inet.h>
#include <fmt/ranges.h>
#include <linux/if_packet.h>
#include <linux/ip.h>
#include <net/ethernet.h>
#include <netinet/if_ether.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>
#include <system_error>
#include <vector>

#include "net/docker_chain.h"
#include "net/host_ipv6.h"
#include "net/nat_rules.h"
#include "net/sysctl.h"
#include "node/base/log.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

using namespace std::chrono_literals;

constexpr BootTime kLookEvery = 1s;
constexpr int kAnnouncements = 3;  // because a frame can be lost

Result<void> KeepForeignRules(const std::string& cluster_id, bool wanted) {
  return KeepDockerRules(fmt::format("{}*", kWayOut), fmt::format("shakenfist {:.8}", cluster_id),
                         wanted);
}

/// Whether hosts in the network of `own` expect the addresses of `floating` on the same link.
bool IsInside(const Netblock& floating, const LinkAddress& own) {
  const std::uint64_t mask = ~std::uint64_t{0} << (32 - own.prefix_length);
  return own.prefix_length <= floating.prefix_length() &&
         ((own.address.value ^ floating.network().value) & mask) == 0;
}

/// "Who has `address`? Tell `address`": hosts that know it learn its new MAC address (RFC 5227).
ether_arp Announcement(const Mac& mac, IpAddress address) {
  ether_arp arp = {};
  arp.ea_hdr = {.ar_hrd = htons(ARPHRD_ETHER),
                .ar_pro = htons(ETH_P_IP),
                .ar_hln = ETH_ALEN,
                .ar_pln = sizeof(in_addr_t),
                .ar_op = htons(ARPOP_REQUEST)};
  const in_addr_t network_order = htonl(address.value);
  std::memcpy(arp.arp_sha, mac.data(), mac.size());
  std::memcpy(arp.arp_spa, &network_order, sizeof(network_order));
  std::memcpy(arp.arp_tpa, &network_order, sizeof(network_order));
  return arp;
}

/// Commands that delete the tables which `rules` create.
std::string DeletionOf(const std::string& rules) {
  std::set<std::string> deletions;
  for (const std::string& line : SplitAt(rules, '\n')) {
    if (line.starts_with("table ")) deletions.insert("delete " + line.substr(0, line.find('{')));
  }
  return fmt::format("{}\n", fmt::join(deletions, "\n"));
}

}  // namespace

bool IsRouter() { return ReadSysctl("ipv4/ip_forward") == "1"; }

Result<WantedEgress> DescribeEgress(Netlink& netlink, const std::string& nic,
                                    const Netblock& floating) {
  WantedEgress egress{.nic = nic, .floating = floating, .masquerade = true};
  egress.router = IsRouter();
  if (nic.empty()) return egress;
  egress.address6 = PublicIpv6Address(nic);
  const int link = TRY(netlink.FindLink(nic)).index;
  std::set<int> prefix_lengths;
  for (const LinkAddress& own : TRY(netlink.Addresses())) {
    if (own.link != link) continue;
    if (IsInside(floating, own)) egress.masquerade = false;
    prefix_lengths.insert(own.prefix_length);
  }
  egress.has_neighbours = prefix_lengths != std::set{32};
  return egress;
}

std::vector<std::string> FindDnsNics(Netlink& netlink, const Uplink& uplink) {
  std::set<std::string> nics;
  for (const IpAddress server : uplink.dns_servers) {
    const std::string nic = netlink.NicTowards(server).value_or("");
    if (!nic.empty() && nic != uplink.nic && !nic.starts_with(kWayOut)) nics.insert(nic);
  }
  return {nics.begin(), nics.end()};
}

Knock GuestsKnock(const WantedEgress& egress) {
  return {.hook = "forward",
          .in = fmt::format("{}1", kWayOut),
          .out = egress.nic,
          .from = Range::Of(egress.floating),
          .to = {0, ~std::uint32_t{0}},
          .ports = {443, 443}};
}

std::string RulesToCome() {
  return fmt::format("\ninsert rule ip {} iifname \"{}*\" accept\n", kDockerChain, kWayOut);
}

Result<void> Egress::Keep(const EgressWish& wish, BootTime now) {
  const bool same = kept_ == wish;
  if (same && now < next_look_) return last_;
  next_look_ = now + kLookEvery;
  return last_ = Look(wish, same);
}

Result<void> Egress::Look(const EgressWish& wish, bool same) {
  if (kept_ && kept_->egress.dns_nics != wish.egress.dns_nics)
    ForwardFromDnsNics(kept_->egress, false);
  if (kept_ && kept_->egress.nic != wish.egress.nic) {
    (void)KeepAnswers(kept_->egress, {});  // The former link may be gone.
    announcements_left_ = kAnnouncements;
  }
  if (wish.addresses.empty()) {
    if (!same) TRY(Clear(wish.cluster_id, wish.egress));
    kept_ = wish;
    return {};
  }
  if (!kept_ || kept_->addresses != wish.addresses) announcements_left_ = kAnnouncements;
  TRY(KeepRules(wish));
  kept_ = wish;
  if (wish.egress.nic.empty()) {
    return Fail(Code::kNotReady,
                "cannot route floating addresses on this node: NODE_EGRESS_NIC is not set");
  }
  // The others on a provider's line are strangers, and the provider forbids foreign addresses.
  std::set<IpAddress> answered = wish.addresses;
  if (!wish.egress.has_neighbours) std::erase_if(answered, IsPrivate);
  TRY(netlink_.Do(Forward{TRY(netlink_.FindLink(wish.egress.nic)).index}));
  ForwardFromDnsNics(wish.egress, true);
  return KeepAnswers(wish.egress, answered);
}

Result<void> Egress::Clear(const std::string& cluster_id, const WantedEgress& egress) {
  rules_.reset();
  kept_.reset();
  Nftables nftables = TRY(Nftables::Open());
  const std::string table = "table ip " + SourcesTable(cluster_id);
  if (nftables.Run("list " + table)) {
    ForwardFromDnsNics(egress, false);
    TRY(nftables.Run("delete " + table));
  }
  TRY(KeepForeignRules(cluster_id, false));
  return egress.nic.empty() ? Result<void>() : KeepAnswers(egress, {});
}

Result<void> Egress::KeepRules(const EgressWish& wish) {
  const bool begins = !rules_;
  const bool changed = begins || !kept_ || kept_->rules != wish.rules;
  if (changed) TRY(ReplaceRules(wish.rules));
  const WantedEgress& egress = wish.egress;
  const auto is_outdated = [&](const Flow& flow) {
    // It would stay with the network that had its port, or with none. A flow from an earlier term
    // has outdated sequence numbers.
    if (flow.to.address == egress.publish_address)
      return begins || wish.published.Find(flow.led_to.port) != flow.led_to.address;
    // It began after the rules of a killed process had gone, and before its gateways had.
    return egress.masquerade && egress.floating.Contains(flow.seen_from.address) &&
           !egress.floating.Contains(flow.led_to.address);
  };
  if (changed || (egress.publish_address && kept_->published != wish.published))
    log::IfFailed("forgetting flows", ForgetFlows(is_outdated));
  return KeepForeignRules(wish.cluster_id, true);
}

// The answers of the DNS servers need it. A router forwards from all links anyway.
void Egress::ForwardFromDnsNics(const WantedEgress& egress, bool wanted) {
  if (egress.router) return;
  for (const std::string& nic : egress.dns_nics) {
    // Errors are ignored, because a VPN's link may be gone for a while.
    if (const auto link = netlink_.FindLink(nic))
      (void)netlink_.Do(SetInet{link->index, IPV4_DEVCONF_FORWARDING, wanted ? 1U : 0U});
  }
}

// In one step, so that guests are never without a shield.
Result<void> Egress::ReplaceRules(const std::string& rules) {
  if (rules_ && kept_ && rules_->Run(DeletionOf(kept_->rules) + rules)) return {};
  rules_.reset();
  Nftables nftables = TRY(Nftables::Open());
  TRY(nftables.Run(rules));
  rules_ = std::move(nftables);
  return {};
}

Result<void> Egress::KeepAnswers(const WantedEgress& egress, const std::set<IpAddress>& addresses) {
  const Link nic = TRY(netlink_.FindLink(egress.nic));
  std::vector<Change> changes;
  std::set<IpAddress> missing = addresses;
  for (const AddProxyNeighbour& proxy : TRY(netlink_.ProxyNeighbours())) {
    const bool ours =
        egress.floating.Contains(proxy.address) || proxy.address == egress.publish_address;
    if (proxy.link != nic.index || !ours) continue;
    if (missing.erase(proxy.address) == 0) {
      changes.emplace_back(RemoveProxyNeighbour{nic.index, proxy.address});
    }
  }
  for (const IpAddress address : missing) {
    changes.emplace_back(AddProxyNeighbour{nic.index, address});
  }
  TRY(netlink_.Do(changes));
  if (addresses.empty() || announcements_left_ == 0) return {};
  --announcements_left_;
  return Announce(nic, addresses);
}

// Keeps the socket open, because closing one takes 40 ms.
Result<void> Egress::Announce(const Link& nic, const std::set<IpAddress>& addresses) {
  if (announcer_.get() < 0) {
    announcer_ = FileDescriptor(::socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  }
  sockaddr_ll to = {};
  to.sll_family = AF_PACKET;
  to.sll_protocol = htons(ETH_P_ARP);
  to.sll_ifindex = nic.index;
  to.sll_halen = ETH_ALEN;
  std::fill_n(to.sll_addr, ETH_ALEN, 0xff);
  for (const IpAddress address : addresses) {
    const ether_arp arp = Announcement(nic.mac, address);
    if (::sendto(announcer_.get(), &arp, sizeof(arp), 0, reinterpret_cast<const sockaddr*>(&to),
                 sizeof(to)) < 0) {
      return Fail(Code::kInternal, "cannot announce {} on {}: {}", ToString(address), nic.name,
                  std::generic_category().message(errno));
    }
  }
  return {};
}

}  // namespace sf::net
