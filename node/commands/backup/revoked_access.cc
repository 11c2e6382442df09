// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/revoked_access.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "node/base/number.h"
#include "node/base/text.h"
#include "node/cluster/backup.h"
#include "node/cluster/cluster_secrets.h"
#include "node/commands/backup/closed_ports.h"
#include "node/daemon/settings.h"
#include "node/store/cache/picture_file.h"

namespace sf {
namespace {

using nlohmann::json;

/// Returns the cluster of the cached rows, or an empty text. Earlier releases also saved the rows
/// of a database that was lost and came up empty, but those lack this node.
std::string ClusterOfCache(const Config& config, const store::Picture& cache) {
  const auto secrets = RecallSecrets(config);
  if (!secrets || !std::ranges::contains(cache.nodes, NodeId(config.node_name), &NodeRecord::name))
    return "";
  return secrets->cluster_id;
}

/// Filters the rows while they are loaded. So an interrupted restore leaves no revoked key behind,
/// and the schema may be an old one.
class AccessFilter {
 public:
  explicit AccessFilter(const Config& config)
      : cache_(store::RecallPicture(config.storage_path)),
        cluster_id_(ClusterOfCache(config, cache_)),
        cached_at_(fmt::format("{:%Y-%m-%dT%H:%M:%SZ}",
                               fmt::gmtime(static_cast<std::time_t>(cache_.as_of)))),
        closed_ports_(cache_) {}

  bool Keeps(const BackupHead& head, json& part) {
    if (part.is_object()) table_ = part;
    if (part.is_object() || !HasNewerCache(head)) return true;
    BackupRow row(table_, part);
    closed_ports_.Narrow(row, head.schema);
    // The provider may have been replaced or turned off since.
    if (row.IsOf("cluster") && row.Get("name") == "sso") row.Set("value", cache_.cluster.sso);
    if (row.IsOf("artifacts") && cache_.shared) NarrowSharing(row, *cache_.shared);
    if (row.IsOf("namespace_keys") || row.IsOf("lesser_keys")) return KeepsKey(row);
    return !row.IsOf("namespace_trust") || KeepsTrust(row);
  }

  const ClosedPorts& closed_ports() const { return closed_ports_; }

  void Report(const BackupHead& head) const {
    if (!HasNewerCache(head)) {
      fmt::print(stderr,
                 "Warning: any key or trust that was removed after the backup is valid again, and "
                 "any port that was closed is open again, because this machine has no newer "
                 "records of the cluster. Check which images are shared, too.\n");
      return;
    }
    fmt::print("Compared the keys, trusts and ports with this node's cache of {}.\n", cached_at_);
    for (const std::string& line : left_out_) fmt::print("Left out {}.\n", line);
    for (const std::string& line : closed_ports_.narrowed())
      fmt::print("Narrowed the {}, as was done after the backup.\n", line);
    for (const NamespaceId& name : lost_a_key_) {
      if (has_usable_key_.contains(name)) continue;
      fmt::print(
          "Namespace {0} has no key left{1}. Once the nodes are up, run: sudo sf --local namespace "
          "add-key {0} KEYNAME -\n",
          name, has_key_.contains(name) ? ", except read-only or expired ones" : "");
    }
  }

 private:
  // Both times are by the database's clock, and sort as text.
  bool HasNewerCache(const BackupHead& head) const {
    return cluster_id_ == head.cluster_id && cached_at_ >= head.taken_at;
  }

  // The successor of a replaced key is not added: the namespace may have another owner by now.
  bool KeepsKey(BackupRow row) {
    const NamespaceId owner(row.Get("namespace"));
    const std::string name = row.Get("name");
    const NamespaceKey* const key = cache_.FindKey(owner, name);
    if (key == nullptr || key->nonce != row.Get("nonce")) {
      left_out_.push_back(fmt::format("key {} of namespace {}, which was {} after the backup", name,
                                      owner, key == nullptr ? "deleted" : "replaced"));
      lost_a_key_.insert(owner);
      return false;
    }
    row.Set("hash", key->hash);  // A person's first login may have linked her key since.
    has_key_.insert(owner);
    if (!key->read_only && (key->expires_at == 0 || key->expires_at > std::time(nullptr)))
      has_usable_key_.insert(owner);
    return true;
  }

  void NarrowSharing(BackupRow row, const std::vector<Sharing>& shared) {
    const auto found = std::ranges::find(shared, ArtifactId(row.Get("uuid")), &Sharing::artifact);
    // If it was shared again later, the versions before that are private.
    const bool is_same =
        found != shared.end() &&
        found->first_version <= ToNumber<std::int64_t>(row.Get("shared_from")).value_or(0);
    const Sharing now = is_same ? *found : Sharing();
    for (const auto& [column, is_shared] :
         {std::pair("shared", now.with_all), {"shared_with_children", now.with_children}}) {
      if (row.Get("live") != "1" || row.Get(column) != "1" || is_shared) continue;
      row.Set(column, "0");
      left_out_.push_back(fmt::format("the sharing of {}, which ended after the backup",
                                      WithoutQueries(row.Get("source_url"))));
    }
  }

  bool KeepsTrust(BackupRow row) {
    const NamespaceId owner(row.Get("namespace"));
    const NamespaceId trusted(row.Get("trusted"));
    const auto trusting = cache_.trusted_by.find(trusted);
    if (trusting != cache_.trusted_by.end() && trusting->second.contains(owner)) return true;
    left_out_.push_back(fmt::format(
        "the trust of namespace {} in {}, which was removed after the backup", owner, trusted));
    return false;
  }

  const store::Picture cache_;
  const std::string cluster_id_;
  const std::string cached_at_;
  ClosedPorts closed_ports_;
  json table_;  ///< the name and the columns of the present table
  std::vector<std::string> left_out_;
  std::set<NamespaceId> lost_a_key_, has_key_, has_usable_key_;
};

}  // namespace

Result<BackupHead> RestoreWithoutRevokedAccess(const Config& config, const std::string& source,
                                               bool replace) {
  AccessFilter filter(config);
  BackupHead head =
      TRY(RestoreBackup(config, source, replace, [&filter](const BackupHead& of, json& part) {
        return filter.Keeps(of, part);
      }));
  TRY(filter.closed_ports().FreeAddresses(OpenStore(config)->database));
  filter.Report(head);
  return head;
}

}  // namespace sf
