// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/scheduler.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "node/control/instances/affinity.h"
#include "node/model/lot.h"
#include "node/types/error.h"

namespace sf {
namespace {

using nlohmann::json;

/// If all images are cached, that counts as much as so many percent of room. With more, one node
/// would be full before another fetches the image. With less, every node would fetch every image.
constexpr std::int64_t kCacheWorth = 10;
// In a large cluster, the events of instances and errors do not contain more nodes than this.
constexpr std::size_t kMaxNodesTold = 100;
constexpr std::size_t kMaxNodesInError = 10;

/// A node that may be chosen, and the values for its rank.
struct Candidate {
  const NodeRecord* node = nullptr;
  const MemberView* member = nullptr;  ///< null: gossip does not know it
  bool can_build = true;
  bool has_few_cpus = false;
  std::string unmet_affinity;  ///< which requirement it does not meet; empty if it meets all
  std::string lacks_bridge;
  std::vector<PciDevice> free_devices;
  std::int64_t affinity = 0;
  std::int64_t members = 0;  ///< of the same group that it has
  std::int64_t images_cached = 0;
  std::int64_t room_percent = 0;  ///< that would be left of the scarcest resource
  std::string_view scarcest;
  std::uint64_t chance = 0;
};

struct Filter {
  std::string_view name;
  /// Why the node cannot take the instance; empty if it can.
  std::string (*objection)(const Instance& wanted, const Candidate& candidate);
};

std::string Lacks(std::int64_t wanted, std::int64_t used, std::int64_t limit,
                  std::string_view noun) {
  if (used + wanted <= limit) return "";
  return fmt::format("has {} of {} {} free", std::max<std::int64_t>(limit - used, 0), limit, noun);
}

constexpr std::string_view kAffinityFilter = "affinity";

constexpr std::string_view kBridgeFilter = "bridge";
constexpr std::string_view kWindowsFilter = "windows";
constexpr std::string_view kDevicesFilter = "devices";
constexpr std::string_view kFreeDevicesFilter = "free_devices";

std::string LacksDevices(const Instance& wanted, const Candidate& candidate) {
  const std::vector<PciDevice>& devices = candidate.node->hardware.devices;
  if (ChooseDevices(wanted.spec.devices, devices)) return "";
  for (const PciDevice& device : devices) {
    if (!device.problem.empty() &&
        std::ranges::contains(wanted.spec.devices, device.functions.front().model))
      return fmt::format("cannot pass through {}, because {}", device.Title(), device.problem);
  }
  return fmt::format("does not have {}", fmt::join(wanted.spec.devices, " and "));
}

std::int64_t MemoryOn(const NodeRecord& node, const Instance& wanted) {
  const std::int64_t memory_mb = wanted.spec.memory_mb;
  return memory_mb + (wanted.spec.devices.empty() ? 0 : node.hardware.SurchargeFor(memory_mb));
}

/// Returns the capacity that is not available to `wanted`. An instance that is created off under
/// stop-after claims no CPUs or memory yet, but must fit on that node when it is empty.
Capacity InTheWayOf(const Instance& wanted, const NodeRecord& node) {
  return ClaimsCpus(wanted) ? node.used : Capacity{.disk_gb = node.used.disk_gb};
}

/// Most requests pass only the filters for state and room.
bool Concerns(const Filter& filter, const Instance& wanted, const Affinity& affinity,
              const std::vector<Candidate>& candidates) {
  if (filter.name == kBridgeFilter)
    return std::ranges::any_of(candidates,
                               [](const Candidate& one) { return !one.lacks_bridge.empty(); });
  if (filter.name == kAffinityFilter) return affinity.has_requirements();
  if (filter.name == kWindowsFilter) return wanted.spec.windows;
  return !wanted.spec.devices.empty() ||
         (filter.name != kDevicesFilter && filter.name != kFreeDevicesFilter);
}

// The holder of a device also takes room, so a busy device is found before a lack of room.
constexpr std::array<Filter, 10> kFilters = {{
    {"state",
     [](const Instance&, const Candidate& candidate) -> std::string {
       if (candidate.node->state == "created") return "";
       // For a missing node, gossip knows the state more precisely.
       const bool gone =
           candidate.member && candidate.member->state >= gossip::MemberState::kUnreachable;
       return fmt::format("is {}", gone ? ToString(candidate.member->state)
                                        : std::string_view(candidate.node->state));
     }},
    {"drained",
     [](const Instance&, const Candidate& candidate) -> std::string {
       return candidate.node->drained ? "is drained" : "";
     }},
    {kBridgeFilter,
     [](const Instance&, const Candidate& candidate) { return candidate.lacks_bridge; }},
    {kAffinityFilter,
     [](const Instance&, const Candidate& candidate) { return candidate.unmet_affinity; }},
    {kWindowsFilter,
     [](const Instance&, const Candidate& candidate) {
       const std::string& problem = candidate.node->hardware.windows_problem;
       return problem.empty() ? problem : "cannot run Windows, because " + problem;
     }},
    {kDevicesFilter, &LacksDevices},
    {kFreeDevicesFilter,
     [](const Instance& wanted, const Candidate& candidate) -> std::string {
       if (ChooseDevices(wanted.spec.devices, candidate.free_devices)) return "";
       return fmt::format("has no free {}", fmt::join(wanted.spec.devices, " and "));
     }},
    {"cpus",
     [](const Instance& wanted, const Candidate& candidate) {
       const NodeRecord& node = *candidate.node;
       return Lacks(wanted.spec.cpus, InTheWayOf(wanted, node).cpus, node.limit.cpus, "CPUs");
     }},
    {"memory",
     [](const Instance& wanted, const Candidate& candidate) {
       const NodeRecord& node = *candidate.node;
       return Lacks(MemoryOn(node, wanted), InTheWayOf(wanted, node).memory_mb + node.overhead_mb,
                    node.limit.memory_mb, "MB of memory");
     }},
    {"disk",
     [](const Instance& wanted, const Candidate& candidate) {
       const NodeRecord& node = *candidate.node;
       return Lacks(DiskTotalGb(wanted), node.used.disk_gb, node.limit.disk_gb, "GB of disk");
     }},
}};

std::vector<Candidate> Candidates(const Instance& wanted, const Affinity& affinity,
                                  const PlacementPicture& picture) {
  std::vector<Candidate> candidates;
  for (const NodeRecord& node : picture.nodes) {
    if (wanted.spec.placed_on && node.name != *wanted.spec.placed_on) continue;
    Candidate& candidate = candidates.emplace_back();
    candidate.node = &node;
    candidate.member = picture.cluster.Find(node.name);
    candidate.can_build = CanBuild(picture.cluster, node.name);
    candidate.has_few_cpus = node.hardware.HasFewerCpusThan(wanted.spec.cpus);
    candidate.unmet_affinity = affinity.Objection(node.name, picture.neighbours);
    for (const std::string& bridge : picture.bridges) {
      if (candidate.lacks_bridge.empty())
        candidate.lacks_bridge = node.hardware.LacksBridge(bridge);
    }
    if (!wanted.spec.devices.empty())
      candidate.free_devices = FreeDevices(node.name, node.hardware, picture.holders);
    candidate.chance = Lot(node.name, wanted.uuid.value);
  }
  return candidates;
}

std::vector<std::uint32_t> ImageMarks(const Instance& wanted) {
  std::vector<std::uint32_t> marks;
  for (const InstanceDisk& disk : DisksToMake(wanted)) {
    if (disk.url.empty()) continue;
    // The placement's event must not tell whether somebody has a file with a URL's checksum.
    const bool is_blob = disk.url.starts_with("sf://");
    marks.push_back(gossip::ImageMark(is_blob ? disk.url : disk.url.substr(0, disk.url.find('#'))));
  }
  return marks;
}

void Rate(const Instance& wanted, const std::vector<std::uint32_t>& images, Candidate& candidate) {
  const Capacity& limit = candidate.node->limit;
  // Stopped instances count here, or they would pile up on one node, and could not all start.
  Capacity used = candidate.node->used;
  used += candidate.node->released;
  candidate.room_percent = 100;
  const auto rate = [&](std::int64_t take, std::int64_t taken, std::int64_t all,
                        std::string_view noun) {
    if (take == 0) return;
    const std::int64_t percent = (all - taken - take) * 100 / all;  // filters ensure all >= take
    if (!candidate.scarcest.empty() && percent >= candidate.room_percent) return;
    candidate.room_percent = percent;
    candidate.scarcest = noun;
  };
  rate(wanted.spec.cpus, used.cpus, limit.cpus, "cpus");
  rate(MemoryOn(*candidate.node, wanted) + candidate.node->overhead_mb, used.memory_mb,
       limit.memory_mb, "memory");
  rate(DiskTotalGb(wanted), used.disk_gb, limit.disk_gb, "disk");
  if (!candidate.member || !candidate.member->advert) return;
  const auto& cached = candidate.member->advert->images;
  candidate.images_cached = std::ranges::count_if(
      images, [&cached](std::uint32_t mark) { return cached.contains(mark); });
}

/// Lower is better.
auto Rank(const Candidate& candidate, std::size_t images) {
  const bool in_doubt =
      candidate.member && candidate.member->state == gossip::MemberState::kSuspect;
  const std::int64_t cached =
      images == 0 ? 0 : kCacheWorth * candidate.images_cached / static_cast<std::int64_t>(images);
  return std::tuple(!candidate.can_build, in_doubt, -candidate.affinity, candidate.members,
                    candidate.has_few_cpus, -(candidate.room_percent + cached), candidate.chance,
                    std::string_view(candidate.node->name.value));
}

std::string Why(const Instance& wanted, const Candidate& candidate, std::size_t images) {
  std::string why = fmt::format("{} % of its {} left", candidate.room_percent, candidate.scarcest);
  if (candidate.node->released.cpus > 0) why += " if its stopped instances ran";
  if (images > 0) {
    why += fmt::format(", {} of {} images cached there", candidate.images_cached, images);
  }
  if (wanted.metadata.contains("affinity")) {
    why += fmt::format(", affinity {}", candidate.affinity);
  }
  if (candidate.members > 0) why += fmt::format(", {} of its group there", candidate.members);
  if (candidate.has_few_cpus)
    why += fmt::format(", only {} real CPUs", candidate.node->hardware.cpus);
  if (!candidate.can_build) why += ", but it cannot build instances now";
  return why;
}

json Names(const std::vector<Candidate>& candidates) {
  json names = json::array();
  for (const Candidate& candidate : candidates) {
    if (names.size() == kMaxNodesTold) break;
    names.push_back(candidate.node->name.value);
  }
  return names;
}

/// The nodes that passed the filters, and why the others did not.
struct Filtered {
  std::vector<Candidate> left;
  json filters = json::array();
  json left_out = json::array();
  std::string objections;
  std::string_view last_to_object;  ///< the name of a filter
  bool has_busy_device = false;
};

Filtered ApplyFilters(const Instance& wanted, const Affinity& affinity,
                      std::vector<Candidate> candidates) {
  Filtered result;
  std::size_t out = 0;
  for (const Filter& filter : kFilters) {
    if (!Concerns(filter, wanted, affinity, candidates)) continue;
    std::erase_if(candidates, [&](const Candidate& candidate) {
      const std::string why = filter.objection(wanted, candidate);
      if (why.empty()) return false;
      result.last_to_object = filter.name;
      result.has_busy_device |= filter.name == kFreeDevicesFilter;
      const std::string& name = candidate.node->name.value;
      if (++out <= kMaxNodesInError) {
        result.objections += fmt::format("{}{} {}", out == 1 ? "" : ", ", name, why);
      }
      if (out <= kMaxNodesTold) {
        result.left_out.push_back({{"node", name}, {"filter", filter.name}, {"why", why}});
      }
      return true;
    });
    result.filters.push_back(
        {{"filter", filter.name}, {"left_over", candidates.size()}, {"nodes", Names(candidates)}});
  }
  if (out > kMaxNodesInError) {
    result.objections += fmt::format(" and {} more", out - kMaxNodesInError);
  }
  result.left = std::move(candidates);
  return result;
}

/// The error for a request that no node has passed.
std::unexpected<Error> NoNodeFor(const Instance& wanted, const Filtered& filtered) {
  const std::string& objections = filtered.objections;
  if (filtered.last_to_object == kAffinityFilter) {
    return InField("metadata.affinity",
                   Fail(Code::kConflict, "no node meets the requirements of metadata.affinity: {}",
                        objections));
  }
  if (filtered.has_busy_device)
    return Because(Reason::kDeviceBusy,
                   Fail(Code::kNoCapacity, "the device is busy: {}", objections));
  if (filtered.last_to_object == kDevicesFilter) {
    return InField("devices", Fail(Code::kNoCapacity,
                                   "no node provides the requested device: {}; see sf node devices",
                                   objections));
  }
  if (filtered.last_to_object == kBridgeFilter)
    return InField("network", Fail(Code::kNoCapacity,
                                   "no node can connect the instance to its LAN: {}", objections));
  if (filtered.last_to_object == kWindowsFilter)
    return InField("windows",
                   Fail(Code::kNoCapacity, "no node can run the instance: {}", objections));
  return Fail(Code::kNoCapacity,
              "no node has capacity for {} CPU{}, {} MB of memory and {} GB of disk{}{}",
              wanted.spec.cpus, wanted.spec.cpus == 1 ? "" : "s", wanted.spec.memory_mb,
              DiskTotalGb(wanted), objections.empty() ? "" : ": ", objections);
}

Result<void> CheckTakesInstances(const Instance& wanted, const Candidate& candidate) {
  const NodeId& node = candidate.node->name;
  if (const std::string down = kFilters[0].objection(wanted, candidate); !down.empty())
    return Fail(Code::kNotFound, "node {} not found among the available nodes: it {}", node, down);
  if (candidate.node->drained)
    return Fail(Code::kConflict, "node {} is drained, and does not accept new instances", node);
  return {};
}

/// A shortage is temporary if a node would take the instance when it is up, undrained and empty.
std::unexpected<Error> AddShortage(Error refusal, const Instance& wanted, const Affinity& affinity,
                                   const PlacementPicture& picture) {
  std::vector<NodeRecord> emptied = picture.nodes;
  for (NodeRecord& node : emptied) {
    if (node.state != "deleted") node.state = "created";
    node.drained = false;
    node.used = {};
  }
  const PlacementPicture best{emptied, picture.cluster, picture.neighbours, {},
                              {},      picture.bridges};
  if (!ApplyFilters(wanted, affinity, Candidates(wanted, affinity, best)).left.empty()) {
    refusal.shortage =
        refusal.reason == Reason::kDeviceBusy ? Shortage::kDevice : Shortage::kCapacity;
  } else if (refusal.code == Code::kNoCapacity) {
    refusal.shortage = Shortage::kPermanent;
  }
  return std::unexpected(std::move(refusal));
}

}  // namespace

Result<Placement> Place(const Instance& wanted, const PlacementPicture& picture) {
  const Affinity affinity(wanted.metadata);
  std::vector<Candidate> candidates = Candidates(wanted, affinity, picture);
  if (const auto& node = wanted.spec.placed_on) {
    if (candidates.empty())
      return InField("placed_on", Fail(Code::kNotFound, "node {} not found", *node));
    if (const auto open = CheckTakesInstances(wanted, candidates[0]); !open)
      return InField("placed_on", AddShortage(open.error(), wanted, affinity, picture));
  }
  Filtered filtered = ApplyFilters(wanted, affinity, std::move(candidates));
  std::vector<Candidate>& left = filtered.left;
  if (left.empty())
    return AddShortage(NoNodeFor(wanted, filtered).error(), wanted, affinity, picture);
  const auto images = ImageMarks(wanted);
  const auto scores = affinity.Scores(picture.neighbours);
  for (Candidate& candidate : left) {
    Rate(wanted, images, candidate);
    const auto score = scores.find(candidate.node->name);
    if (score != scores.end()) candidate.affinity = score->second;
    const auto members = picture.members.find(candidate.node->name);
    if (members != picture.members.end()) candidate.members = members->second;
  }
  std::ranges::sort(left, {}, [&](const Candidate& one) { return Rank(one, images.size()); });

  Placement placement;
  json ranked = json::array();
  for (const Candidate& candidate : left) {
    placement.ranked.push_back({candidate.node->name, Why(wanted, candidate, images.size())});
    if (ranked.size() == kMaxNodesTold) continue;
    ranked.push_back({{"node", candidate.node->name.value},
                      {"why", placement.ranked.back().why},
                      {"affinity", candidate.affinity},
                      {"images_cached", candidate.images_cached},
                      {"room_percent", candidate.room_percent}});
  }
  placement.reasons = {{"filters", std::move(filtered.filters)},
                       {"left_out", std::move(filtered.left_out)},
                       {"ranked", std::move(ranked)}};
  return placement;
}

}  // namespace sf
