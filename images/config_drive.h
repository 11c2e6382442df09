// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/id.h"
#include "node/base/result.h"

namespace sf::images {

/// A NIC, as the guest should configure it.
struct ConfigDriveInterface {
  std::string mac;
  int mtu = 1450;
  bool dhcp = true;  ///< false: the address below, or none if that is empty
  std::string ipv4;  ///< dotted quad, may be empty
  int prefix = 24;
  // These three may be empty. With DHCP, guests get them from there.
  std::string gateway;
  std::vector<std::string> dns_servers = {};
  std::string search_domain = {};
  bool has_ipv6 = false;  ///< The guest follows router advertisements.
};

/// An instance reads this at boot. The texts are from users: valid UTF-8 with any content.
struct ConfigDriveSpec {
  InstanceId uuid;
  std::string name;
  std::string hostname;
  NamespaceId owner;
  std::string availability_zone;
  std::vector<std::string> ssh_keys;     ///< public keys, a line each
  std::optional<std::string> user_data;  ///< decoded
  nlohmann::json metadata = nlohmann::json::object();
  std::vector<ConfigDriveInterface> interfaces;
  bool has_agent = false;           ///< Its vendor data starts images/agent/guest_agent.py.
  std::string password_hash;        ///< Its vendor data gives it to the default user; may be empty.
  bool skips_rsa_host_key = false;  ///< Its vendor data asks for the other types only.
  bool starts_user_manager = false;  ///< The agent starts the login user's systemd after the boot.
  bool may_be_copy = false;          ///< Its vendor data replaces the machine ID of another guest.
};

/// Writes the drive (OpenStack's layout, volume label config-2). Replaces a file at `path`.
Result<void> WriteConfigDrive(const std::filesystem::path& path, const ConfigDriveSpec& spec);

/// Removes the SSH keys from the drive that the text `wanted` lacks. It changes the file in place,
/// and moves nothing in it, because QEMU keeps it open through the reboots of its guest.
Result<void> RemoveOtherSshKeys(const std::filesystem::path& path, std::string_view wanted);

}  // namespace sf::images
