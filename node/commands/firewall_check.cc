// SPDX-License-Identifier: Apache-2.0
#include "node/commands/firewall_check.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include <fmt/ranges.h>
#include "net/egress.h"
#include "net/netlink.h"
#include "net/nftables.h"
#include "net/packet_filter.h"
#include "net/wireguard.h"
#include "node/base/file_descriptor.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/own_database.h"
#include "node/daemon/settings.h"
#include "node/process/child_process.h"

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
  if (rules.text.find(" ufw-user-input") != std::string::npos) return Firewall::kUfw;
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
    return Fail(Code::kInternal, "no memory for the rules of legacy iptables");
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

  std::string Numbers(char between) const {
    if (range.first == range.last) return std::to_string(range.first);
    return fmt::format("{}{}{}", range.first, between, range.last);
  }
};

/// The ports for other nodes, including that of a database on this host, and those of screens and
/// consoles if they are public.
std::vector<Port> PortsOf(const Config& config) {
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
    ports.push_back({"tcp", {store::kOwnDatabasePort, kTransferPort}});
  } else {
    for (const auto& [host, port] : hosts) {
      if (host == config.node_ip) ports.push_back(one("tcp", port));
    }
  }
  return ports;
}

std::vector<std::string> HowToOpen(Firewall firewall, const net::Rejection& by,
                                   const std::vector<Port>& ports) {
  if (firewall == Firewall::kFirewalld) {
    std::string command = "firewall-cmd --permanent";
    for (const Port& port : ports) {
      command += fmt::format(" --add-port={}/{}", port.Numbers('-'), port.protocol);
    }
    return {command, "firewall-cmd --reload"};
  }
  std::vector<std::string> commands;
  for (const Port& port : ports) {
    if (firewall == Firewall::kUfw) {
      commands.push_back(fmt::format("ufw allow {}/{}", port.Numbers(':'), port.protocol));
    } else if (firewall == Firewall::kNftables) {
      commands.push_back(fmt::format("nft insert rule {} {} {} dport {} accept", by.table, by.chain,
                                     port.protocol, port.Numbers('-')));
    } else {
      commands.push_back(fmt::format("iptables{} -I {} -p {} --dport {} -j ACCEPT",
                                     firewall == Firewall::kIptables ? "" : "-legacy", by.chain,
                                     port.protocol, port.Numbers(':')));
    }
  }
  return commands;
}

/// The network of this node's address, where other nodes usually are.
net::Range Neighbours(IpAddress own) {
  auto netlink = net::Netlink::Open();
  const auto addresses = netlink ? netlink->Addresses() : tl::unexpected(netlink.error());
  if (!addresses) return {own.value, own.value};
  const auto found = std::ranges::find(*addresses, own, &net::LinkAddress::address);
  const int length = found == addresses->end() ? 32 : found->prefix_length;
  const auto others = static_cast<std::uint32_t>((std::uint64_t{1} << (32 - length)) - 1);
  return {own.value & ~others, own.value | others};
}

std::vector<Finding> CheckPorts(const Config& config, const std::vector<Rules>& all) {
  const IpAddress own = IpAddress::Parse(config.node_ip).value_or(IpAddress());
  std::vector<Finding> findings;
  for (const Rules& rules : all) {
    std::map<net::Rejection, std::vector<Port>> closed;
    for (const Port& port : PortsOf(config)) {
      net::Knock knock{.in = config.node_mesh_nic,
                       .from = Neighbours(own),
                       .to = {own.value, own.value},
                       .protocol = port.protocol,
                       .ports = port.range};
      auto rejection = net::FindRejection(rules.text, knock);
      knock.in = net::WireGuard(ToMeshSettings(config, "")).link();
      if (!rejection && port.range.first == static_cast<std::uint32_t>(config.mesh_port))
        rejection = net::FindRejection(rules.text, knock);
      if (rejection) closed[*rejection].push_back(port);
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
           fmt::format("{}{} {} closes {} to other nodes: {}",
                       rules.legacy ? "legacy iptables, " : "", by.table, by.chain, names, by.rule),
           fmt::format("{}{}", fmt::join(commands, "; "),
                       lasts ? "" : "  # for later boots: systemctl enable sf-ports"),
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
  return fmt::format("let the filter accept what comes or goes by {}*", net::kWayOut);
}

/// Whether guests could reach the outside if this node served the networks.
Finding CheckEgress(const Config& config, const std::vector<Rules>& all) {
  const std::string& nic = config.node_egress_nic;
  if (nic.empty() || !std::filesystem::exists("/sys/class/net/" + nic)) {
    return {"egress", Verdict::kNote, fmt::format("no interface '{}'", nic),
            "set NODE_EGRESS_NIC: without it no guest gets out while this node serves networks"};
  }
  const net::Knock knock = net::GuestsKnock({.nic = nic, .floating = config.floating_network});
  for (const Rules& rules : all) {
    if (const auto by = net::FindRejection(rules.text, knock)) {
      return {
          "egress", Verdict::kNote,
          fmt::format("{}{} {} keeps guests from leaving by {}: {}",
                      rules.legacy ? "legacy iptables, " : "", by->table, by->chain, nic, by->rule),
          HowToLetOut(OwnerOf(*by, rules))};
    }
  }
  return {"egress", Verdict::kOk, "by " + nic, ""};
}

}  // namespace

std::vector<Finding> CheckFirewall(const Config& config) {
  const auto rules = ReadRules();
  if (!rules) {
    return {{"ports", Verdict::kNote, "the packet filter cannot be read: " + rules.error().message,
             "run this as root, with the packages nftables and iptables installed"}};
  }
  std::vector<Finding> findings;
  // Rules may depend on the interface and the network of the other nodes.
  if (!config.node_ip.empty()) findings = CheckPorts(config, *rules);
  findings.push_back(CheckEgress(config, *rules));
  return findings;
}

Result<void> OpenPorts(const Config& config) {
  if (config.node_ip.empty()) return Fail(Code::kNotReady, "this host has no address yet");
  for (const Finding& finding : CheckFirewall(config)) {
    for (const std::string& command : finding.commands) {
      std::istringstream text(command);
      const std::vector<std::string> words(std::istream_iterator<std::string>(text), {});
      const auto done = RunChild(words, {});
      fmt::print("{}: {}\n", command, done ? "done" : done.error().message);
    }
  }
  return {};
}

}  // namespace sf
