// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "net/nat_rules.h"
#include "net/services_spec.h"
#include "node/base/result.h"
#include "templates/render.h"

namespace sf::net {

/// The folder by which the daemon and sf-services communicate. The daemon writes the wanted state
/// and its heartbeat. sf-services, in its container, reads these and writes its status. Files are
/// replaced as a whole. They need not survive a power failure, because all are written again.
///
/// Thread: worker, one at a time on each side.
class ServicesFolder {
 public:
  /// Where sf-services usually sees the folder.
  static constexpr char kInContainer[] = "/services";

  /// `inside` is the path by which sf-services sees the folder. dnsmasq's files use it.
  explicit ServicesFolder(std::filesystem::path path, std::filesystem::path inside = kInContainer)
      : path_(std::move(path)), inside_(std::move(inside)) {}

  const std::filesystem::path& path() const { return path_; }

  /// Writes `services` and its `networks`. Unchanged files are not touched, and files of networks
  /// that are no longer wanted are removed. kConflict: the folder has a higher term.
  /// With `changed`, it trusts the files that it has written for all other networks.
  Result<void> Write(WantedServices services, const std::vector<WantedNetwork>& networks,
                     const Templates& templates, const Shield& shield = {},
                     const std::optional<std::set<NetworkId>>& changed = {});
  Result<void> WriteHeartbeat(const Heartbeat& heartbeat);
  Result<ServicesStatus> ReadStatus() const;  ///< kNotFound: none was written yet

  /// One network, with the files for its dnsmasq and its packet filter.
  struct Network {
    WantedNetwork wanted;
    std::string conf;
    std::string hosts;
    std::string names;
    std::string local_names;
    std::string rules;       ///< empty without NAT
    std::string stamp = {};  ///< Changes whenever one of its files does.
    auto operator<=>(const Network&) const = default;
  };
  struct Contents {
    WantedServices services;
    std::string egress_rules;
    std::map<NetworkId, Network> networks;
    std::map<NetworkId, Error> errors;  ///< networks with invalid files
  };
  /// Takes a network from `known` if its files have not changed since.
  Result<Contents> Read(const std::map<NetworkId, Network>& known = {}) const;
  /// Changes whenever Write() changes anything. Empty if nothing was written yet.
  std::string Stamp() const;
  Result<Heartbeat> ReadHeartbeat(BootTime now) const;
  Result<void> WriteStatus(const ServicesStatus& status);

  std::filesystem::path ConfFile(const NetworkId& network) const;
  std::filesystem::path LeaseFile(const NetworkId& network) const;
  std::filesystem::path LocalNamesFile(const NetworkId& network) const;

 private:
  /// Returns whether its stamp has changed, which `renews_stamp` forces.
  Result<bool> WriteNetwork(const WantedNetwork& network, const WantedEgress& egress,
                            const Templates& templates, bool renews_stamp) const;
  void RemoveNetworksExcept(const std::vector<NetworkId>& networks) const;
  Result<Network> ReadNetwork(const NetworkId& uuid,
                              const std::map<NetworkId, Network>& known) const;

  std::filesystem::path path_;
  std::filesystem::path inside_;
  std::optional<WantedServices> written_;  ///< by the last Write(), if that succeeded
};

/// The current CLOCK_BOOTTIME.
BootTime BootTimeNow();

}  // namespace sf::net
