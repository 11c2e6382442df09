// SPDX-License-Identifier: Apache-2.0
#include "node/options/config_options.h"

#include <algorithm>

#include "node/base/number.h"
#include "node/base/option_text.h"
#include "node/base/release.h"
#include "node/base/reserved_netblocks.h"
#include "node/base/text.h"
#include "node/base/typed_value.h"
#include "node/options/option_values.h"

namespace sf {
namespace options {
namespace {

constexpr std::uint64_t kKibibyte = 1 << 10;
constexpr std::uint64_t kMebibyte = 1 << 20;

Result<void> SetGuestArchitecture(Config& config, const std::string& text) {
  const auto architecture = text.empty() ? kHostArchitecture : ReadArchitecture(Lowered(text));
  if (!architecture)
    return Fail(Code::kInvalid, "'{}' is not a supported architecture: expected amd64 or arm64",
                text);
  config.guest_architecture = *architecture;
  return {};
}

Result<void> SetLogFormat(Config& config, const std::string& text) {
  const auto is_json = ToFlag(text);
  if (!is_json) return Fail(Code::kInvalid, "'{}' is not a boolean: expected true or false", text);
  config.log_format = *is_json ? log::Format::kJson : log::Format::kText;
  return {};
}

/// Values separated by commas or blanks.
std::vector<std::string> Split(const std::string& text) { return SplitWords(text, ", \t"); }

Setter Servers(Member<images::ServerList, images::FetchRules> member) {
  return [=](Config& config, const std::string& text) -> Result<void> {
    config.image_rules.*member = TRY(images::ServerList::Parse(Split(text)));
    return {};
  };
}

Result<void> SetSqlUrl(Config& config, const std::string& text) {
  config.sql = TRY(ReadSqlUrl(text));
  return {};
}

Result<void> SetApiAddress(Config& config, const std::string& text) {
  config.api_addresses = Split(text);
  if (config.api_addresses.empty()) return Fail(Code::kInvalid, "expected at least one address");
  for (const std::string& address : config.api_addresses) TRY(IsAddress(address));
  return {};
}

Result<void> SetTrustedProxies(Config& config, const std::string& text) {
  config.api_trusted_proxies.clear();
  for (const std::string& proxy : Split(text)) {
    config.api_trusted_proxies.push_back(TRY(AddressBlock::Parse(proxy)));
  }
  return {};
}

Result<void> SetGossipSeeds(Config& config, const std::string& text) {
  config.gossip_seeds.clear();
  for (const std::string& seed : Split(text)) {
    const std::size_t colon = seed.find(':');
    const std::string ip = seed.substr(0, colon);
    TRY(IsIpv4(ip));
    const bool has_port = colon != std::string::npos;
    const int port = has_port ? TRY(ParseNumber<int>(seed.substr(colon + 1), 1, 65535)) : 0;
    config.gossip_seeds.push_back({ip, port});
  }
  return {};
}

Result<void> SetFloatingNetwork(Config& config, const std::string& text) {
  constexpr int kLongestPrefix = 29;
  config.floating_network = TRY(Netblock::Parse(text));
  if (config.floating_network.prefix_length() > kLongestPrefix) {
    return Fail(Code::kInvalid, "'{}' has fewer than 8 addresses", text);
  }
  return CheckNotReserved(config.floating_network);
}

Result<void> SetPublishAddress(Config& config, const std::string& text) {
  config.publish_address.reset();
  if (text.empty()) return {};
  const IpAddress address = TRY(IpAddress::Parse(text));
  if (text == config.node_ip || config.floating_network.Contains(address)) {
    return Fail(Code::kInvalid, "{} must be an unused address, but is {}", text,
                text == config.node_ip ? "this node's own" : "in FLOATING_NETWORK");
  }
  config.publish_address = address;
  return {};
}

Result<void> SetDnsServers(Config& config, const std::string& text) {
  config.dns_servers.clear();
  for (const std::string& server : SplitWords(text, ", ")) {
    TRY(IsIpv4(server));
    config.dns_servers.push_back(TRY(IpAddress::Parse(server)));
  }
  return {};
}

Result<void> SetConsoleAddress(Config& config, const std::string& text) {
  config.has_console_ports = !text.empty();
  config.console_address = text.empty() ? "127.0.0.1" : text;
  return IsAddress(config.console_address);
}

Result<void> SetConsolePorts(Config& config, const std::string& text) {
  const std::size_t dash = std::min(text.find('-'), text.size());
  const auto first = ParseNumber<int>(text.substr(0, dash), 1024, 65535);
  const auto last = ParseNumber<int>(text.substr(std::min(dash + 1, text.size())), 1024, 65535);
  if (!first || !last || *first >= *last) {
    return Fail(Code::kInvalid, "'{}' is not a port range within 1024-65535, such as 30000-39999",
                text);
  }
  config.console_ports = {*first, *last};
  return {};
}

Result<std::string> NoSqlUrl(const HostFacts&, const Config&) {
  return Fail(Code::kInvalid, "a node needs a database: mysql://user:password@host/database");
}

Result<std::string> HostName(const HostFacts& host, const Config&) { return host.name; }

Result<std::string> HostArchitecture(const HostFacts&, const Config&) {
  return std::string(ToString(kHostArchitecture));
}

Result<std::string> HostAddress(const HostFacts& host, const Config&) {
  if (!host.address.empty()) return host.address;
  return Fail(Code::kNotReady,
              "the host has no default route and does not have exactly one address");
}

Result<std::string> MeshNic(const HostFacts& host, const Config& config) {
  const auto found = host.nic_by_address.find(config.node_ip);
  return found == host.nic_by_address.end() ? std::string() : found->second;
}

Result<std::string> EgressNic(const HostFacts& host, const Config&) { return host.egress_nic; }

Result<std::string> NodeIpAndLoopback(const HostFacts&, const Config& config) {
  return config.node_ip.empty() ? "127.0.0.1" : config.node_ip + ",127.0.0.1";
}

Result<std::string> DnsServers(const HostFacts& host, const Config&) {
  return ToString(host.dns_servers);
}

/// libvirtd serves only five calls at a time, so more starts would time out in its queue.
Result<std::string> BuildsForCores(const HostFacts& host, const Config&) {
  constexpr unsigned kMaxBuilds = 16;
  return std::to_string(std::min(2 * host.cores, kMaxBuilds));
}

std::string ShowSqlUrl(const Config& config) { return WithoutPassword(config.sql); }

std::vector<ConfigOption> NodeOptions() {
  return {
      {"NODE_NAME", "NAME", "The name of this node in the cluster.", "the host's name",
       Text(&Config::node_name, IsName), HostName},
      {"NODE_IP", "ADDRESS", "The address at which the other nodes reach this one.",
       "the source of the default route, or the only address", Text(&Config::node_ip, IsIpv4),
       HostAddress},
      {"NODE_MESH_NIC", "NIC", "The interface that connects the nodes.", "the one with NODE_IP",
       Text(&Config::node_mesh_nic, IsInterfaceOrEmpty), MeshNic},
      {"ZONE", "NAME", "The name of the cluster. API tokens carry it as their issuer.", "default",
       Text(&Config::zone, IsName)},
      {"STORAGE_PATH", "DIR", "Directory for images, instances and other data of this node.",
       std::string(kDefaultStoragePath), Text(&Config::storage_path, IsAbsolutePath)},
      {"TEMPLATE_PATH", "DIR",
       "Directory with your copies of the built-in templates, which override them. Empty: none.",
       "", Text(&Config::template_path, IsAbsolutePathOrEmpty)},
      {"LOG_LEVEL", "LEVEL", "The lowest level that is logged: debug, info, warn or error.", "info",
       Choice<log::Level>(&Config::log_level, {{"debug", log::Level::kDebug},
                                               {"info", log::Level::kInfo},
                                               {"warn", log::Level::kWarn},
                                               {"error", log::Level::kError}})},
      {"LOG_JSON", "true|false", "Write each line of the log as a JSON object.", "false",
       SetLogFormat},
  };
}

std::vector<ConfigOption> DatabaseOptions() {
  return {
      {"SQL_URL", "URL",
       "The database: mysql://user:password@host[:port][,host[:port]...]/database.\nThe hosts are "
       "tried in order. Write '/', '@' and '%' in a password as %2F, %40 and %25.\nOr the path of "
       "a file that contains the URL; only its owner may have access to it.",
       "none (required)", SetSqlUrl, NoSqlUrl, ShowSqlUrl,
       /*is_secret=*/true},
      {"SQL_TLS_CA", "FILE",
       "For an external database server: the CA of its certificate, as PEM. The certificate\n"
       "must name the host in SQL_URL. Empty: the connection is not encrypted.",
       "", Text(&Config::sql_tls_ca, IsAbsolutePathOrEmpty)},
      {"DATABASE_CONNECTIONS", "COUNT", "Maximum number of connections to the database.", "8",
       Number(&Config::database_connections, 1, 1000)},
  };
}

std::vector<ConfigOption> ApiOptions() {
  return {
      {"API_ADDRESS", "ADDRESSES", "Addresses on which the HTTP API listens, separated by commas.",
       "NODE_IP and 127.0.0.1", SetApiAddress, NodeIpAndLoopback},
      {"API_PORT", "PORT", "The port of the HTTP API.", "13000",
       Number(&Config::api_port, 1, 65535)},
      {"API_THREADS", "COUNT", "Maximum number of requests that are processed at the same time.",
       "16", Number(&Config::api_threads, 1, 1024)},
      {"API_CONNECTIONS", "COUNT",
       "Maximum number of client connections. If there are more, connections of the address with "
       "the\nmost connections are closed.",
       "1000", Number(&Config::api_connections, 16, 60'000)},
      {"API_BUFFERS", "MIB",
       "Memory for incomplete requests and unread responses, in MiB. If it is used up, connections "
       "of\nthe address that uses the most are closed.",
       "64", Size<std::size_t>(&Config::api_buffers, 1, 65536, kMebibyte, kMebibyte)},
      {"API_TIMEOUT", "SECONDS",
       "Time limit for a client to send a request, and for each quarter MiB of an upload "
       "or\ndownload. The limit for reading any other response is three times as long.",
       "10", Seconds(&Config::api_timeout, 1, 3600)},
      {"MAX_BODY", "KIB", "Maximum size of a request body, in KiB.", "1024",
       Size<std::size_t>(&Config::max_body, 1, 65536, kKibibyte, kKibibyte)},
      {"LOGIN_FAILURES", "COUNT",
       "Failed logins per minute from one address (IPv6: one /64) to one namespace; ten times as\n"
       "many to all namespaces. Further attempts get 429 without a check of the key. Other "
       "addresses\n"
       "are not affected.",
       "30", Number(&Config::login_failures, 1, 1'000'000)},
      {"API_TRUSTED_PROXIES", "ADDRESSES",
       "Reverse proxies in front of the API: addresses or netblocks, separated by commas. Only\n"
       "their X-Forwarded-For header is trusted, so that limits apply to each client behind\n"
       "them. Empty: the header is ignored.",
       "", SetTrustedProxies},
      {"API_TLS_CERT", "FILE",
       "The certificate for NODE_IP with its intermediate certificates, as PEM. If it is set, the "
       "API\nspeaks HTTPS only. Empty: one from the cluster's CA, or else plain HTTP.",
       "", Text(&Config::api_tls_cert, IsAbsolutePathOrEmpty)},
      {"API_TLS_KEY", "FILE",
       "The private key of the certificate, as PEM. Only its owner may have access to the file.",
       "", Text(&Config::api_tls_key, IsAbsolutePathOrEmpty)},
      {"API_TLS_CA", "FILE",
       "The certificate authorities of the nodes' certificates, as PEM. Empty: those of the "
       "system.",
       "", Text(&Config::api_tls_ca, IsAbsolutePathOrEmpty)},
      {"API_PUBLIC_CERT", "DIR",
       "A second certificate for a public name: fullchain.pem and privkey.pem, as certbot writes "
       "them.\n"
       "Clients that ask for that name get it, and invitations use the name. Empty: none.",
       "", Text(&Config::api_public_cert, IsAbsolutePathOrEmpty)},
  };
}

std::vector<ConfigOption> GossipOptions() {
  return {
      {"GOSSIP_PORT", "PORT",
       "The UDP and TCP port on NODE_IP that the nodes use to discover and monitor each other.",
       "13002", Number(&Config::gossip_port, 1, 65535)},
      {"GOSSIP_SEEDS", "ADDRESSES",
       "Nodes to contact at startup, as ADDRESS or ADDRESS:PORT, separated by commas. Nodes that "
       "are\n"
       "listed in the database or on this node's disk are contacted in any case.",
       "", SetGossipSeeds},
      {"GOSSIP_KEY_FILE", "FILE",
       "File with the cluster's gossip keys, one of 64 hexadecimal digits per line. The first one\n"
       "encrypts, all of them decrypt. Empty: the keys are in the database, created by the first "
       "node.",
       "", Text(&Config::gossip_key_file, IsAbsolutePathOrEmpty)},
  };
}

std::vector<ConfigOption> NetworkOptions() {
  return {
      {"MESH_PORT", "PORT",
       "The UDP port for VXLAN between the nodes. It must be the same on all nodes.", "4789",
       Number(&Config::mesh_port, 1, 65535)},
      {"NODE_EGRESS_NIC", "NIC",
       "The interface for traffic between networks with NAT and the outside. While this is the "
       "network\n"
       "node, it routes this traffic, and answers ARP requests for FLOATING_NETWORK here.",
       "the default route's", Text(&Config::node_egress_nic, IsInterfaceOrEmpty), EgressNic},
      {"FLOATING_NETWORK", "NETBLOCK",
       "The block of floating addresses. It must be the same on all nodes, and differ from that of "
       "other\nclusters. While floating addresses are in use, it can only grow. If it is not a "
       "part of the\nnetwork of NODE_EGRESS_NIC, outgoing traffic is masqueraded with the host's "
       "own address.",
       "192.168.20.0/24", SetFloatingNetwork},
      {"PUBLIC_ADDRESS", "ADDRESS",
       "The address at which others reach the public ports of this node, if a provider translates\n"
       "it. Empty: the address of NODE_EGRESS_NIC.",
       "", Text(&Config::public_address, IsIpv4OrEmpty)},
      {"PUBLISH_ADDRESS", "ADDRESS",
       "A free address in the network of NODE_EGRESS_NIC, where published ports of all instances\n"
       "can be reached. It must be the same on all nodes. Empty: they are reached at the floating\n"
       "gateway of their network.",
       "", SetPublishAddress},
      {"SERVICES_IMAGE", "NAME", "The Docker image of the network services. The node builds it.",
       "shakenfist-services:" + ThisVersion(), Text(&Config::services_image, IsNotEmpty)},
      {"DNS_SERVER", "ADDRESSES",
       "The name servers for instances in networks with NAT, separated by commas. A later one is "
       "asked if those before it do not answer.",
       "the host's own; behind a local stub, the stub's upstream servers", SetDnsServers,
       DnsServers},
  };
}

std::vector<ConfigOption> InstanceOptions() {
  return {
      {"GUEST_ARCHITECTURE", "NAME",
       "amd64 or arm64. Guests are emulated if it is not that of this host. All nodes must use\n"
       "the same value as the cluster's first node.",
       "the host's", SetGuestArchitecture, HostArchitecture},
      {"VIRT_TYPE", "TYPE",
       "kvm, qemu (emulation), or auto: kvm if a test guest runs with it on this host.", "auto",
       Choice<VirtTypeChoice>(&Config::virt_type, {{"auto", VirtTypeChoice::kAuto},
                                                   {"kvm", VirtTypeChoice::kKvm},
                                                   {"qemu", VirtTypeChoice::kQemu}})},
      {"LIBVIRT_URI", "URI", "The URI of the libvirt daemon.", "qemu:///system",
       Text(&Config::libvirt_uri, IsNotEmpty)},
      {"CONSOLE_ADDRESS", "ADDRESS",
       "Address on which serial consoles listen, without authentication, and screens, which need a "
       "password.\nWithout it, consoles have no port, and screens listen on 127.0.0.1.",
       "", SetConsoleAddress},
      {"CONSOLE_PORTS", "FIRST-LAST", "Port range for serial consoles and screens.", "30000-39999",
       SetConsolePorts},
      {"CPU_OVERCOMMIT_RATIO", "RATIO", "Virtual CPUs of all instances per core of the host.", "16",
       Number(&Config::cpu_overcommit_ratio, 0.1, 100)},
      {"RAM_OVERCOMMIT_RATIO", "RATIO",
       "Memory of all instances, as a multiple of the host's memory. auto: 1, and QEMU's own "
       "memory\n"
       "counts as well; but 1.5 in a cluster created by release 0.1.0.",
       "auto",
       [](Config& config, const std::string& text) -> Result<void> {
         config.ram_overcommit_ratio =
             Lowered(text) == "auto" ? 0 : TRY(ParseNumber(text, 0.1, 10.0));
         return {};
       }},
      {"RAM_RESERVE", "MIB", "Memory reserved for the host, in MiB.",
       std::to_string(kDefaultRamReserveMib),
       Size<std::uint64_t>(&Config::ram_reserve_mib, 0, 1 << 24, kMebibyte)},
      {"DISK_RESERVE", "GIB", "Disk space that is kept free on the host, in GiB.", "10",
       Size<std::uint64_t>(&Config::disk_reserve_gib, 0, 1 << 20, kGigabyte)},
      {"BUILDS_IN_FLIGHT", "COUNT",
       "Maximum number of instances that are created or started at the same time.",
       "two per core, at most 16", Number(&Config::builds_in_flight, 1, 1024), BuildsForCores},
      {"NODE_LOST_GRACE", "SECONDS",
       "Time after which a dead node counts as lost, and its instances are in error. It must be "
       "the same\non all nodes.",
       "120", Seconds(&Config::node_lost_grace, 30, 86400)},
      {"UNDO_TIME", "SECONDS",
       "How long this node keeps the disks of a deleted or replaced instance, so that its owner\n"
       "can restore them. With 0, it keeps none, and refuses no replacement for lack of space.",
       "86400", Seconds(&Config::undo_time, 0, 604800)},
      {"EVENT_DAYS", "DAYS",
       "How long events are kept, even for deleted objects. It must be the same on all nodes.",
       "90", Number(&Config::event_days, 1, 3660)},
      {"GUEST_AGENT", "BOOL",
       "Whether new instances get the agent with their config drive. It must be the same on all "
       "nodes.",
       "true", Switch(&Config::guest_agent)},
      {"AGENT_DEADLINE", "SECONDS",
       "Time limit for the agent in an instance to begin an operation, and again to finish it.",
       "3600", Seconds(&Config::agent_deadline, 1, 86400)},
  };
}

std::vector<ConfigOption> GuestOptions() {
  constexpr std::uint64_t kBytesOfMegabit = 125'000;
  return {
      {"GUEST_FLOWS", "COUNT",
       "Maximum number of connections that a guest has open to the outside. 0: no limit.", "16384",
       Number(&Config::guest_flows, 0, 1 << 24)},
      {"GUEST_BANDWIDTH", "MBIT",
       "Limit for each NIC of the guests on this node, in Mbit/s in each direction. 0: no limit.",
       "0", Number(&Config::guest_bandwidth, 0, 100'000, kBytesOfMegabit)},
      {"GUEST_IOPS", "COUNT",
       "Limit for the disk operations per second of each guest on this node, from its next start.\n"
       "It does not limit bytes. 0: no limit.",
       "0", Number(&Config::guest_iops, 0, 1 << 24)},
  };
}

std::vector<ConfigOption> ImageOptions() {
  return {
      {"IMAGE_MAX_SIZE", "GIB", "Maximum size of an unpacked image, in GiB.", "50",
       Size<std::uint64_t>(&Config::image_max_gib, 1, 1 << 20, kGigabyte)},
      {"UPLOAD_MAX_SIZE", "MIB", "Maximum size of an upload, in MiB.", "51200",
       Size<std::uint64_t>(&Config::upload_max_bytes, 1, 1 << 30, kMebibyte, kMebibyte)},
      {"BLOB_COPIES", "COUNT",
       "Number of nodes that keep a replica of each upload and snapshot. It must be the same on "
       "all "
       "nodes.",
       "2", Number(&Config::blob_copies, 1, 9)},
      {"IMAGE_CHECK_INTERVAL", "SECONDS",
       "How long a cached image is used before the node checks the source for a newer version.",
       "60", Seconds(&Config::image_check_interval, 1, 86400 * 365)},
      {"IMAGE_STALL_TIMEOUT", "SECONDS", "A download that receives no data for this time fails.",
       "30", Seconds(&Config::image_stall_timeout, 1, 86400)},
      {"IMAGE_ALLOW", "SERVERS",
       "Servers from which all namespaces may fetch images, even if they are private, this host, "
       "another node, "
       "or\nlink-local: host names, *.example.com for all names below it, addresses and netblocks, "
       "separated\nby commas. A host name is allowed whatever its address is.",
       "", Servers(&images::FetchRules::allow)},
      {"IMAGE_DENY", "SERVERS",
       "Servers from which no image is fetched, in the same format. It takes precedence over "
       "IMAGE_ALLOW.",
       "", Servers(&images::FetchRules::deny)},
  };
}

}  // namespace
}  // namespace options

const std::vector<ConfigGroup>& ConfigGroups() {
  static const std::vector<ConfigGroup> groups = {{"Node", options::NodeOptions()},
                                                  {"Database", options::DatabaseOptions()},
                                                  {"HTTP API", options::ApiOptions()},
                                                  {"Gossip", options::GossipOptions()},
                                                  {"Networks", options::NetworkOptions()},
                                                  {"Instances", options::InstanceOptions()},
                                                  {"Limits of guests", options::GuestOptions()},
                                                  {"Images", options::ImageOptions()}};
  return groups;
}

}  // namespace sf
