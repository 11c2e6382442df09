// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "net/services_spec.h"
#include "node/store/nodes/cluster_store.h"

namespace sf::reconcile {

/// Finds other hosts that answer ARP for the cluster's floating addresses. The network node probes
/// each address when it begins to serve it, and then seldom, unless there is a conflict.
///
/// Usually, a conflict is only reported. But after a recovery, the original cluster may still run.
/// So each address is then held back until nobody answers for it. An address that is in use is
/// never given up.
///
/// Thread: any, unless noted.
class AddressWatch {
 public:
  /// `on_release` is called when an address is no longer held back.
  AddressWatch(store::ClusterStore& settings, std::function<void()> on_release)
      : settings_(settings), on_release_(std::move(on_release)) {}

  /// Notes the addresses of `networks`, and removes those that are held back. `held` is the value
  /// of store::kHeldAddresses.
  void Filter(std::uint64_t term, const std::string& held, net::WantedEgress& egress,
              std::vector<net::WantedNetwork>& networks);

  bool HasWork() const { return Clock::now() >= next_probe_.load(); }
  /// Probes some of the addresses that are due. Thread: worker (blocks for about a second).
  Result<void> Probe();

  /// Names the addresses and the other hosts. It is empty if there are none.
  std::string conflicts() const;

 private:
  using Clock = std::chrono::steady_clock;

  struct Address {
    bool is_held = false;
    Clock::time_point due = {};  ///< of the next probe; zero before the first
    int answers = 0;             ///< in the present conflict
    int silences = 0;            ///< since the last answer
    net::Mac other = {};

    void NoteProbe(const std::set<net::Mac>& others);
  };

  // These need mutex_.
  void RemoveHeld(net::WantedEgress& egress, std::vector<net::WantedNetwork>& networks) const;
  std::string ListHeld() const;
  void ScheduleProbe();

  store::ClusterStore& settings_;
  const std::function<void()> on_release_;
  std::atomic<Clock::time_point> next_probe_ = Clock::time_point::max();
  mutable std::mutex mutex_;  // guards all below
  std::uint64_t term_ = 0;
  std::string recorded_;  ///< the value of the setting
  net::WantedEgress egress_;
  std::map<IpAddress, Address> addresses_;
};

}  // namespace sf::reconcile
