// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/networks/network_services.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include <fmt/ranges.h>
#include "net/egress.h"
#include "net/host_ipv6.h"
#include "net/public_ports.h"
#include "net/services_image.h"
#include "net/wireguard.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/types/action.h"
#include "node/types/codec.h"
#include "node/types/event.h"

namespace sf::reconcile {
namespace {

using namespace std::chrono_literals;

constexpr int kServicesTicks = 10;
// Less than kOrphanLimit, by the time that it takes to stop two hundred networks.
constexpr std::chrono::seconds kHeartbeatReach = 3s;
constexpr net::BootTime kAtOnce{0};
constexpr std::size_t kClusterIdLetters = 8;

std::set<IpAddress> ReportedIpv4Addresses(const std::vector<NodeRecord>& nodes) {
  std::set<IpAddress> addresses;
  for (const NodeRecord& node : nodes) {
    for (const std::string& text : node.addresses4) {
      if (const auto address = IpAddress::Parse(text)) addresses.insert(*address);
    }
  }
  return addresses;
}

/// The IPv4 addresses of `host`, a name or an address; none if they cannot be found.
std::set<IpAddress> Resolve(const std::string& host) {
  addrinfo hints = {};
  hints.ai_family = AF_INET;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &first) != 0) return {};
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(first, &::freeaddrinfo);
  std::set<IpAddress> addresses;
  for (const addrinfo* each = first; each != nullptr; each = each->ai_next) {
    const auto& address = *reinterpret_cast<const sockaddr_in*>(each->ai_addr);
    addresses.insert({ntohl(address.sin_addr.s_addr)});
  }
  return addresses;
}

/// Completes the networks that have IPv6. If this host cannot carry it, they keep their IPv4.
void AdmitIpv6(const std::vector<NodeRecord>& nodes, WantedNetworks& wanted, net::Shield& shield) {
  const std::set<Ipv6Address> addresses = PublicIpv6AddressesOf(nodes);
  for (net::WantedNetwork& network : wanted.networks) {
    if (!network.netblock6) continue;
    if (!net::KernelHasIpv6() || network.mtu - network.tunnel_overhead < net::kLeastIpv6Mtu) {
      wanted.faults.insert(fmt::format(
          "network {} has no IPv6: that needs a kernel with IPv6, and an MTU of {} for guests",
          network.uuid, net::kLeastIpv6Mtu));
      network.netblock6.reset();
      continue;
    }
    network.public_addresses6.assign(addresses.begin(), addresses.end());
    if (network.floating_gateway) shield.ipv6 = true;
  }
}

/// The row counts, because another node may have widened the netblock.
Netblock FloatingNetblock(const ServicesSettings& settings, const store::Picture& rows) {
  const auto row = rows.networks.find(kFloatingNetwork);
  return row == rows.networks.end() ? settings.floating_network : row->second->netblock;
}

/// Passes if there is no network, too.
Result<void> CheckAnyNetworkWorks(const net::ServicesStatus& status) {
  if (!status.serving) return Fail(Code::kUnavailable, "sf-services is not serving any networks");
  const auto works = [&](const auto& network) { return !status.errors.contains(network.first); };
  if (status.errors.empty() || std::ranges::any_of(status.networks, works)) return {};
  return Fail(Code::kUnavailable, "{}", status.errors.begin()->second);
}

}  // namespace

NetworkServices::NetworkServices(Options options)
    : loop_(options.loop),
      workers_(options.workers),
      rows_(options.rows),
      cluster_(std::move(options.cluster)),
      templates_(options.templates),
      events_(options.events),
      uplink_(options.uplink),
      addresses_(options.addresses),
      settings_(std::move(options.settings)),
      on_capable_(std::move(options.on_capable)),
      mesh_(settings_.mesh),
      docker_(settings_.docker_socket, settings_.mesh.cluster_id),
      folder_(settings_.folder),
      heartbeat_(settings_.folder),
      job_(options.loop, options.workers, "services", kServicesTicks, [this] { return Pass(); }),
      container_job_(options.loop, options.workers, "services container", kServicesTicks, [this] {
        return [this, kept = KeepContainer()] { OnPassed(container_job_, container_error_, kept); };
      }) {
  log::IfFailed("preparing the network services", MakeFolder(settings_.folder, Readable::kByAll));
  term_key_.Write(settings_.term_key);
  options.metrics.Gauge("shakenfist_network_services_networks", "Networks that this node serves.",
                        networks_served_);
  options.metrics.Gauge("shakenfist_network_services_failed_networks",
                        "Networks that this node is to serve and cannot.", networks_failed_);
  options.metrics.Gauge("shakenfist_dhcp_hosts",
                        "Guests for whom this node has an address by DHCP.", dhcp_hosts_);
  options.metrics.Gauge("shakenfist_published_ports",
                        "Ports of instances that this node makes reachable.", ports_published_);
  options.metrics.Counter("shakenfist_dnsmasq_restarts_total",
                          "Times that a dnsmasq of this node had to be started again.",
                          dnsmasq_restarts_);
  options.metrics.Counter("shakenfist_guest_flows_refused_total",
                          "Packets that would have begun more than GUEST_FLOWS flows of a guest.",
                          over_cap_);
}

void NetworkServices::Wake() {
  compares_all_ = true;
  job_.Wake();
  if (!has_image_) container_job_.Wake();
}

void NetworkServices::Tick(const Duty& duty) {
  const auto before = duty_.Read();
  const bool changed = duty.serving != before->serving || duty.unsure != before->unsure;
  duty_.Write(duty);
  if (duty.serving && changed) Prolong();
  if (!duty.serving && !duty.unsure && changed) (void)SendHeartbeat(kAtOnce);
  if (job_.stopped()) return;
  // The job's own period would never end in a busy cluster.
  if (++ticks_ % kServicesTicks == 0 || changed) {
    compares_all_ = true;
    job_.Begin();
  } else {
    job_.Tick();
  }
  if (changed) container_job_.Begin();
}

void NetworkServices::Prolong() {
  if (job_.stopped()) return;
  const Duty duty = *duty_.Read();
  const bool ran = heartbeat_.runs();
  if (!duty.serving) {
    networks_failed_ = 0;
    failed_heartbeats_ = 0;
    if (ran && !duty.unsure) (void)SendHeartbeat(kAtOnce);
    return;
  }
  Judge(SendHeartbeat(net::BootTimeNow() + kHeartbeatReach));
  if (ran && !heartbeat_.runs()) {
    log::Warn("the container of the network services has ended, and is started again");
    container_job_.Begin();
  }
  if (restricts_) (void)workers_.Submit("refused names", [this] { WatchRefusedNames(); });
}

// The container obeys this even if Docker, which could remove it, does not answer.
Result<void> NetworkServices::SendHeartbeat(net::BootTime deadline, bool restarts) {
  return heartbeat_.Send({duty_.Read()->term, deadline, restarts});
}

void NetworkServices::Judge(const Result<void>& responds) {
  constexpr int kLongerThanAStart = 15 * ServicesHeartbeat::kPerSecond;
  const Result<void>& works = responds ? any_network_works_ : responds;
  failed_heartbeats_ = works ? 0 : failed_heartbeats_ + 1;
  if (failed_heartbeats_ == kLongerThanAStart)
    log::Warn("all network services fail error={}", works.error().message);
  networks_failed_ =
      failed_heartbeats_ < kLongerThanAStart ? network_errors_ : networks_wanted_.load();
}

// A short job should hear of its refused names before its network is gone.
void NetworkServices::WatchRefusedNames() {
  const auto status = folder_.ReadStatus().value_or(net::ServicesStatus());
  std::size_t refused = 0;
  for (const auto& [uuid, network] : status.networks)
    refused += network.refused.size() + network.full.size();
  if (std::exchange(refused_, refused) < refused) Wake();
}

PeriodicJob::Finish NetworkServices::Pass() {
  const Duty duty = *duty_.Read();
  if (compares_all_.exchange(false)) served_rows_.reset();
  const bool is_partial = served_rows_ != nullptr;
  const auto written = duty.serving ? Serve(duty.term) : Result<void>();
  if (is_partial) return [this, written] { OnPassed(job_, error_, written); };
  const net::ServicesStatus status = NoteStatus(duty.serving);
  const auto works = duty.serving ? CheckAnyNetworkWorks(status) : Result<void>();
  return [this, written, works, errors = status.errors.size()] {
    any_network_works_ = works;
    network_errors_ = errors;
    if (!works) {
      compares_all_ = true;
      job_.BeginIn(1);
    }
    OnPassed(job_, error_, written);
  };
}

Result<void> NetworkServices::KeepContainer() {
  const Result<void> prepared = Prepare();
  loop_.Post([this, capable = prepared.has_value()] { on_capable_(capable); });
  if (!prepared) return std::unexpected(prepared.error());
  const Duty duty = *duty_.Read();
  if (!duty.serving && duty.unsure) return {};
  TRY(duty.serving ? RunContainer() : StopServing());
  // Until now, the container of an earlier release may have used its image.
  if (std::exchange(may_have_old_images_, false))
    log::IfFailed("removing old images of sf-services",
                  docker_.RemoveUnusedImages(settings_.image));
  return {};
}

void NetworkServices::OnPassed(PeriodicJob& job, LastError& last, const Result<void>& passed) {
  job.NoteResult(passed);
  const std::string error = passed ? "" : passed.error().message;
  if (last.Changes(error)) log::Warn("this node cannot serve networks error={}", error);
  // Networks without services should not wait for a whole period.
  if (!passed && duty_.Read()->serving) job.BeginIn(1);
}

void NetworkServices::Stop(std::function<void()> done) {
  job_.Stop();
  container_job_.Stop();
  if (!duty_.Read()->serving) return done();
  (void)SendHeartbeat(kAtOnce);
  const bool taken = workers_.Submit(container_job_.key(), [this, done] {
    if (const auto stopped = StopServing(); !stopped) {
      log::Warn("network services still run error={}", stopped.error().message);
    }
    loop_.Post(done);
  });
  if (!taken) done();
}

void NetworkServices::Detach(net::BootTime deadline, const std::function<void()>& done) {
  job_.Stop();
  container_job_.Stop();
  if (const Duty duty = *duty_.Read(); duty.serving || duty.unsure) {
    log::IfFailed("telling the services of the restart",
                  SendHeartbeat(deadline, /*restarts=*/true));
  }
  done();
}

// Creating the image takes half a second and some megabytes, so it is done once, and again only
// after Docker has failed. While Docker does not answer, it is not even tried.
Result<void> NetworkServices::Prepare() {
  const auto answers = docker_.List();
  has_image_ = has_image_ && answers;
  if (!answers) return std::unexpected(answers.error());
  if (has_image_) return {};
  if (settings_.program.empty()) return Fail(Code::kInternal, "sf-services is not installed");
  const std::string image = TRY(net::ServicesImage(settings_.program, settings_.dnsmasq));
  TRY(docker_.EnsureImage(settings_.image, image, net::ServicesEntrypoint()));
  has_image_ = true;
  return {};
}

Result<void> NetworkServices::Serve(std::uint64_t term) {
  const auto rows = RowsToServe();
  auto written = rows ? WriteRows(*rows, term) : std::unexpected(rows.error());
  served_rows_ = written ? *rows : nullptr;
  if (!written && written.error().code == Code::kUnavailable) return {};
  return written;
}

Result<void> NetworkServices::WriteRows(const store::CurrentPicture::Rows& rows,
                                        std::uint64_t term) {
  const Changed changed = served_rows_ ? ChangedNetworks(*served_rows_, *rows) : std::nullopt;
  if (changed && changed->empty()) return {};
  const net::Uplink uplink = *uplink_.Read();
  TRY(UpdateDescriptions(*rows, uplink, changed));
  const Wish wanted = TRY(Wanted(*rows, uplink));
  const bool is_first = folder_.Stamp().empty();
  if (is_first) TRY(MakeFolder(settings_.folder, Readable::kByAll));
  net::WantedServices services{.cluster_id = settings_.mesh.cluster_id,
                               .term = term,
                               .term_key = *term_key_.Read(),
                               .egress = wanted.egress};
  auto written =
      folder_.Write(std::move(services), wanted.networks, templates_, wanted.shield, changed);
  // The terms of a cluster that was recovered on an empty disk are lower than before.
  if (!written && written.error().code == Code::kConflict) TRY(RemoveAll(settings_.folder));
  if (written && !changed) served_uplink_ = uplink;
  if (written && is_first) container_job_.Wake();
  return written;
}

// While the database is away, the container serves what was last written. A reboot has erased that,
// and a new uplink outdates it, so the rows that the node has saved take its place.
Result<store::CurrentPicture::Rows> NetworkServices::RowsToServe() {
  auto rows = rows_.Known();
  if (rows || rows.error().code != Code::kUnavailable) return rows;
  const bool has_new_uplink = served_uplink_ && served_uplink_ != *uplink_.Read();
  if (!folder_.Stamp().empty() && !has_new_uplink) return rows;
  auto saved = rows_.Last();
  const std::string& cluster = saved->cluster.id;  // Rows from the disk have none.
  if (saved->as_of > 0 && (cluster.empty() || cluster == settings_.mesh.cluster_id)) return saved;
  return rows;
}

Result<void> NetworkServices::RunContainer() {
  if (folder_.Stamp().empty()) return {};  // Serve() wakes this job.
  const net::ContainerSpec spec = ContainerOfOurs();
  if (heartbeat_.IsOverdue()) TRY(docker_.Remove(spec.name));
  const auto running = docker_.Ensure(spec);
  if (!running) {
    has_image_ = false;
    return std::unexpected(running.error());
  }
  if (std::exchange(container_id_, running->id) != running->id) heartbeat_.NoteNewContainer();
  return {};
}

// The counters of a new container begin at zero.
net::ServicesStatus NetworkServices::NoteStatus(bool serving) {
  const auto found = serving ? folder_.ReadStatus() : net::ServicesStatus();
  net::ServicesStatus status = found && found->serving ? *found : net::ServicesStatus();
  networks_served_ = status.networks.size();
  if (!serving) dhcp_hosts_ = ports_published_ = 0;
  auto before = std::exchange(reported_, status.networks);
  for (const auto& [network, now] : status.networks) {
    const int starts = now.starts - std::max(1, before[network].starts);
    if (starts > 0) dnsmasq_restarts_ += static_cast<std::uint64_t>(starts);
    over_cap_ += now.over_cap - std::min(now.over_cap, before[network].over_cap);
    if (now.full != before[network].full) TellFullNames(network, now.full);
    std::vector<std::string> names;
    std::ranges::set_difference(now.refused, before[network].refused, std::back_inserter(names));
    if (names.empty()) continue;
    (void)events_.Add(
        {Action::kReachRefused, network, ToApi(RefusalExtra{{names.begin(), names.end()}})});
  }
  return status;
}

void NetworkServices::TellFullNames(const NetworkId& network,
                                    const std::vector<std::string>& sets) {
  const auto rows = rows_.Last();
  const auto row = rows->networks.find(network);
  if (row == rows->networks.end()) return;
  for (const std::string& name : row->second->Reachable()) {
    if (!std::ranges::contains(sets, net::SetOfName(name))) continue;
    (void)events_.Add({Action::kReachOverflowed, network, {{"name", name}}});
  }
}

// If a name cannot be resolved now, its last known addresses are used.
net::Shield NetworkServices::ShieldOf(const std::vector<NodeRecord>& nodes) {
  net::Shield shield;
  shield.nodes = PublicAddressesOf(nodes);
  for (const NodeRecord& node : nodes) {
    if (const auto address = IpAddress::Parse(node.ip)) shield.nodes.insert(*address);
    shield.nodes6.insert(node.addresses6.begin(), node.addresses6.end());
  }
  for (const auto& [host, port] : settings_.databases) {
    shield.database_ports.insert(port);
    auto addresses = Resolve(host);
    std::set<IpAddress>& known = database_addresses_[host];
    if (!addresses.empty()) known = std::move(addresses);
    for (const IpAddress address : known) shield.databases.emplace(address, port);
  }
  return shield;
}

std::optional<IpAddress> NetworkServices::PublishAddressBeside(
    const net::Shield& shield, std::set<std::string>& faults) const {
  const auto& address = settings_.publish_address;
  if (!address || (!shield.nodes.contains(*address) && !net::OwnIpv4Addresses().contains(*address)))
    return address;
  faults.insert(
      fmt::format("PUBLISH_ADDRESS {} is not used, because a node has it", ToString(*address)));
  return std::nullopt;
}

Result<void> NetworkServices::UpdateDescriptions(const store::Picture& rows,
                                                 const net::Uplink& uplink,
                                                 const Changed& changed) {
  std::vector<Network> networks;
  for (const auto& [id, network] : rows.networks) {
    if (!changed || changed->contains(id)) networks.push_back(*network);
  }
  if (!changed) mtu_ = TRY(net::MeshMtu(settings_.mesh, TRY(mesh_.ReadLinks())));
  WantedNetworks part = Describe(networks, AvoidDeadNodes(rows.Guests(changed), *cluster_()),
                                 uplink.dns_servers, mtu_);
  if (changed) {
    ReplaceNetworks(described_, *changed, std::move(part));
  } else {
    described_ = std::move(part);
  }
  return {};
}

Result<NetworkServices::Wish> NetworkServices::Wanted(const store::Picture& rows,
                                                      const net::Uplink& uplink) {
  net::Netlink netlink = TRY(net::Netlink::Open());
  Wish wish;
  wish.egress = TRY(net::DescribeEgress(netlink, uplink.nic, FloatingNetblock(settings_, rows)));
  wish.egress.dns_nics = net::FindDnsNics(netlink, uplink);
  wish.shield = ShieldOf(rows.nodes);
  wish.shield.dns_servers = {uplink.dns_servers.begin(), uplink.dns_servers.end()};
  WantedNetworks wanted = described_;
  wish.egress.publish_address = PublishAddressBeside(wish.shield, wanted.faults);
  // Only now, because the reports include PUBLISH_ADDRESS, and must not disable it.
  wish.shield.nodes.merge(ReportedIpv4Addresses(rows.nodes));
  const std::set<IpAddress> public_addresses = PublicAddressesOf(rows.nodes);
  const std::set<std::string> node_subnets = PublicSubnetsOf(rows.nodes);
  std::size_t published = 0;
  net::PortMap<NetworkId> taken;
  const bool encrypted = net::WireGuard(settings_.mesh).Remembered() >= net::Encryption::kSending;
  for (net::WantedNetwork& network : wanted.networks) {
    network.flows = settings_.guest_flows;
    if (network.restricted) network.node_subnets.assign_range(node_subnets);
    if (encrypted) network.tunnel_overhead = net::kWireGuardOverhead;
    published += network.published.size();
    if (std::ranges::any_of(network.published, &net::PublishedPort::is_public))
      network.public_addresses.assign(public_addresses.begin(), public_addresses.end());
    if (network.published.empty() || !wish.egress.publish_address) continue;
    network.publish_address = wish.egress.publish_address;
    std::set<PortRange> ports;  // A port of a group is there for each member.
    for (const net::PublishedPort& port : network.published) {
      if (!ports.insert(port.port).second) continue;
      const bool is_taken = taken.Overlaps(port.port);
      taken.Add(port.port, network.uuid);
      if (!is_taken) continue;
      wanted.faults.insert(
          fmt::format("port {} of network {} is not at PUBLISH_ADDRESS, because"
                      " another network has published it there",
                      ToString(port.port), network.uuid));
    }
  }
  addresses_.Filter(duty_.Read()->term, rows.cluster.held_addresses, wish.egress, wanted.networks);
  AdmitIpv6(rows.nodes, wanted, wish.shield);
  ports_published_ = published;
  restricts_ = std::ranges::any_of(wanted.networks, &net::WantedNetwork::RestrictsNames);
  for (const std::string& fault : wanted.faults) {
    if (!faults_.contains(fault)) log::Warn("not all can be served as it is: {}", fault);
  }
  faults_ = std::move(wanted.faults);
  std::size_t hosts = 0;
  for (const auto& network : wanted.networks) hosts += network.dhcp ? network.hosts.size() : 0;
  dhcp_hosts_ = hosts;
  networks_wanted_ = wanted.networks.size();
  wish.networks = std::move(wanted.networks);
  return wish;
}

// A container that is killed leaves its network settings on this host.
Result<void> NetworkServices::StopServing() {
  TRY(docker_.Remove(ContainerOfOurs().name));
  return ClearEgress(settings_, *uplink_.Read(), *rows_.Last());
}

Result<void> ClearEgress(const ServicesSettings& settings, const net::Uplink& uplink,
                         const store::Picture& rows) {
  net::Netlink netlink = TRY(net::Netlink::Open());
  return net::Egress(netlink).Clear(settings.mesh.cluster_id,
                                    {.nic = uplink.nic,
                                     .floating = FloatingNetblock(settings, rows),
                                     .router = net::IsRouter(),
                                     .publish_address = settings.publish_address,
                                     .dns_nics = net::FindDnsNics(netlink, uplink)});
}

Result<std::vector<std::string>> NetworkServices::Ping(const NetworkId& network,
                                                       const std::string& address) const {
  net::Docker docker(settings_.docker_socket, settings_.mesh.cluster_id);
  const auto said = docker.Run(ContainerOfOurs().name, net::PingCommand(network, address));
  if (!said) {
    return Fail(Code::kNotReady, "the services of network {} are currently unavailable: {}",
                network, said.error().message);
  }
  return SplitAt(*said, '\n');
}

net::ContainerSpec NetworkServices::ContainerOfOurs() const {
  net::ContainerSpec spec = net::ServicesContainer(settings_.image, settings_.folder.string());
  spec.name += "-" + settings_.mesh.cluster_id.substr(0, kClusterIdLetters);
  return spec;
}

}  // namespace sf::reconcile
