// SPDX-License-Identifier: Apache-2.0
#include "node/commands/firewall_check.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include <fmt/ranges.h>
#include "net/egress.h"
#include "net/netlink.h"
#include "net/nftables.h"
#include "net/packet_filter.h"
#include "net/wireguard.h"
#include "node/base/file.h"
#include "node/base/file_descriptor.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/own_database.h"
#include "node/daemon/database_guard.h"
#include "node/daemon/settings.h"
#include "node/process/child_process.h"
#include "node/store/cache/picture_file.h"

namespace sf {
namespace {

using Verdict = Finding::Verdict;

constexpr std::size_t kMostRules = 64 << 20;  // Bytes.

/// The program that has created a rule, and can change it.
enum class Firewall { kNftables, kFirewalld, kUfw, kIptables, kLegacyIptables };

struct Rules {
  bool legacy = false;
  std::string text = {};  ///< for net::FindRejection()
};

Firewall OwnerOf(const net::Rejection& rejection, const Rules& rules) {
  if (rejection.table == "inet firewalld") return Firewall::kFirewalld;
  if (rules.text.contains(" ufw-user-input")) return Firewall::kUfw;
  if (rules.legacy) return Firewall::kLegacyIptables;
  return rejection.table == "ip filter" ? Firewall::kIptables : Firewall::kNftables;
}

// ---- reading -------------------------------------------------------------------------------

/// The rules of legacy iptables, translated to nftables. Its programs are started only if it is in
/// use, because they load its kernel modules.
Result<std::string> ReadLegacyRules() {
  std::string table;
  std::ifstream tables("/proc/net/ip_tables_names");
  while (tables >> table && table != "filter") continue;
  if (table != "filter") return std::string();
  const std::string saved =
      TRY(RunChild({"iptables-legacy-save", "-t", "filter"}, {.output = kMostRules}));
  // The translator reads only files, so this is one in memory.
  const FileDescriptor file(::memfd_create("rules", MFD_CLOEXEC));
  if (::write(file.get(), saved.data(), saved.size()) != static_cast<ssize_t>(saved.size())) {
    return Fail(Code::kInternal, "not enough memory for the legacy iptables rules");
  }
  return RunChild(
      {"iptables-restore-translate", "-f", fmt::format("/proc/{}/fd/{}", ::getpid(), file.get())},
      {.output = kMostRules});
}

Result<std::vector<Rules>> ReadRules() {
  net::Nftables nftables = TRY(net::Nftables::Open());
  std::vector<Rules> all(2);
  all[0].text = TRY(nftables.Run("list ruleset")) + net::RulesToCome();
  all[1].legacy = true;
  all[1].text = TRY(ReadLegacyRules());
  return all;
}

// ---- ports ---------------------------------------------------------------------------------

struct Port {
  std::string protocol;
  net::Range range;
  /// It is opened only to these, if nothing else keeps strangers from it. Empty: to everybody.
  std::vector<Netblock> sources = {};

  std::string Numbers(char between) const {
    if (range.first == range.last) return std::to_string(range.first);
    return fmt::format("{}{}{}", range.first, between, range.last);
  }
};

/// The ports for other nodes, including that of a database on this host, and those of screens and
/// consoles if they are public.
std::vector<Port> PortsOf(const Config& config, const std::vector<Netblock>& nodes) {
  const auto one = [](const char* protocol, int port) {
    const auto number = static_cast<std::uint32_t>(port);
    return Port{protocol, {number, number}};
  };
  std::vector<Port> ports = {one("tcp", config.api_port), one("tcp", config.gossip_port),
                             one("udp", config.gossip_port), one("udp", config.gossip_port + 1),
                             one("udp", config.mesh_port)};
  if (!config.console_address.starts_with("127.") && config.console_address != "::1") {
    ports.push_back({"tcp",
                     {static_cast<std::uint32_t>(config.console_ports.first),
                      static_cast<std::uint32_t>(config.console_ports.last)}});
  }
  const auto& hosts = config.sql.hosts;
  const bool may_get_copy = IsOwnDatabase(config) && hosts.size() < kDatabaseCopies;
  if (may_get_copy || HasDatabase(config)) {
    ports.push_back({"tcp",
                     {store::kOwnDatabasePort, kTransferPort},
                     Exists(DatabaseClientsPath(config)) ? std::vector<Netblock>() : nodes});
  } else {
    for (const auto& [host, port] : hosts) {
      if (host != config.node_ip) continue;
      ports.push_back(one("tcp", port));
      ports.back().sources = nodes;
    }
  }
  return ports;
}

/// The command that opens `port` to `source`; to everybody if that is empty.
std::string CommandToOpen(Firewall firewall, const net::Rejection& by, const Port& port,
                          const std::string& source) {
  const auto from = [&](std::string_view word) {
    return source.empty() ? "" : fmt::format(" {} {}", word, source);
  };
  switch (firewall) {
    case Firewall::kFirewalld:
      return fmt::format(
          "firewall-cmd --permanent --add-rich-rule 'rule family=ipv4 source address={} port "
          "port={} protocol={} accept'",
          source, port.Numbers('-'), port.protocol);
    case Firewall::kUfw:
      if (source.empty()) return fmt::format("ufw allow {}/{}", port.Numbers(':'), port.protocol);
      return fmt::format("ufw allow from {} to any port {} proto {}", source, port.Numbers(':'),
                         port.protocol);
    case Firewall::kNftables:
      return fmt::format("nft insert rule {} {}{} {} dport {} accept", by.table, by.chain,
                         from("ip saddr"), port.protocol, port.Numbers('-'));
    case Firewall::kIptables:
    case Firewall::kLegacyIptables: break;
  }
  return fmt::format("iptables{} -I {}{} -p {} --dport {} -j ACCEPT",
                     firewall == Firewall::kIptables ? "" : "-legacy", by.chain, from("-s"),
                     port.protocol, port.Numbers(':'));
}

std::vector<std::string> HowToOpen(Firewall firewall, const net::Rejection& by,
                                   const std::vector<Port>& ports) {
  std::vector<std::string> commands;
  std::string added;  // firewalld opens all of these in one command.
  for (const Port& port : ports) {
    for (const Netblock& source : port.sources)
      commands.push_back(CommandToOpen(firewall, by, port, ToString(source)));
    if (!port.sources.empty()) continue;
    if (firewall != Firewall::kFirewalld) commands.push_back(CommandToOpen(firewall, by, port, ""));
    added += fmt::format(" --add-port={}/{}", port.Numbers('-'), port.protocol);
  }
  if (firewall != Firewall::kFirewalld) return commands;
  if (!added.empty()) commands.push_back("firewall-cmd --permanent" + added);
  commands.emplace_back("firewall-cmd --reload");
  return commands;
}

/// The network of this node's address.
Netblock Neighbours(IpAddress own) {
  auto netlink = net::Netlink::Open();
  const auto addresses = netlink ? netlink->Addresses() : std::unexpected(netlink.error());
  if (!addresses) return Netblock::Of(own);
  const auto found = std::ranges::find(*addresses, own, &net::LinkAddress::address);
  const int length = found == addresses->end() ? 32 : found->prefix_length;
  const auto others = static_cast<std::uint32_t>((std::uint64_t{1} << (32 - length)) - 1);
  return Netblock::Parse(fmt::format("{}/{}", ToString(IpAddress{own.value & ~others}), length))
      .value_or(Netblock::Of(own));
}

/// The addresses of the other nodes, as this host's disk has them. After a boot, the database may
/// be behind the very ports that are to be opened.
std::set<Netblock> OtherNodes(const Config& config, IpAddress own) {
  std::string list;
  for (const NodeRecord& node : store::RecallPicture(config.storage_path).nodes)
    list += "," + node.ip;
  if (IsOwnDatabase(config)) {
    for (const SqlUrl::Host& host : config.sql.hosts) list += "," + host.name;
  }
  std::set<Netblock> nodes = ParseDatabaseClients(list);
  nodes.erase(Netblock::Of(own));
  return nodes;
}

/// The rule that closes `port` to one of `callers`.
std::optional<net::Rejection> FindClosing(const Config& config, const Rules& rules,
                                          const Port& port, const std::set<Netblock>& callers) {
  const IpAddress own = IpAddress::Parse(config.node_ip).value_or(IpAddress());
  std::vector<std::string> links = {config.node_mesh_nic};
  if (port.range.first == static_cast<std::uint32_t>(config.mesh_port))
    links.push_back(net::WireGuard(ToMeshSettings(config, "")).link());
  for (const Netblock& caller : callers) {
    for (const std::string& link : links) {
      auto rejection = net::FindRejection(rules.text, {.in = link,
                                                       .from = net::Range::Of(caller),
                                                       .to = {own.value, own.value},
                                                       .protocol = port.protocol,
                                                       .ports = port.range});
      if (rejection) return rejection;
    }
  }
  return std::nullopt;
}

std::vector<Finding> CheckPorts(const Config& config, const std::vector<Rules>& all) {
  const IpAddress own = IpAddress::Parse(config.node_ip).value_or(IpAddress());
  std::set<Netblock> callers = OtherNodes(config, own);
  // Later nodes are likely to be in the same private network. In a public one, others are
  // strangers.
  const Netblock near = IsPrivate(own) ? Neighbours(own) : Netblock::Of(own);
  std::vector<Netblock> sources = {near};
  std::ranges::copy_if(callers, std::back_inserter(sources),
                       [&](const Netblock& node) { return !near.Overlaps(node); });
  if (callers.empty()) callers = {near};
  std::vector<Finding> findings;
  for (const Rules& rules : all) {
    std::map<net::Rejection, std::vector<Port>> closed;
    for (const Port& port : PortsOf(config, sources)) {
      if (const auto rejection = FindClosing(config, rules, port, callers))
        closed[*rejection].push_back(port);
    }
    for (const auto& [by, ports] : closed) {
      std::string names;
      for (const Port& port : ports) {
        names +=
            fmt::format("{}{}/{}", names.empty() ? "" : ", ", port.Numbers('-'), port.protocol);
      }
      const Firewall firewall = OwnerOf(by, rules);
      const auto commands = HowToOpen(firewall, by, ports);
      const bool lasts = firewall == Firewall::kFirewalld || firewall == Firewall::kUfw;
      findings.push_back(
          {"ports", Verdict::kNote,
           fmt::format("{}{} {} blocks {} from other nodes: {}",
                       rules.legacy ? "legacy iptables, " : "", by.table, by.chain, names, by.rule),
           fmt::format("{}{}", fmt::join(commands, "; "),
                       lasts ? "" : "  # to persist across reboots: systemctl enable sf-ports"),
           commands});
    }
  }
  if (findings.empty()) findings.push_back({"ports", Verdict::kOk, "open to other nodes", ""});
  return findings;
}

// ---- guests' way out -----------------------------------------------------------------------

std::string HowToLetOut(Firewall firewall) {
  const std::string links = fmt::format("{}+", net::kWayOut);
  switch (firewall) {
    case Firewall::kFirewalld:
      return fmt::format(
          "firewall-cmd --permanent --zone=trusted --add-interface={}; firewall-cmd --reload",
          links);
    case Firewall::kUfw:
      return "set DEFAULT_FORWARD_POLICY=\"ACCEPT\" in /etc/default/ufw; ufw reload";
    case Firewall::kIptables:
    case Firewall::kLegacyIptables:
      return fmt::format("{0} -I FORWARD -i {1} -j ACCEPT; {0} -I FORWARD -o {1} -j ACCEPT",
                         firewall == Firewall::kIptables ? "iptables" : "iptables-legacy", links);
    case Firewall::kNftables: break;
  }
  return fmt::format("allow traffic to and from {}* in the packet filter", net::kWayOut);
}

/// Whether guests could reach the outside if this node served the networks.
Finding CheckEgress(const Config& config, const std::vector<Rules>& all) {
  const std::string& nic = config.node_egress_nic;
  if (nic.empty() || !std::filesystem::exists("/sys/class/net/" + nic)) {
    return {"egress", Verdict::kNote, fmt::format("no interface '{}'", nic),
            "set NODE_EGRESS_NIC: without it guests have no outbound access while this is the "
            "network node"};
  }
  const net::Knock knock = net::GuestsKnock({.nic = nic, .floating = config.floating_network});
  for (const Rules& rules : all) {
    if (const auto by = net::FindRejection(rules.text, knock)) {
      const Firewall firewall = OwnerOf(*by, rules);
      const std::string advice = HowToLetOut(firewall);
      // Only that of firewalld concerns nothing but our links, and lasts.
      return {
          "egress", Verdict::kNote,
          fmt::format("{}{} {} blocks outbound guest traffic via {}: {}",
                      rules.legacy ? "legacy iptables, " : "", by->table, by->chain, nic, by->rule),
          advice,
          firewall == Firewall::kFirewalld ? std::vector{advice} : std::vector<std::string>()};
    }
  }
  return {"egress", Verdict::kOk, "via " + nic, ""};
}

}  // namespace

std::vector<Finding> CheckFirewall(const Config& config) {
  const auto rules = ReadRules();
  if (!rules) {
    return {{"ports", Verdict::kNote, "cannot read the packet filter: " + rules.error().message,
             "run this as root, with the packages nftables and iptables installed"}};
  }
  std::vector<Finding> findings;
  // Rules may depend on the interface and the network of the other nodes.
  if (!config.node_ip.empty()) findings = CheckPorts(config, *rules);
  findings.push_back(CheckEgress(config, *rules));
  return findings;
}

Result<void> OpenPorts(const Config& config) {
  for (const Finding& finding : CheckFirewall(config)) {
    for (const std::string& command : finding.commands) {
      // The commands have no text from users, and those of firewalld have quotes.
      const auto done = RunChild({"sh", "-c", command}, {});
      fmt::print("{}: {}\n", command, done ? "done" : done.error().message);
    }
  }
  return {};
}

Command OpenPortsCommand() {
  return {.name = "open-ports",
          .description = "Open this node's ports in the firewall; for the service sf-ports.",
          .listing = Command::Listing::kInternal,
          .needs = Needs::kOptions,
          .waits_for_host = true,
          .run = [](const Invocation& invocation) { return OpenPorts(invocation.config); }};
}

}  // namespace sf
