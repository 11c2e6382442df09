// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/ipv6_keeper.h"

#include <algorithm>
#include <utility>

#include "net/host_ipv6.h"
#include "node/base/log.h"

namespace sf::reconcile {

Ipv6Keeper::Ipv6Keeper(Options options)
    : options_(std::move(options)),
      job_(options_.loop, options_.workers, "ipv6", /*period_ticks=*/1, [this] {
        const auto kept = Keep();
        if (!kept && kept.error().message != problem()) log::IfFailed("routing IPv6", kept);
        problem_.Write(kept ? "" : kept.error().message);
        return [] {};
      }) {
  options_.metrics.Gauge("shakenfist_ipv6_problem",
                         "1 if this node should route IPv6 for guests, and cannot.",
                         [this] { return !problem().empty(); });
}

Result<void> Ipv6Keeper::Keep() {
  const auto rows = options_.rows.Last();
  // A daemon that has just started must not undo the work of the one before.
  if (rows->as_of == 0) return {};
  const auto needs_it = [](const auto& one) {
    return one.second->netblock6 && one.second->provide_nat;
  };
  if (std::ranges::none_of(rows->networks, needs_it)) return options_.forwarding.Clear();
  if (net::KernelHasIpv6()) TRY(options_.forwarding.Keep());
  const std::string nic = options_.uplink.Read()->nic;
  if (options_.cluster()->role.holder != options_.self || net::PublicIpv6Address(nic)) return {};
  const auto has_ipv6 = [&](const NodeRecord& node) {
    return node.name != options_.self && !node.public_ip6.empty();
  };
  // A site without IPv6 is no fault of this node.
  if (std::ranges::none_of(rows->nodes, has_ipv6)) return {};
  return Fail(Code::kNotReady,
              "the network node is missing an IPv6 address or default route on '{}'", nic);
}

}  // namespace sf::reconcile
