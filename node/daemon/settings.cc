// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/settings.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <system_error>
#include <utility>

#include "compute/btrfs.h"
#include "compute/capacity.h"
#include "compute/kvm_probe.h"
#include "net/host_ipv6.h"
#include "net/netlink.h"
#include "net/public_ports.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/base/release.h"
#include "node/base/text.h"
#include "node/cluster/database_hosts.h"
#include "node/options/host_facts.h"
#include "node/process/own_programs.h"
#include "node/types/reach.h"

namespace sf {
namespace {

constexpr std::chrono::seconds kKvmProbeDeadline{2};
constexpr std::uint64_t kMegabyte = std::uint64_t{1} << 20;
constexpr std::int64_t kQemuMib = 128, kEmulatorMib = 256;  ///< besides the memory of a guest
constexpr std::uint64_t kDatabaseMib = 512;  ///< what a database on this host may grow to

/// The capacity of this host for instances.
Capacity OfferedRoom(const Config& config, std::uint64_t reclaimable, double ram_ratio) {
  const auto host = compute::ReadCapacity(config.storage_path);
  if (!host) {
    // It is safest to offer nothing until it can be read again.
    log::Error("this host's capacity is unknown error={}", host.error().message);
    return {};
  }
  const auto offered = [](std::uint64_t amount, std::uint64_t reserve, double ratio) {
    const std::uint64_t left = amount - std::min(amount, reserve);
    return static_cast<std::int64_t>(static_cast<double>(left) * ratio);
  };
  const std::uint64_t reserve = config.ram_reserve_mib + (HasDatabase(config) ? kDatabaseMib : 0);
  // Instances can use the free space and what they already use, however much others use.
  const auto taken = compute::AllocatedBytes(config.storage_path / "instances");
  const std::uint64_t disk_bytes = host->disk.free_bytes + taken.value_or(0) + reclaimable;
  return {offered(static_cast<std::uint64_t>(host->cpus), 0, config.cpu_overcommit_ratio),
          offered(host->memory.total_bytes / kMegabyte, reserve, ram_ratio),
          offered(disk_bytes / kGigabyte, config.disk_reserve_gib, 1)};
}

}  // namespace

Result<void> MakeFolders(const std::filesystem::path& storage) {
  for (const auto& folder : {storage, storage / "instances", storage / "images"}) {
    TRY(MakeFolder(folder, Readable::kByAll));
  }
  // A deletion on a full disk could not make it.
  TRY(MakeFolder(storage / "kept", Readable::kByOwner));
  // QEMU also writes snapshots into the directories of older instances.
  auto directories = ListFolder(storage / "instances");
  directories.push_back(storage / "instances");
  for (const auto& each : directories) log::IfFailed("preparing btrfs", compute::SetNoCow(each));
  return {};
}

std::unique_ptr<store::Store> OpenStore(const Config& config) {
  return std::make_unique<store::Store>(
      ToDatabaseOptions(config), NodeId(config.node_name),
      store::ConsolePorts{config.console_ports.first, config.console_ports.last,
                          config.has_console_ports},
      config.blob_copies);
}

images::ImageLimits ToImageLimits(const Config& config,
                                  std::function<std::set<std::string>()> node_addresses,
                                  images::EnsureRoom room) {
  images::ImageLimits limits;
  limits.transfer.guard = [rules = config.image_rules, nodes = std::move(node_addresses)](
                              const HttpTarget& target) { return rules.Judge(target, nodes()); };
  limits.transfer.stall_timeout = config.image_stall_timeout;
  limits.transfer.max_bytes = config.image_max_gib * kGigabyte;
  limits.disk.max_unpacked_bytes = config.image_max_gib * kGigabyte;
  limits.disk.room = limits.transfer.room = std::move(room);
  limits.check_interval = config.image_check_interval;
  return limits;
}

reconcile::AgentOperationJob::Settings ToAgentSettings(const Config& config) {
  return {.self = NodeId(config.node_name),
          .most_bytes = config.upload_max_bytes,
          .deadline = config.agent_deadline};
}

http::Options ToHttpOptions(const Config& config, const http::TlsServer* tls,
                            std::function<bool(const http::Request&)> streams_body,
                            Tunnels& tunnels) {
  http::Options options;
  options.addresses = config.api_addresses;
  options.port = config.api_port;
  options.threads = config.api_threads;
  options.max_connections = config.api_connections;
  options.max_held_bytes = config.api_buffers;
  options.limits.body = config.max_body;
  options.limits.streams_body = std::move(streams_body);
  options.limits.request = options.limits.piece = config.api_timeout;
  options.limits.write = 3 * config.api_timeout;
  options.limits.proxies = config.api_trusted_proxies;
  options.tls = tls;
  options.tunnels = &tunnels;
  return options;
}

net::MeshSettings ToMeshSettings(const Config& config, const std::string& cluster_id) {
  return {.cluster_id = cluster_id,
          .nic = config.node_mesh_nic,
          .local = IpAddress::Parse(config.node_ip).value_or(IpAddress()),
          .port = static_cast<std::uint16_t>(config.mesh_port),
          .bandwidth = config.guest_bandwidth,
          .gossip_port = static_cast<std::uint16_t>(config.gossip_port),
          .folder = config.storage_path,
          .api_port = config.api_port,
          .publish_address = config.publish_address};
}

reconcile::ShelfSettings ToShelfSettings(const Config& config) {
  return {.self = NodeId(config.node_name),
          .folder = config.storage_path / "images",
          .reserve_bytes = config.disk_reserve_gib * kGigabyte,
          .copies = config.blob_copies,
          .lost_grace = config.node_lost_grace};
}

reconcile::ServicesSettings ToServicesSettings(const Config& config,
                                               const ClusterSecrets& secrets) {
  reconcile::ServicesSettings settings;
  settings.mesh = ToMeshSettings(config, secrets.cluster_id);
  settings.term_key = net::MakeTermKey(secrets.token_secret);
  settings.docker_socket = net::kDockerSocket;
  settings.image = config.services_image;
  settings.program = FindOwnProgram("sf-services").value_or("");
  settings.dnsmasq = "/usr/sbin/dnsmasq";
  // This is no RuntimeDirectory of the unit, because the container outlives the daemon.
  settings.folder = fmt::format("/run/sf-services/{:.8}-{}", secrets.cluster_id, config.node_name);
  settings.floating_network = config.floating_network;
  settings.publish_address = config.publish_address;
  settings.guest_flows = config.guest_flows;
  for (const auto& [name, port] : config.sql.hosts) {
    settings.databases.emplace_back(name, static_cast<std::uint16_t>(port));
  }
  return settings;
}

Result<std::unique_ptr<compute::Accelerator>> ChooseAccelerator(const Config& config) {
  using compute::Accelerator;
  if (config.wants_emulation()) return std::make_unique<Accelerator>(compute::VirtType::kQemu);
  if (config.virt_type != VirtTypeChoice::kKvm)
    return std::make_unique<Accelerator>("/proc/self/exe", kKvmProbeDeadline);
  const auto usable = compute::KvmUsable("/proc/self/exe", compute::kKvmDeadline);
  if (!usable) return Fail(Code::kInternal, "VIRT_TYPE is kvm: {}", usable.error().message);
  return std::make_unique<Accelerator>(compute::VirtType::kKvm);
}

Result<double> RamRatio(const Config& config, store::Store& store) {
  const bool is_new = TRY(store.nodes.List()).empty();
  const std::string ratio =
      TRY(store.cluster.GetOrMake("ram_overcommit_ratio", is_new ? "auto" : "1.5"));
  return config.ram_overcommit_ratio > 0 ? config.ram_overcommit_ratio
                                         : ToNumber<double>(ratio).value_or(0);
}

NodeRecord DescribeNode(const Config& config, const std::string& egress_nic, const KeyRing& keys,
                        std::uint64_t reclaimable, compute::VirtType virt_type, double ram_ratio) {
  NodeRecord node;
  node.name = NodeId(config.node_name);
  node.ip = config.node_ip;
  node.fqdn = config.node_name;
  node.zone = config.zone;
  node.release = ThisRelease();
  node.gossip_port = config.gossip_port;
  node.key_ring = Fingerprint(keys);
  node.limit = OfferedRoom(config, reclaimable, ram_ratio > 0 ? ram_ratio : 1);
  if (ram_ratio == 0)
    node.overhead_mb = virt_type == compute::VirtType::kKvm ? kQemuMib : kEmulatorMib;
  node.undo_s = config.undo_time.count();
  node.mtu = MtuOf(config.node_mesh_nic);
  node.public_ip = config.public_address;
  const auto on_nic =
      net::AddressOnNic(egress_nic, IpAddress::Parse(config.node_ip).value_or(IpAddress()));
  if (node.public_ip.empty() && on_nic) node.public_ip = ToString(*on_nic);
  if (const auto ipv6 = net::PublicIpv6Address(egress_nic)) node.public_ip6 = ToString(*ipv6);
  for (const IpAddress own : net::OwnIpv4Addresses()) node.addresses4.push_back(ToString(own));
  // Any node may come to answer at this address, so no guest on a LAN must get it.
  if (config.publish_address) node.addresses4.push_back(ToString(*config.publish_address));
  node.publish_address = config.publish_address;
  for (const Netblock& own : net::OwnIpv4Subnets()) {
    if (IsPublicNetblock(ToString(own))) node.public_subnets.push_back(ToString(own));
  }
  for (const Ipv6Address& own : net::OwnIpv6Addresses()) node.addresses6.push_back(ToString(own));
  node.virt_type = virt_type == compute::VirtType::kKvm ? "kvm" : "qemu";
  return node;
}

gossip::Amounts ToAmounts(const Capacity& room) {
  return {room.cpus, room.memory_mb, room.disk_gb};
}

std::string ScreenHost(const Config& config) {
  const bool everywhere = config.console_address == "0.0.0.0" || config.console_address == "::";
  return everywhere ? config.node_ip : config.console_address;
}

std::string LocalUrl(const Config& config) {
  const auto& addresses = config.api_addresses;
  const bool loopback = std::ranges::contains(addresses, "127.0.0.1");
  const std::string& address = loopback ? "127.0.0.1" : addresses.front();
  const bool ipv6 = address.contains(':');
  return fmt::format("{}://{}{}{}:{}", config.api_tls_cert.empty() ? "http" : "https",
                     ipv6 ? "[" : "", address, ipv6 ? "]" : "", config.api_port);
}

Result<void> EnsureFloatingNetwork(const Config& config, store::Store& store) {
  net::Netlink netlink = TRY(net::Netlink::Open());
  std::vector<Netblock> host_networks;
  for (const net::LinkAddress& own : TRY(netlink.Addresses())) {
    const auto mask = static_cast<std::uint32_t>(~std::uint64_t{0} << (32 - own.prefix_length));
    const IpAddress first{own.address.value & mask};
    if (const auto block =
            Netblock::Parse(fmt::format("{}/{}", ToString(first), own.prefix_length)))
      host_networks.push_back(*block);
  }
  auto done = store.networks.EnsureFloating(config.floating_network, host_networks);
  if (done || done.error().code != Code::kConflict) return done;
  log::Warn("FLOATING_NETWORK is not used: {}", done.error().message);
  return {};
}

}  // namespace sf
