// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/revoked_access.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <nlohmann/json.hpp>
#include <set>
#include <vector>

#include "node/cluster/backup.h"
#include "node/cluster/cluster_secrets.h"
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
                               fmt::gmtime(static_cast<std::time_t>(cache_.as_of)))) {}

  bool Keeps(const BackupHead& head, json& part) {
    if (part.is_object()) table_ = part;
    if (part.is_object() || !HasNewerCache(head)) return true;
    const json& name = table_.at("table");
    // The provider may have been replaced or turned off since.
    if (name == "cluster" && ValueIn(part, "name") == "sso")
      SetValue(part, "value", cache_.cluster.sso);
    if (name == "namespace_keys" || name == "lesser_keys") return KeepsKey(part);
    return name != "namespace_trust" || KeepsTrust(part);
  }

  void Report(const BackupHead& head) const {
    if (!HasNewerCache(head)) {
      fmt::print(stderr,
                 "Warning: any key or trust that was removed after the backup is valid again, "
                 "because this machine has no newer records of the cluster.\n");
      return;
    }
    fmt::print("Compared the keys and trusts with this node's cache of {}.\n", cached_at_);
    for (const std::string& line : left_out_) fmt::print("Left out {}.\n", line);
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

  /// Returns null if the present table lacks `column`.
  json* CellOf(json& row, const char* column) const {
    const json& columns = table_.at("columns");
    for (std::size_t i = 0; i < columns.size(); ++i) {
      if (columns[i] == column) return &row[i];
    }
    return nullptr;
  }

  std::string ValueIn(json& row, const char* column) const {
    const json* const cell = CellOf(row, column);
    return cell != nullptr && cell->is_string() ? cell->get<std::string>() : "";
  }

  void SetValue(json& row, const char* column, const std::string& value) const {
    if (json* const cell = CellOf(row, column)) *cell = value;
  }

  // The successor of a replaced key is not added: the namespace may have another owner by now.
  bool KeepsKey(json& row) {
    const NamespaceId owner(ValueIn(row, "namespace"));
    const std::string name = ValueIn(row, "name");
    const NamespaceKey* const key = cache_.FindKey(owner, name);
    if (key == nullptr || key->nonce != ValueIn(row, "nonce")) {
      left_out_.push_back(fmt::format("key {} of namespace {}, which was {} after the backup", name,
                                      owner, key == nullptr ? "deleted" : "replaced"));
      lost_a_key_.insert(owner);
      return false;
    }
    SetValue(row, "hash", key->hash);  // A person's first login may have linked her key since.
    has_key_.insert(owner);
    if (!key->read_only && (key->expires_at == 0 || key->expires_at > std::time(nullptr)))
      has_usable_key_.insert(owner);
    return true;
  }

  bool KeepsTrust(json& row) {
    const NamespaceId owner(ValueIn(row, "namespace"));
    const NamespaceId trusted(ValueIn(row, "trusted"));
    const auto trusting = cache_.trusted_by.find(trusted);
    if (trusting != cache_.trusted_by.end() && trusting->second.contains(owner)) return true;
    left_out_.push_back(fmt::format(
        "the trust of namespace {} in {}, which was removed after the backup", owner, trusted));
    return false;
  }

  const store::Picture cache_;
  const std::string cluster_id_;
  const std::string cached_at_;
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
  filter.Report(head);
  return head;
}

}  // namespace sf
