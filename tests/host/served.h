// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>
#include <vector>

#include "heart.h"
#include "services_bed.h"
#include "tests/catch.h"
#include "tests/paths.h"

namespace services_bed {

using sf::net::BootTime;
using sf::net::BootTimeNow;
using sf::net::kOrphanLimit;
using sf::net::ServicesFolder;
using sf::net::ServicesStatus;
using sf::net::TermKey;
using sf::net::WantedNetwork;

/// A daemon and its sf-services. The daemon sends heartbeats until it falls silent.
class Served {
 public:
  explicit Served(const std::vector<WantedNetwork>& networks) {
    for (const WantedNetwork& network : networks) MakeBridge(network);
    Want(networks);
    StartBeating();
    process_ = std::make_unique<Process>(
        std::vector<std::string>{sf::test::ServicesProgram(), home_.path().string()});
  }

  void Want(const std::vector<WantedNetwork>& networks) {
    REQUIRE(folder.Write({.cluster_id = kCluster, .term = term, .term_key = key}, networks,
                         sf::Templates::Load({}).value()));
  }
  void Replace(const std::string& name, const std::string& text) {
    std::ofstream(home_.path() / "new") << text;
    std::filesystem::rename(home_.path() / "new", home_.path() / name);
  }
  void StartBeating() { heart_.Start(term); }
  /// Sends a last heartbeat, which is valid for this time.
  void FallSilent(BootTime valid_for = kOrphanLimit) { heart_.Stop(term, valid_for); }
  ServicesStatus Status() const { return folder.ReadStatus().value_or(ServicesStatus{}); }
  /// Waits until it serves `count` networks, each with a dnsmasq.
  bool Serves(std::size_t count) {
    return Eventually([&] {
      const auto status = Status();
      const auto runs = [](const auto& each) { return each.second.dnsmasq != 0; };
      return status.networks.size() == count && std::ranges::all_of(status.networks, runs);
    });
  }
  int Dnsmasq(const WantedNetwork& network) const {
    return Status().networks[network.uuid].dnsmasq;
  }
  /// Waits until another dnsmasq than `old` serves the network.
  bool IsRenewed(const WantedNetwork& network, int old) {
    return Eventually([&] {
      const int now = Dnsmasq(network);
      return now != 0 && now != old;
    });
  }
  void End() { process_.reset(); }
  pid_t pid() const { return process_->pid(); }

 private:
  const Folder home_;

 public:
  ServicesFolder folder{home_.path(), home_.path()};
  std::uint64_t term = 1;
  const TermKey key = sf::net::MakeTermKey("the cluster's secret");

 private:
  Heart heart_{home_.path()};
  std::unique_ptr<Process> process_;
};

}  // namespace services_bed
