// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/picture_reader.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

#include "node/store/cache/node_use.h"
#include "node/store/instances/lab_deadlines.h"
#include "node/store/nodes/node_store.h"

namespace sf::store {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

// All rows are compared after a failure, and otherwise at this interval. That finds changes that
// were missed, because a transaction took more than 30 s or a clock jumped.
constexpr auto kWholePeriod = 300s;
constexpr char kLongAgo[] = "1971-01-01 00:00:00";

// For each changed row: the kind of its object, the object's key, the time of the change, and the
// row's own key. An interface is part of its instance. If the clock was set back, older rows are
// ahead of it, and all of them are listed. The time of an instance that is not ending has the
// suffix " live".
constexpr char kChanges[] =
    "SELECT 'now', '', CAST(NOW(6) AS CHAR), CAST(UNIX_TIMESTAMP(NOW(6)) AS CHAR)"
    " UNION ALL SELECT 'instance', uuid, CAST(CONCAT(changed_at,"
    " IF(state IN ('delete-wait', 'deleted'), '', ' live')) AS CHAR), uuid FROM instances"
    " WHERE changed_at >= LEAST(CAST(? AS DATETIME(6)), NOW(6)) - INTERVAL 30 SECOND"
    " UNION ALL SELECT 'instance', instance_uuid, CAST(changed_at AS CHAR), uuid FROM interfaces"
    " WHERE changed_at >= LEAST(CAST(? AS DATETIME(6)), NOW(6)) - INTERVAL 30 SECOND"
    " UNION ALL SELECT 'network', uuid, CAST(changed_at AS CHAR), uuid FROM networks"
    " WHERE changed_at >= LEAST(CAST(? AS DATETIME(6)), NOW(6)) - INTERVAL 30 SECOND"
    " UNION ALL SELECT 'namespace', name, CAST(changed_at AS CHAR), name FROM namespaces"
    " WHERE changed_at >= LEAST(CAST(? AS DATETIME(6)), NOW(6)) - INTERVAL 30 SECOND"
    " UNION ALL SELECT 'cluster', name, value, '' FROM cluster WHERE name IN ({})"
    " UNION ALL SELECT 'role', holder, CAST(term AS CHAR), '' FROM roles"
    " WHERE role = 'network-services'"
    // Changes whenever a group does.
    " UNION ALL SELECT 'groups', CAST(COUNT(*) AS CHAR), CAST(SUM(version) AS CHAR),"
    " CAST(MAX(created_at) AS CHAR) FROM instance_groups"
    " UNION ALL SELECT 'labs', CAST(SUM(CRC32(CONCAT_WS(' ', namespace, name_hash, delete_at)))"
    " AS CHAR), '', '' FROM lab_deadlines"
    " UNION ALL SELECT 'shared', CAST(SUM(CRC32(CONCAT_WS(' ', uuid, shared, shared_with_children,"
    " shared_from))) AS CHAR), '', '' FROM ({}) a"
    // Nodes have no time of their last change, because each heartbeat would set it.
    " UNION ALL SELECT 'nodes', CAST(SUM(CRC32(CONCAT_WS(' ', name, ip, gossip_port, pid, state,"
    " drained, mesh_key, public_ip, public_ip6, addresses4, addresses6,"
    " public_subnets, hardware))) AS CHAR), '', ''"
    " FROM nodes"
    // The tasks of one node. Its images are those that it was asked for, and those of instances to
    // build. Many instances may have the same image, so the database must begin with the node's.
    " UNION ALL SELECT 'image', source_url, '', CAST(refresh_asked_us AS CHAR) FROM artifacts"
    " WHERE fetch_node = ? AND live = 1"
    " UNION ALL SELECT STRAIGHT_JOIN 'image', a.source_url, a.state, '' FROM instances i"
    " JOIN instance_disks d ON d.instance_uuid = i.uuid"
    " JOIN artifacts a ON a.uuid = d.artifact_uuid"
    " WHERE i.node = ? AND i.state IN ('initial', 'creating')"
    " UNION ALL SELECT 'image', CONCAT('sf://blob/', uuid, '#sha256=', sha256), '', '' FROM blobs"
    " WHERE inspect_node = ?"
    " UNION ALL SELECT 'snapshot', s.instance_uuid, CAST(s.created_at AS CHAR),"
    " COALESCE(n.scheduled_for, '') FROM snapshots s"
    " LEFT JOIN named_snapshots n ON n.artifact_uuid = s.artifact_uuid"
    " WHERE s.node = ? AND s.state IN ('initial', 'creating')"
    " UNION ALL SELECT 'kept', CAST(SUM(CRC32(CONCAT_WS(' ', uuid, kept_until))) AS CHAR), '', ''"
    " FROM kept_disks WHERE node = ?"
    " UNION ALL SELECT 'operation', o.uuid, '', '' FROM agent_operations o"
    " JOIN instances i ON i.uuid = o.instance_uuid"
    " WHERE i.node = ? AND o.state IN ('queued', 'preflight', 'executing')";

/// Returns kChanges with the names of the cached settings.
std::string MakeChangesQuery() {
  std::vector<std::string> names;
  for (const Setting& setting : kSettings) {
    if (setting.caching.member != nullptr) names.push_back(fmt::format("'{}'", setting.name));
  }
  return fmt::format(kChanges, fmt::join(names, ", "), kSelectShared);
}

/// Calls `read` with the keys in groups of three fixed sizes, so that few statements are prepared.
/// A smaller group repeats its last key.
template <class Id, class Read>
Result<void> InGroups(const std::set<std::string>& keys, Read read) {
  constexpr std::size_t kFew = 16, kMany = 256;
  std::vector<Id> group;
  for (const std::string& key : keys) {
    group.emplace_back(key);
    if (group.size() < kMany) continue;
    TRY(read(std::exchange(group, {})));
  }
  if (group.empty()) return {};
  if (group.size() > 1) group.resize(group.size() <= kFew ? kFew : kMany, group.back());
  return read(group);
}

/// Adds to `gone` the keys of `map` that are not `present`.
template <class Map>
void AddMissing(const Map& map, const std::set<std::string>& present, std::set<std::string>& gone) {
  for (const auto& [id, record] : map) {
    if (!present.contains(id.value)) gone.insert(id.value);
  }
}

/// Returns whether the row is about the cluster.
bool TakeClusterRow(const Row& row, ClusterRows& cluster) {
  if (row.Text(0) == "role") {
    cluster.role_holder = NodeId(row.Text(1));
    cluster.role_term = static_cast<std::uint64_t>(row.Integer(2));
    return true;
  }
  if (row.Text(0) != "cluster") return false;
  if (const auto member = DescribeSetting(row.Text(1)).caching.member)
    cluster.*member = row.Text(2);
  return true;
}

/// Returns whether the row is a task.
bool TakeTask(const Row& row, Tasks& tasks) {
  const std::string& kind = row.Text(0);
  if (kind == "image") {
    tasks.images.push_back({row.Text(1), row.Text(2) == "created", row.Integer(3)});
  } else if (kind == "snapshot") {
    tasks.snapshots[InstanceId(row.Text(1))] = {row.Real(2), !row.Text(3).empty()};
  } else if (kind == "operation") {
    tasks.agent_operations.emplace(row.Text(1));
  } else {
    return false;
  }
  return true;
}

}  // namespace

Result<Picture> PictureReader::Read(const Picture& last, bool with_heartbeats) {
  const auto begun = Clock::now();
  const bool whole = begun >= whole_due_;
  const auto next_whole = whole ? begun + kWholePeriod : whole_due_;
  whole_due_ = begun;  // in case this fails
  Changes changes;
  Objects& objects = changes.objects;
  Picture picture;
  // If an instance is replaced between the list of changes and the reading of its row, the list
  // lacks its successor. The picture would then have neither, so the changes are listed again.
  const auto has_just_ended = [&](const std::string& uuid) {
    return changes.live_instances.contains(uuid) && !picture.instances.contains(InstanceId(uuid));
  };
  do {
    changes = TRY(ReadChanges(last, whole));
    TRY(AddUnlistedChanges(last, whole, changes));
    picture = last;
    TRY(RenewInstances(objects.instances, picture));
  } while (std::ranges::any_of(objects.instances, has_just_ended));
  TRY(RenewNetworks(objects.networks, picture));
  TRY(RenewKeys(objects.namespaces, picture));
  if (!objects.namespaces.empty()) {
    picture.trusted_by = TRY(store_.namespaces.TrustedBy());
    picture.children = TRY(store_.namespaces.Children());
  }
  const bool same_shared = changes.shared == shared_;
  if (whole || !same_shared) picture.shared = TRY(store_.artifacts.ListShared());
  const bool same_groups = changes.groups == groups_;
  // After a restore, other groups may have the same sums.
  if (whole || !same_groups) picture.groups = TRY(store_.groups.List({}));
  const bool same_nodes = changes.nodes == nodes_;
  const bool with_nodes = with_heartbeats || whole || !same_nodes;
  if (with_nodes) {
    picture.nodes = TRY(store_.nodes.ListWithoutUse());
    CountUse(picture);
  } else {
    for (const std::string& uuid : objects.instances) UpdateUse(last, InstanceId(uuid), picture);
  }
  const bool is_global = !same_nodes || changes.cluster != last.cluster;
  if (is_global) ++picture.global_changes;
  if (is_global || !same_groups || !same_shared || !objects.empty() || changes.tasks != last.tasks)
    ++picture.changes;

  picture.cluster = std::move(changes.cluster);
  picture.tasks = std::move(changes.tasks);
  picture.as_of = changes.epoch;
  if (whole) times_.clear();
  for (auto& [key, time] : changes.times) times_[key] = std::move(time);
  read_at_ = changes.now;
  groups_ = changes.groups;
  labs_ = changes.labs;
  kept_ = changes.kept;
  shared_ = changes.shared;
  nodes_ = changes.nodes;
  whole_due_ = next_whole;
  return picture;
}

Result<PictureReader::Changes> PictureReader::ReadChanges(const Picture& last, bool whole) const {
  static const std::string kQuery = MakeChangesQuery();
  const std::string since = whole ? kLongAgo : read_at_;
  Changes changes;
  for (const Row& row : TRY(store_.database.Query(kQuery, since, since, since, since, self_, self_,
                                                  self_, self_, self_, self_))) {
    const std::string& kind = row.Text(0);
    if (kind == "now") {
      changes.now = row.Text(2);
      changes.epoch = row.Real(3);
      continue;
    }
    if (kind == "groups") {
      changes.groups = fmt::format("{} {} {}", row.Text(1), row.Text(2), row.Text(3));
      continue;
    }
    if (kind == "nodes" || kind == "labs" || kind == "kept" || kind == "shared") {
      (kind == "nodes"  ? changes.nodes
       : kind == "labs" ? changes.labs
       : kind == "kept" ? changes.kept
                        : changes.shared) = row.Text(1);
      continue;
    }
    if (TakeClusterRow(row, changes.cluster) || TakeTask(row, changes.tasks)) continue;
    const auto of_kind = [&kind](Objects& objects) -> Keys& {
      return kind == "instance"  ? objects.instances
             : kind == "network" ? objects.networks
                                 : objects.namespaces;
    };
    of_kind(changes.present).insert(row.Text(1));
    if (row.Text(2).ends_with(" live")) changes.live_instances.insert(row.Text(1));
    const std::string key = kind + row.Text(3);
    const auto known = times_.find(key);
    if (known == times_.end() || known->second != row.Text(2)) {
      of_kind(changes.objects).insert(row.Text(1));
    }
    changes.times[key] = row.Text(2);
  }
  changes.tasks.kept_disks =
      changes.kept == kept_ ? last.tasks.kept_disks : TRY(store_.kept_disks.DeadlinesOn(self_));
  return changes;
}

Result<void> PictureReader::AddUnlistedChanges(const Picture& last, bool whole,
                                               Changes& changes) const {
  Objects& objects = changes.objects;
  if (whole) {
    AddMissing(last.instances, changes.present.instances, objects.instances);
    AddMissing(last.networks, changes.present.networks, objects.networks);
    AddMissing(last.keys, changes.present.namespaces, objects.namespaces);
  }
  // The reach of a network for jobs may be derived from the cluster's list.
  if (changes.cluster.default_reach != last.cluster.default_reach) {
    for (const auto& [id, network] : last.networks) {
      if (network->name == kJobsNetwork) objects.networks.insert(id.value);
    }
  }
  // A group may have passed to another lab file.
  if (changes.labs != labs_ || (!labs_.empty() && changes.groups != groups_))
    TRY(FindMovedDeadlines(last, objects.instances));
  return {};
}

Result<void> PictureReader::FindMovedDeadlines(const Picture& last, Keys& instances) const {
  const LabDeadlines deadlines = TRY(store_.database.OnOneConnection<LabDeadlines>(
      [](Session& session) { return LabDeadlines::Read(session, std::nullopt); }));
  for (const auto& [id, instance] : last.instances) {
    if (deadlines.Of(*instance) != instance->lab_deadline) instances.insert(id.value);
  }
  return {};
}

Result<void> PictureReader::RenewInstances(const Keys& uuids, Picture& picture) const {
  for (const std::string& uuid : uuids) picture.instances.erase(InstanceId(uuid));
  return InGroups<InstanceId>(uuids, [&](const std::vector<InstanceId>& group) -> Result<void> {
    for (Instance& instance : TRY(store_.instances.List({.among = group}))) {
      const InstanceId id = instance.uuid;
      picture.instances[id] = std::make_shared<const Kept<Instance>>(std::move(instance));
    }
    return {};
  });
}

Result<void> PictureReader::RenewNetworks(const Keys& uuids, Picture& picture) const {
  for (const std::string& uuid : uuids) picture.networks.erase(NetworkId(uuid));
  return InGroups<NetworkId>(uuids, [&](const std::vector<NetworkId>& group) -> Result<void> {
    for (Network& network : TRY(store_.networks.List({.among = group}))) {
      const NetworkId id = network.uuid;
      picture.networks[id] = std::make_shared<const Kept<Network>>(std::move(network));
    }
    return {};
  });
}

Result<void> PictureReader::RenewKeys(const Keys& names, Picture& picture) const {
  for (const std::string& name : names) {
    const NamespaceId id(name);
    auto keys = store_.namespaces.Keys(id);
    if (keys) {
      picture.keys[id] = *std::move(keys);
    } else if (keys.error().code == Code::kNotFound) {
      picture.keys.erase(id);
    } else {
      return std::unexpected(keys.error());
    }
  }
  return {};
}

}  // namespace sf::store
