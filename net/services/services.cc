// SPDX-License-Identifier: Apache-2.0
#include "net/services/services.h"

#include <unistd.h>

#include <algorithm>
#include <vector>

#include "net/services/network_namespace.h"
#include "node/base/log.h"

namespace sf::net {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kPeriod{200};  // how soon a change in the folder is seen
constexpr milliseconds kBudget{300};  // for one step; the heartbeat is checked between steps
constexpr milliseconds kTellingPeriod{1000};
constexpr milliseconds kLookPeriod{5000};

}  // namespace

Result<Services> Services::Open(std::filesystem::path folder, std::string dnsmasq) {
  GuestDoor door = TRY(GuestDoor::Open(folder));
  return Services(std::move(folder), std::move(dnsmasq), TRY(Netlink::Open()),
                  TRY(TermSocket::Open()), TRY(OpenOwnNamespace()), std::move(door));
}

milliseconds Services::Step(BootTime now) {
  HearHeartbeat(now);
  HearTerm();
  if (now >= deadline_) {
    if (!served_.empty()) {
      log::Warn("all networks went down: {} networks={}",
                deadline_ == BootTime{} ? "this node does not serve any more"
                                        : "the daemon has not spoken in time",
                served_.size());
    }
    StopAll();
    Report(now);
    return kPeriod;
  }
  Reload();
  if (wanted_.services.cluster_id.empty()) return kPeriod;  // The daemon has not written it yet.
  StopDisconnected(now);
  const bool done = StartMissing(now);
  Keep(now);
  KeepEgress(now);
  TellTerm(now);
  Report(now);
  if (!done) return milliseconds(0);
  return std::min(kPeriod, std::chrono::ceil<milliseconds>(deadline_ - now));
}

void Services::HearHeartbeat(BootTime now) {
  const auto heartbeat = folder_.ReadHeartbeat(now);
  if (!heartbeat || heartbeat->term < term_) return;
  term_ = heartbeat->term;
  deadline_ = heartbeat->deadline;
}

// After a higher term, heartbeats with a lower one are ignored. All networks stay down until this
// node has the role again.
void Services::HearTerm() {
  if (stamp_.empty()) return;  // Nothing is served yet, and the key is unknown.
  const std::uint64_t heard = terms_.Heard(wanted_.services.term_key);
  if (heard <= term_) return;
  log::Warn("another node serves: all networks go down term={} own={}", heard, term_);
  term_ = heard;
  deadline_ = {};
  StopAll();
}

// Visits one network after another. One mesh is enough for the term: former holders are in all.
void Services::TellTerm(BootTime now) {
  if (served_.empty() || now < next_telling_) return;
  next_telling_ = now + kTellingPeriod;
  auto next = served_.upper_bound(told_);
  if (next == served_.end()) next = served_.begin();
  told_ = next->first;
  const auto is_mesh = [](const auto& each) { return each.second.is_mesh(); };
  const auto mesh = is_mesh(*next) ? next : std::ranges::find_if(served_, is_mesh);
  if (mesh != served_.end()) terms_.Tell(mesh->second.bridge(), term_, wanted_.services.term_key);
  next->second.RepeatCheck(now);
  log::IfFailed("reading counters", next->second.ReadCounters(Host()));
}

void Services::Reload() {
  const std::string stamp = folder_.Stamp();
  if (stamp == stamp_) return;
  auto read = folder_.Read(wanted_.networks);
  if (!read) return log::Warn("the wanted networks could not be read: {}", read.error().message);
  stamp_ = stamp;
  if (read->services.term < term_) {
    return log::Warn("a lower term was ignored term={} seen={}", read->services.term, term_);
  }
  term_ = read->services.term;
  // A network with an invalid file is served as before.
  for (const auto& [uuid, error] : read->errors) {
    log::Warn("a network could not be read: {}", error.message);
    if (const auto old = wanted_.networks.find(uuid); old != wanted_.networks.end()) {
      read->networks.insert(*old);
    }
  }
  wanted_ = *std::move(read);
  errors_.clear();
  retry_ = {};
  Stop([&](const ServedNetwork& served) {
    const auto wanted = wanted_.networks.find(served.wanted().uuid);
    return wanted == wanted_.networks.end() || !served.CanChange(wanted->second.wanted);
  });
  for (auto& [uuid, served] : served_) served.Update(wanted_.networks.at(uuid));
}

void Services::StopAll() {
  if (served_.empty()) return;
  Stop([](const ServedNetwork&) { return true; });
  const auto cleared = egress_.Clear(wanted_.services.cluster_id, wanted_.services.egress);
  if (!cleared) log::Warn("{}", cleared.error().message);
}

void Services::AnswerDoor() {
  auto request = door_.Next();
  if (!request) return;
  const auto served = served_.find(request->network);
  if (served == served_.end()) {
    (void)request->daemon->End("its network's services are currently unavailable");
    return;
  }
  // A new descriptor has the lowest free number. So streams leave a quarter to the networks.
  if (!request->probe && request->daemon->descriptor() > ::sysconf(_SC_OPEN_MAX) / 4 * 3) {
    (void)request->daemon->End("the network node has too many open streams");
    return;
  }
  served->second.Connect(Host(), *std::move(request));
}

std::vector<int> Services::Logs() const {
  std::vector<int> logs;
  for (const auto& [uuid, served] : served_) {
    if (served.log() >= 0) logs.push_back(served.log());
  }
  return logs;
}

void Services::ReadLogs(BootTime now) {
  for (auto& [uuid, served] : served_) served.ReadLog(now);
}

// Stops dnsmasq first. Removing leg after leg would take 20 ms each, but the kernel removes all
// unused namespaces together, with their links.
void Services::Stop(const std::function<bool(const ServedNetwork&)>& which) {
  for (auto& [uuid, served] : served_) {
    if (which(served)) served.KillDnsmasq();
  }
  std::erase_if(served_, [&](const auto& each) { return which(each.second); });
}

ServedNetwork::Host Services::Host() {
  return {.cluster_id = wanted_.services.cluster_id,
          .dnsmasq = dnsmasq_,
          .folder = folder_,
          .netlink = *netlink_,
          .name_space = name_space_};
}

Result<std::map<std::string, Link>> Services::LinksByName() {
  std::map<std::string, Link> links;
  for (const Link& link : TRY(netlink_->Links())) links[link.name] = link;
  return links;
}

// StartMissing() connects them again.
void Services::StopDisconnected(BootTime now) {
  if (served_.empty() || now < next_look_) return;
  next_look_ = now + kLookPeriod;
  const auto links = LinksByName();
  if (!links) return log::Warn("{}", links.error().message);
  const auto is_cut = [&](const ServedNetwork& served) { return !served.IsConnected(*links); };
  for (const auto& [uuid, served] : served_) {
    if (is_cut(served) && served.is_mesh())
      log::Warn("somebody deleted a link of a network network={}", uuid);
  }
  Stop(is_cut);
}

/// False if there is more to do than fits in one step.
bool Services::StartMissing(BootTime now) {
  if (served_.size() == wanted_.networks.size() || now < retry_) return true;
  const auto links = LinksByName();
  if (!links) {
    log::Warn("{}", links.error().message);
    return true;
  }
  retry_ = now + kPeriod;
  for (const auto& [uuid, network] : wanted_.networks) {
    if (served_.contains(uuid)) continue;
    if (BootTimeNow() - now > kBudget) {
      retry_ = {};
      return false;
    }
    auto started = ServedNetwork::Start(Host(), *links, network, now);
    if (started) {
      errors_.erase(uuid);
      // Start dnsmasq now, while the next network is being created.
      auto& served = served_.emplace(uuid, *std::move(started)).first->second;
      if (served.is_mesh()) terms_.Tell(served.bridge(), term_, wanted_.services.term_key);
      if (const auto kept = served.Keep(Host(), now); !kept) errors_[uuid] = kept.error();
    } else if (errors_.insert_or_assign(uuid, started.error()).second) {
      log::Warn("a network is not served network={}: {}", uuid, started.error().message);
    }
  }
  return true;
}

void Services::Keep(BootTime now) {
  for (auto& [uuid, served] : served_) {
    errors_.erase(uuid);
    if (const auto kept = served.Keep(Host(), now); !kept) errors_[uuid] = kept.error();
  }
}

// An address is announced only when it leads somewhere.
void Services::KeepEgress(BootTime now) {
  EgressWish wish{.cluster_id = wanted_.services.cluster_id,
                  .egress = wanted_.services.egress,
                  .rules = wanted_.egress_rules,
                  .addresses = {}};
  for (const auto& [uuid, served] : served_) {
    wish.addresses.merge(served.outside());
    const auto gateway = served.wanted().floating_gateway.value_or(IpAddress());
    for (const PublishedPort& port : served.wanted().published)
      wish.published.Add(port.port, gateway);
  }
  const auto kept = egress_.Keep(wish, now);
  std::string error = kept ? "" : kept.error().message;
  if (error != egress_error_ && !kept) log::Warn("guests have no way out: {}", error);
  egress_error_ = std::move(error);
  for (auto& [uuid, served] : served_) {
    if (!egress_.has_rules()) {
      if (!kept && served.wanted().floating_gateway) errors_[uuid] = kept.error();
      continue;
    }
    if (const auto begun = served.BeginForwarding(Host()); !begun) errors_[uuid] = begun.error();
    if (served.TakeNotice(now)) terms_.TellNewGateway(served.bridge());
  }
}

void Services::Died(pid_t pid, BootTime now) {
  for (auto& [uuid, served] : served_) {
    if (!served.Died(pid, now)) continue;
    log::Info("dnsmasq ended network={}", uuid);
  }
}

void Services::Report(BootTime now) {
  ServicesStatus status{.term = term_, .serving = now < deadline_};
  for (const auto& [uuid, served] : served_) status.networks[uuid] = served.status();
  for (const auto& [uuid, error] : errors_) status.errors[uuid] = error.message;
  for (const auto& [uuid, error] : wanted_.errors) status.errors[uuid] = error.message;
  if (has_reported_ && status == reported_) return;
  const auto written = folder_.WriteStatus(status);
  if (!written) return log::Warn("{}", written.error().message);
  reported_ = std::move(status);
  has_reported_ = true;
}

}  // namespace sf::net
