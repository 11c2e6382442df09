// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/address_watch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "net/arp_probe.h"
#include "net/netlink.h"

namespace sf::reconcile {
namespace {

using OtherHosts = std::map<IpAddress, std::set<net::Mac>>;

constexpr net::Mac kNoMac = {};
constexpr std::chrono::seconds kConflictPeriod{10};
constexpr std::chrono::minutes kQuietPeriod{10};
/// A conflict ends after so many probes without an answer, which outlast a takeover over there.
constexpr int kSilencesToEnd = 6;
/// Linux delays its proxy answers, and drops requests while 64 wait. Each address gets three.
constexpr std::size_t kAddressesAtOnce = 16;

std::set<IpAddress> OutsideAddresses(const std::vector<net::WantedNetwork>& networks) {
  std::set<IpAddress> all;
  for (const net::WantedNetwork& network : networks) {
    if (network.floating_gateway) all.insert(*network.floating_gateway);
    if (network.publish_address) all.insert(*network.publish_address);
    for (const net::FloatingAddress& pair : network.floating) all.insert(pair.outside);
    all.insert(network.routed.begin(), network.routed.end());
  }
  return all;
}

Result<OtherHosts> FindOtherHosts(const net::WantedEgress& egress, std::set<IpAddress> addresses) {
  if (addresses.empty() || egress.nic.empty() || !egress.has_neighbours) return OtherHosts();
  net::Netlink netlink = TRY(net::Netlink::Open());
  const net::Link nic = TRY(netlink.FindLink(egress.nic));
  const auto all_own = TRY(netlink.Addresses());
  const auto own = std::ranges::find(all_own, nic.index, &net::LinkAddress::link);
  if (nic.mac == kNoMac || own == all_own.end()) return OtherHosts();
  // A router with proxy ARP answers for all addresses, including this one, which no cluster uses.
  const IpAddress unused = egress.floating.network();
  addresses.insert(unused);
  OtherHosts found = TRY(net::ProbeByArp(nic, addresses, own->address));
  std::set<net::Mac> harmless = found[unused];
  harmless.insert(nic.mac);
  for (auto& [address, macs] : found)
    std::erase_if(macs, [&](const net::Mac& mac) { return harmless.contains(mac); });
  return found;
}

}  // namespace

void AddressWatch::Address::NoteProbe(const std::set<net::Mac>& others) {
  if (!others.empty()) {
    other = *others.begin();
    ++answers;
    silences = 0;
  } else if (answers == 0 || ++silences == kSilencesToEnd) {
    *this = {.due = Clock::now() + kQuietPeriod};
    return;
  }
  due = Clock::now() + kConflictPeriod;
}

void AddressWatch::Filter(std::uint64_t term, const std::string& held, net::WantedEgress& egress,
                          std::vector<net::WantedNetwork>& networks) {
  const std::lock_guard lock(mutex_);
  const bool takes_over = std::exchange(term_, term) != term;
  if (takes_over) {
    addresses_.clear();
    recorded_ = held;
  }
  egress_ = egress;
  const std::set<IpAddress> wanted = OutsideAddresses(networks);
  std::erase_if(addresses_, [&](const auto& one) { return !wanted.contains(one.first); });
  for (const IpAddress address : wanted) {
    const auto [entry, is_new] = addresses_.try_emplace(address);
    if (!is_new || recorded_.empty()) continue;
    const bool is_listed =
        fmt::format(",{},", recorded_).contains(fmt::format(",{},", ToString(address)));
    entry->second.is_held = is_listed || !takes_over || recorded_ == store::kAllAddresses;
    entry->second.answers = is_listed ? 1 : 0;
  }
  ScheduleProbe();
  RemoveHeld(egress, networks);
}

void AddressWatch::RemoveHeld(net::WantedEgress& egress,
                              std::vector<net::WantedNetwork>& networks) const {
  const auto is_held = [this](std::optional<IpAddress> address) {
    return address && addresses_.contains(*address) && addresses_.at(*address).is_held;
  };
  if (is_held(egress.publish_address)) egress.publish_address.reset();
  for (net::WantedNetwork& network : networks) {
    // All traffic of a network passes its gateway.
    const bool is_closed = is_held(network.floating_gateway);
    std::erase_if(network.floating,
                  [&](const auto& pair) { return is_closed || is_held(pair.outside); });
    std::erase_if(network.routed, [&](IpAddress address) { return is_closed || is_held(address); });
    if (is_closed || is_held(network.publish_address)) network.publish_address.reset();
    if (!is_closed) continue;
    network.floating_gateway.reset();
    network.awaits_gateway = true;
    network.published.clear();
    network.public_addresses.clear();
  }
}

Result<void> AddressWatch::Probe() {
  std::unique_lock lock(mutex_);
  std::multimap<Clock::time_point, IpAddress> by_time;
  for (const auto& [address, state] : addresses_) by_time.emplace(state.due, address);
  std::set<IpAddress> due;
  for (const auto& [time, address] : by_time) {
    if (time <= Clock::now() && due.size() < kAddressesAtOnce) due.insert(address);
  }
  const net::WantedEgress egress = egress_;
  lock.unlock();
  OtherHosts others = TRY(FindOtherHosts(egress, due));

  lock.lock();
  bool releases = false;
  for (auto& [address, state] : addresses_) {
    if (!due.contains(address)) continue;
    const bool was_held = state.is_held;
    state.NoteProbe(others[address]);
    releases |= was_held && !state.is_held;
  }
  const std::string held = ListHeld();
  const bool has_changed = held != recorded_;
  lock.unlock();
  if (releases) on_release_();
  if (has_changed) TRY(settings_.Set(store::kHeldAddresses, held));

  lock.lock();
  recorded_ = held;
  ScheduleProbe();
  return {};
}

std::string AddressWatch::ListHeld() const {
  constexpr std::size_t kMaxListed = 250;  // A setting has 4,000 characters.
  std::vector<std::string> held;
  for (const auto& [address, state] : addresses_) {
    if (!state.is_held) continue;
    if (state.answers == 0) return recorded_;  // It has not been probed yet.
    held.push_back(ToString(address));
  }
  return held.size() > kMaxListed ? store::kAllAddresses : fmt::to_string(fmt::join(held, ","));
}

void AddressWatch::ScheduleProbe() {
  Clock::time_point next = Clock::time_point::max();
  for (const auto& [address, state] : addresses_) next = std::min(next, state.due);
  next_probe_ = next;
}

std::string AddressWatch::conflicts() const {
  constexpr std::size_t kMaxNamed = 5;
  const std::lock_guard lock(mutex_);
  std::vector<std::string> named;
  for (const auto& [address, state] : addresses_) {
    // The first answer may come from the previous network node, which is about to stop.
    if (state.other == kNoMac || (state.answers < 2 && !state.is_held)) continue;
    named.push_back(fmt::format("{} at {:02x}{}", ToString(address), fmt::join(state.other, ":"),
                                state.is_held ? " (not used here)" : ""));
  }
  if (named.size() > kMaxNamed) {
    named[kMaxNamed] = fmt::format("and {} more", named.size() - kMaxNamed);
    named.resize(kMaxNamed + 1);
  }
  return fmt::to_string(fmt::join(named, ", "));
}

}  // namespace sf::reconcile
