// SPDX-License-Identifier: Apache-2.0
#include "net/lan_guard.h"

#include <nlohmann/json.hpp>

#include "net/nat_rules.h"
#include "net/nftables.h"
#include "net/node_link.h"

namespace sf::net {

using nlohmann::json;

Result<void> LanGuard::Keep(const LanGuests& guests) {
  const std::lock_guard lock(mutex_);
  const bool is_wanted = !guests.macs.empty();
  if (!is_wanted && loaded_ == guests) return {};
  Nftables nftables = TRY(Nftables::Open());
  const std::string table = HostTable(settings_.cluster_id) + "_lans";
  std::set<std::string> present = TRY(nftables.Tables());
  std::erase_if(present,
                [&table](const std::string& name) { return !name.ends_with(' ' + table); });
  if (present.size() == 2 && loaded_ == guests) return {};

  std::string commands;
  for (const std::string& name : present) commands += fmt::format("delete table {}\n", name);
  if (is_wanted) {
    commands += TRY(templates_.Render(
        "lan_guard.nft",
        {{"table", table},
         {"macs", guests.macs},
         {"has_addresses", !guests.addresses.empty()},
         {"addresses", guests.addresses},
         {"bridges", guests.bridges},
         {"nodes4", guests.nodes4},
         {"nodes6", guests.nodes6},
         {"api_port", settings_.api_port},
         {"public_ports", guests.public_ports.empty() ? json(false) : json(guests.public_ports)},
         {"link", NodeLink::Of(settings_.cluster_id).name}}));
  }
  if (!commands.empty()) TRY(nftables.Run(commands));
  loaded_ = guests;
  return {};
}

}  // namespace sf::net
