// SPDX-License-Identifier: Apache-2.0
#include "net/services_folder.h"

#include <sys/stat.h>

#include <ctime>
#include <set>
#include <system_error>
#include <utility>

#include "net/nat_rules.h"
#include "net/services/dnsmasq_user.h"
#include "node/base/file.h"
#include "node/base/uuid.h"

namespace sf::net {
namespace {

namespace fs = std::filesystem;

constexpr char kServices[] = "services.json";
constexpr char kEgress[] = "egress.nft";
constexpr char kHeartbeat[] = "heartbeat.json";
constexpr char kStatus[] = "status.json";
constexpr std::size_t kMaxFile = 16 << 20;  // 65,536 guests of 200 bytes
constexpr char kLocalNames[] = "local";

Result<std::string> ReadFile(const fs::path& path) { return ReadWhole(path, kMaxFile); }

// Readable by the owner only, because one of the files contains a key.
Result<void> WriteFile(const fs::path& path, std::string_view text) {
  return WriteWhole(path, text, Readable::kByOwner, Durability::kOrdinary);
}

/// Returns whether the file was written, which is not needed if it has this text already.
Result<bool> WriteIfOther(const fs::path& path, std::string_view text) {
  if (const auto is = ReadFile(path); is && *is == text) return false;
  TRY(WriteFile(path, text));
  return true;
}

/// The same, for a file that dnsmasq reads.
Result<bool> WriteIfOther(const fs::path& path, std::string_view text, const DnsmasqUser& user) {
  if (const auto is = ReadFile(path); is && *is == text && user.CanRead(path)) return false;
  TRY(user.WriteFile(path, text, DnsmasqUser::Access::kRead));
  return true;
}

fs::path FileOf(const fs::path& folder, const NetworkId& network, std::string_view kind) {
  return folder / fmt::format("{}.{}", network.value, kind);
}

/// Changes when the file is replaced. It is empty if there is none.
std::string StampOf(const fs::path& path) {
  struct stat file = {};
  if (::stat(path.c_str(), &file) != 0) return {};
  return fmt::format("{} {}.{:09}", file.st_ino, file.st_mtim.tv_sec, file.st_mtim.tv_nsec);
}

/// Adds the network to the message of an error.
template <class T>
Result<T> Named(const NetworkId& network, Result<T> result) {
  if (!result) result.error().message = fmt::format("{}: {}", network, result.error().message);
  return result;
}

}  // namespace

Result<void> ServicesFolder::Write(WantedServices services,
                                   const std::vector<WantedNetwork>& networks,
                                   const Templates& templates, const Shield& shield,
                                   const std::optional<std::set<NetworkId>>& changed) {
  // A daemon before this one, or a failed call, may have written only some of the files.
  const auto last = std::exchange(written_, std::nullopt);
  const auto before = ReadFile(path_ / kServices);
  const auto old = before ? ParseWantedServices(*before) : WantedServices{};
  if (old && old->cluster_id == services.cluster_id && old->term > services.term) {
    return Fail(Code::kConflict, "{}: term {} is older than the current term {}", path_.string(),
                services.term, old->term);
  }
  const std::string egress_rules =
      TRY(EgressRules(services.cluster_id, services.egress, shield, templates)) +
      TRY(PublishRules(services.cluster_id, services.egress, networks, templates));
  const bool compares_all = !changed || !last || !before || last->egress != services.egress;
  bool wrote = TRY(WriteIfOther(path_ / kEgress, egress_rules)) || !last;
  for (const WantedNetwork& network : networks) {
    services.networks.push_back(network.uuid);
    if (compares_all || changed->contains(network.uuid))
      wrote |= TRY(WriteNetwork(network, services.egress, templates, /*renews_stamp=*/!last));
  }
  // Written last, and whenever another file has changed, because sf-services watches this one.
  const std::string text = ToJson(services);
  if (wrote || before != text) TRY(WriteFile(path_ / kServices, text));
  if (compares_all || last->networks != services.networks) RemoveNetworksExcept(services.networks);
  written_ = std::move(services);
  return {};
}

Result<bool> ServicesFolder::WriteNetwork(const WantedNetwork& network, const WantedEgress& egress,
                                          const Templates& templates, bool renews_stamp) const {
  const NetworkId& uuid = network.uuid;
  const std::string conf = TRY(DnsmasqConf(network, FileOf(inside_, uuid, "hosts"),
                                           FileOf(inside_, uuid, "names"), templates));
  const DnsmasqUser user(network.vni);
  bool wrote = TRY(WriteIfOther(FileOf(path_, uuid, "hosts"), DnsmasqHosts(network), user));
  wrote |= TRY(WriteIfOther(FileOf(path_, uuid, "names"), DnsmasqNames(network), user));
  wrote |= TRY(WriteIfOther(FileOf(path_, uuid, kLocalNames), DnsmasqLocalNames(network), user));
  wrote |= TRY(WriteIfOther(FileOf(path_, uuid, "conf"), conf, user));
  if (network.floating_gateway) {
    const std::string rules = TRY(GatewayRules(network, templates, egress));
    wrote |= TRY(WriteIfOther(FileOf(path_, uuid, "nft"), rules));
  }
  // This file gives the network its stamp, so it comes last.
  if (!wrote && !renews_stamp) return WriteIfOther(FileOf(path_, uuid, "json"), ToJson(network));
  TRY(WriteFile(FileOf(path_, uuid, "json"), ToJson(network)));
  return true;
}

void ServicesFolder::RemoveNetworksExcept(const std::vector<NetworkId>& networks) const {
  const std::set<NetworkId> kept(networks.begin(), networks.end());
  std::error_code failure;
  for (const auto& entry : fs::directory_iterator(path_, failure)) {
    const NetworkId uuid(entry.path().stem().string());
    if (!kept.contains(uuid) && IsUuid(uuid.value)) fs::remove(entry.path(), failure);
  }
}

Result<void> ServicesFolder::WriteHeartbeat(const Heartbeat& heartbeat) {
  return WriteFile(path_ / kHeartbeat, ToJson(heartbeat));
}

Result<ServicesStatus> ServicesFolder::ReadStatus() const {
  return ParseServicesStatus(TRY(ReadFile(path_ / kStatus)));
}

Result<ServicesFolder::Contents> ServicesFolder::Read(
    const std::map<NetworkId, Network>& known) const {
  Contents contents;
  contents.services = TRY(ParseWantedServices(TRY(ReadFile(path_ / kServices))));
  contents.egress_rules = TRY(ReadFile(path_ / kEgress));
  for (const NetworkId& uuid : contents.services.networks) {
    if (auto network = Named(uuid, ReadNetwork(uuid, known))) {
      contents.networks[uuid] = *std::move(network);
    } else {
      contents.errors[uuid] = std::move(network).error();
    }
  }
  return contents;
}

Result<ServicesFolder::Network> ServicesFolder::ReadNetwork(
    const NetworkId& uuid, const std::map<NetworkId, Network>& known) const {
  Network network;
  network.stamp = StampOf(FileOf(path_, uuid, "json"));
  const auto old = known.find(uuid);
  if (old != known.end() && old->second.stamp == network.stamp) return old->second;
  network.wanted = TRY(ParseWantedNetwork(TRY(ReadFile(FileOf(path_, uuid, "json")))));
  network.conf = TRY(ReadFile(FileOf(path_, uuid, "conf")));
  network.hosts = TRY(ReadFile(FileOf(path_, uuid, "hosts")));
  network.names = TRY(ReadFile(FileOf(path_, uuid, "names")));
  network.local_names = TRY(ReadFile(FileOf(path_, uuid, kLocalNames)));
  if (network.wanted.floating_gateway) network.rules = TRY(ReadFile(FileOf(path_, uuid, "nft")));
  if (network.wanted.uuid != uuid) return Fail(Code::kInvalid, "it is {}", network.wanted.uuid);
  return network;
}

std::string ServicesFolder::Stamp() const { return StampOf(path_ / kServices); }

Result<Heartbeat> ServicesFolder::ReadHeartbeat(BootTime now) const {
  return ParseHeartbeat(TRY(ReadFile(path_ / kHeartbeat)), now);
}

Result<void> ServicesFolder::WriteStatus(const ServicesStatus& status) {
  return WriteFile(path_ / kStatus, ToJson(status));
}

fs::path ServicesFolder::ConfFile(const NetworkId& network) const {
  return FileOf(path_, network, "conf");
}

fs::path ServicesFolder::LeaseFile(const NetworkId& network) const {
  return FileOf(path_, network, "leases");
}

fs::path ServicesFolder::LocalNamesFile(const NetworkId& network) const {
  return FileOf(path_, network, kLocalNames);
}

BootTime BootTimeNow() {
  timespec now = {};
  ::clock_gettime(CLOCK_BOOTTIME, &now);
  return std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec);
}

}  // namespace sf::net
