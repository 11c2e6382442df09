// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "images/fetch_rules.h"
#include "node/base/address_block.h"
#include "node/base/architecture.h"
#include "node/base/log.h"
#include "node/base/netblock.h"
#include "node/base/result.h"
#include "node/options/host_facts.h"
#include "node/options/sql_url.h"

namespace sf {

enum class VirtTypeChoice { kAuto, kKvm, kQemu };

/// The address of a node that knows the other members.
struct GossipSeed {
  std::string ip;
  int port = 0;  ///< 0: the same as ours
};

/// Every option of the node, read and checked. Their meanings, defaults and units are in the table
/// in config_options.cc, which `sf-node --help` prints.
struct Config {
  std::string node_name;
  std::string node_ip;        ///< Empty while this host has no address: see `missing`.
  std::string node_mesh_nic;  ///< Empty if no interface carries NODE_IP.
  std::string zone;
  std::filesystem::path storage_path;
  std::filesystem::path template_path;  ///< Empty: the built-in texts.
  log::Level log_level = log::Level::kInfo;
  log::Format log_format = log::Format::kText;

  SqlUrl sql;  ///< Without hosts for commands that need no database: see `missing`.
  std::string sql_tls_ca;
  std::size_t database_connections = 0;

  std::vector<std::string> api_addresses;
  int api_port = 0;
  std::size_t api_threads = 0;
  std::size_t api_connections = 0;
  std::size_t api_buffers = 0;  ///< Bytes.
  std::chrono::seconds api_timeout{};
  std::size_t max_body = 0;  ///< Bytes.
  int login_failures = 0;    ///< A minute.
  std::vector<AddressBlock> api_trusted_proxies;
  std::string api_tls_cert;     ///< Empty: the API is plain HTTP.
  std::string api_tls_key;      ///< Set if and only if that is.
  std::string api_tls_ca;       ///< Empty: the system's authorities.
  std::string api_public_cert;  ///< A folder. Empty: no second certificate.

  int gossip_port = 0;
  std::vector<GossipSeed> gossip_seeds;
  std::string gossip_key_file;  ///< Empty: the key ring is in the database.

  int mesh_port = 0;
  Netblock floating_network;
  std::optional<IpAddress> publish_address;
  std::string public_address;   ///< Empty: that of the egress NIC.
  std::string node_egress_nic;  ///< Empty if there is no default route.
  std::string services_image;
  std::vector<IpAddress> dns_servers;  ///< Empty: guests get none.
  int guest_flows = 0;
  std::uint64_t guest_bandwidth = 0;  ///< bytes a second
  int guest_iops = 0;
  bool guest_agent = true;

  Architecture guest_architecture = kHostArchitecture;
  VirtTypeChoice virt_type = VirtTypeChoice::kAuto;
  /// Tells whether the operator has asked for emulation, by either of these two options.
  bool wants_emulation() const {
    return virt_type == VirtTypeChoice::kQemu || guest_architecture != kHostArchitecture;
  }
  std::string libvirt_uri;
  std::string console_address;
  bool has_console_ports = false;  ///< whether the operator has set that address
  struct {
    int first = 0;
    int last = 0;
  } console_ports;
  double cpu_overcommit_ratio = 0;
  double ram_overcommit_ratio = 0;  ///< 0: as the cluster has it
  std::uint64_t ram_reserve_mib = 0;
  std::uint64_t disk_reserve_gib = 0;
  std::size_t builds_in_flight = 0;
  int event_days = 0;
  std::chrono::seconds node_lost_grace{};
  std::chrono::seconds undo_time{};
  std::chrono::seconds agent_deadline{};

  std::uint64_t image_max_gib = 0;
  std::size_t blob_copies = 0;
  std::uint64_t upload_max_bytes = 0;
  std::chrono::seconds image_check_interval{};
  std::chrono::seconds image_stall_timeout{};
  images::FetchRules image_rules;

  /// Options without a value, each with the reason: NODE_IP while this host has no address, for
  /// which the daemon waits; and SQL_URL, if the command needs no database.
  std::map<std::string, std::string> missing;
  /// Options that are not set, and whose default depends on the host.
  std::set<std::string> detected;
};

/// Tells which options a command cannot do without.
enum class Needs : std::uint8_t {
  kNothing,         ///< It reads no options.
  kWhatIsReadable,  ///< It also runs if they are wrong.
  kOptions,         ///< SQL_URL may be missing or unusable.
  kGivenOptions,    ///< SQL_URL may be missing, but not unusable.
  kDatabase,
};

/// The text of a value, and where it was given.
struct Setting {
  std::string text;
  std::string origin;
};
using Settings = std::map<std::string, Setting, std::less<>>;  // By the option's name.

/// The flags that all commands have.
struct GlobalFlags {
  std::string config_file;  ///< Empty: the default one, which need not exist.
  Settings settings = {};
};

/// The options of one run of sf-node, and where they came from.
struct Invocation {
  Config config;
  std::string config_file;
  std::map<std::string, std::string> given;  ///< by flags and variables, and not by the file
  std::string description;  ///< a table of all options with their origins, and without secrets
};

using Environment = std::map<std::string, std::string>;

/// Reads flags, SHAKENFIST_* variables, the file and the defaults. For each option, the first of
/// these that has it counts. An unknown, invalid or contradictory setting is an error that names
/// its place and the solution.
Result<Invocation> ReadInvocation(const GlobalFlags& flags, Needs needs,
                                  const Environment& environment, const HostFacts& host);

Environment ReadEnvironment();

/// The options that must be the same on all nodes, with their values, as the file has them. They
/// include SQL_URL, so they are secret.
std::map<std::string, std::string> SharedOptions(const Config& config);

}  // namespace sf
