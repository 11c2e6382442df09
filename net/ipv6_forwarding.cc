// SPDX-License-Identifier: Apache-2.0
#include "net/ipv6_forwarding.h"

#include <unistd.h>

#include <nlohmann/json.hpp>
#include <vector>

#include "net/docker_chain.h"
#include "net/egress.h"
#include "net/netlink.h"
#include "net/nftables.h"
#include "net/sysctl.h"
#include "node/base/file.h"
#include "node/base/ipv6.h"
#include "node/base/number.h"

namespace sf::net {
namespace {

bool ForwardsIpv6(const std::string& link) {
  const std::string value = ReadSysctl(Ipv6Sysctl(link, "forwarding"));
  return !value.empty() && value != "0";
}

/// Changes the switch for all links, and nothing else. The kernel copies it to each link, which
/// then ignores advertisements. It also deletes advertised routes, unless accept_ra is 2.
Result<void> SwitchIpv6Forwarding(bool on) {
  std::vector<std::string> links = {"default"}, advertised;
  for (const Link& link : TRY(TRY(Netlink::Open()).Links())) links.push_back(link.name);
  std::vector<std::pair<std::string, std::string>> before;
  for (const std::string& link : links) {
    const std::string forwarding = Ipv6Sysctl(link, "forwarding");
    before.emplace_back(forwarding, ReadSysctl(forwarding));
    const std::string accept_ra = Ipv6Sysctl(link, "accept_ra");
    if (link != "default" && ReadSysctl(accept_ra) == "1" && SetSysctl(accept_ra, "2"))
      advertised.push_back(accept_ra);
  }
  Result<void> switched = SetSysctl(Ipv6Sysctl("all", "forwarding"), on ? "1" : "0");
  // A link may be gone by now.
  for (const auto& [name, value] : before) (void)SetSysctl(name, value);
  for (const std::string& name : advertised) (void)SetSysctl(name, "1");
  return switched;
}

/// All gateways share the kernel's table of neighbours, which has room for 1,024. The package's
/// sysctl.conf does the same for IPv4. A host that is a container has no such setting.
void EnlargeNeighbourTable() {
  for (const auto& [limit, least] :
       {std::pair("gc_thresh2", 32768), std::pair("gc_thresh3", 65536)}) {
    const std::string name = fmt::format("ipv6/neigh/default/{}", limit);
    if (ToNumber<int>(ReadSysctl(name)).value_or(least) < least)
      (void)SetSysctl(name, std::to_string(least));
  }
}

}  // namespace

std::string Ipv6Forwarding::Table() const {
  return fmt::format("shakenfist_forwarding_{:.8}", cluster_id_);
}

std::string Ipv6Forwarding::Marker() const { return "/run/" + Table(); }

// If another program switches forwarding on after this one, that shows in the default of links.
bool Ipv6Forwarding::RoutesForOthers() const {
  if (!ForwardsIpv6("all")) return false;
  const auto default_before = ReadWhole(Marker());
  return !default_before || (*default_before == "0" && ForwardsIpv6("default"));
}

Result<void> Ipv6Forwarding::Keep() {
  const std::string rules = TRY(templates_.Render(
      "forwarding6.nft", {{"table", Table()},
                          {"guests", ToString(Ipv6Netblock::OfCluster(cluster_id_))},
                          {"router", RoutesForOthers()},
                          {"sees_bridged", ReadSysctl("bridge/bridge-nf-call-ip6tables") == "1"}}));
  Nftables nftables = TRY(Nftables::Open());
  const std::string list = "list table ip6 " + Table();
  if (loaded_ != rules || listed_ != nftables.Run(list).value_or("")) {
    TRY(nftables.Run(rules));
    loaded_ = rules;
    listed_ = TRY(nftables.Run(list));
  }
  TRY(KeepDockerRules(fmt::format("{}*", kWayOut), Table(), /*wanted=*/true, "ip6"));
  EnlargeNeighbourTable();
  if (ForwardsIpv6("all")) return {};
  // The marker is empty meanwhile, so that an interrupted switch does not pass for another
  // program's.
  TRY(WriteWhole(Marker(), "", Readable::kByOwner, Durability::kOrdinary));
  TRY(SwitchIpv6Forwarding(true));
  return WriteWhole(Marker(), ReadSysctl(Ipv6Sysctl("default", "forwarding")), Readable::kByOwner,
                    Durability::kOrdinary);
}

Result<void> Ipv6Forwarding::Clear() {
  if (loaded_ == "") return {};
  if (ForwardsIpv6("all") && !RoutesForOthers()) TRY(SwitchIpv6Forwarding(false));
  ::unlink(Marker().c_str());
  Nftables nftables = TRY(Nftables::Open());
  if (TRY(nftables.Tables()).contains("ip6 " + Table())) {
    TRY(KeepDockerRules(fmt::format("{}*", kWayOut), Table(), /*wanted=*/false, "ip6"));
    TRY(nftables.Run("delete table ip6 " + Table()));
  }
  loaded_ = "";
  return {};
}

}  // namespace sf::net
