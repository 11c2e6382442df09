// SPDX-License-Identifier: Apache-2.0
#include "node/options/late_network.h"

#include <chrono>
#include <filesystem>
#include <string>
#include <thread>
#include <utility>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/test_point.h"
#include "node/base/text.h"
#include "node/options/host_facts.h"

namespace sf {
namespace {

constexpr std::chrono::seconds kAddressPeriod{1};
constexpr std::chrono::seconds kLastAddressPatience{120};

std::filesystem::path LastAddressPath(const Config& config) {
  return config.storage_path / "node_ip";
}

/// Empty if there is none.
std::string LastAddress(const Config& config) {
  return std::string(Trimmed(ReadWhole(LastAddressPath(config)).value_or("")));
}

/// Why the daemon cannot begin yet; empty if it can.
std::string WhatIsMissing(const Config& config, bool awaits_last) {
  const auto missing = config.missing.find("NODE_IP");
  if (missing != config.missing.end()) return missing->second;
  if (!IsOwnAddress(config.node_ip))
    return fmt::format("no interface of this host has NODE_IP {}", config.node_ip);
  if (!awaits_last || !config.detected.contains("NODE_IP")) return "";
  const std::string last = LastAddress(config);
  if (last.empty() || IsOwnAddress(last)) return "";
  return fmt::format("this node last had {}; unless that returns within two minutes, it takes {}",
                     last, config.node_ip);
}

}  // namespace

Result<Invocation> AwaitAddress(Invocation first, const std::function<Result<Invocation>()>& read) {
  const auto deadline = std::chrono::steady_clock::now() + kLastAddressPatience / TestSpeedup();
  Result<Invocation> invocation = std::move(first);
  std::string said;
  for (;;) {
    if (!invocation) return invocation;
    const std::string missing =
        WhatIsMissing(invocation->config, std::chrono::steady_clock::now() < deadline);
    if (missing.empty() && said.empty()) return invocation;
    log::SetUp(invocation->config.log_level, invocation->config.log_format);
    if (missing.empty()) {
      log::Info("this host has the address {} now", invocation->config.node_ip);
    } else if (missing != said) {
      log::Warn("waiting for an address: {}", missing);
    }
    // Also waits after the address has appeared, because routes and name servers follow a moment
    // later.
    said = missing;
    std::this_thread::sleep_for(kAddressPeriod);
    invocation = read();
  }
}

Result<void> RememberAddress(const Config& config) {
  if (LastAddress(config) == config.node_ip) return {};
  return WriteWhole(LastAddressPath(config), config.node_ip + "\n", Readable::kByAll,
                    Durability::kLasting);
}

net::Uplink DetectUplink(const Config& config, net::Uplink last) {
  const auto detect = [&](const char* option, auto find, auto& value) {
    if (!config.detected.contains(option)) return;
    if (auto found = find(); !found.empty()) value = std::move(found);
  };
  // The floating addresses must stay on their LAN when a VPN takes the default route.
  if (!NicHasAddress(last.nic)) detect("NODE_EGRESS_NIC", DefaultRouteNic, last.nic);
  detect("DNS_SERVER", HostDnsServers, last.dns_servers);
  return last;
}

}  // namespace sf
