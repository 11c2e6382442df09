// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/contents.h"

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/cluster/backup.h"
#include "node/cluster/backup_file.h"
#include "node/commands/backup/folder.h"

namespace sf {
namespace {

/// Has the values by their columns. NULL is empty, and so is a column that an older schema lacks.
using SavedRow = std::map<std::string, std::string>;
using SavedTables = std::map<std::string, std::vector<SavedRow>>;

Result<SavedTables> ReadTables(const std::filesystem::path& backup,
                               const std::set<std::string>& names) {
  const BackupStream file = TRY(OpenBackup(backup));
  BackupReader reader(file.get());
  TRY(reader.Begin());
  SavedTables tables;
  std::string table;
  std::vector<std::string> columns;
  while (const auto part = TRY(reader.Next())) {
    if (part->is_object()) {
      table = TextAt(*part, "table");
      columns = part->at("columns").get<std::vector<std::string>>();
    } else if (names.contains(table)) {
      SavedRow& row = tables[table].emplace_back();
      for (std::size_t i = 0; i < columns.size(); ++i) {
        if (part->at(i).is_string()) row[columns[i]] = part->at(i).get<std::string>();
      }
    }
  }
  return tables;
}

struct BlobUse {
  std::string by;
  bool is_named = false;
};

/// Returns the uses by the UUIDs of their blobs.
std::map<std::string, BlobUse> FindUses(SavedTables& tables) {
  std::map<std::string, BlobUse> uses;
  for (SavedRow& row : tables["instance_disks"])
    uses[row["blob_uuid"]].by = "the image of instance " + row["instance_uuid"];
  for (SavedRow& row : tables["agent_operation_blobs"])
    uses[row["blob_uuid"]].by = "a file of agent operation " + row["operation_uuid"];

  std::map<std::string, SavedRow> artifacts;
  for (SavedRow& row : tables["artifacts"]) artifacts[row["uuid"]] = row;
  for (SavedRow& version : tables["artifact_versions"]) {
    SavedRow& artifact = artifacts[version["artifact_uuid"]];
    if (artifact["live"] != "1") continue;
    BlobUse& use = uses[version["blob_uuid"]];
    if (use.is_named) continue;
    use.by = fmt::format("{} of {}", JsonText(artifact["source_url"]), artifact["namespace"]);
    use.is_named = artifact["source_url"].starts_with("sf://");
  }
  for (SavedRow& row : tables["blob_bases"]) {
    if (const auto thin = uses.find(row["blob_uuid"]); thin != uses.end())
      uses.emplace(row["base_uuid"], BlobUse{"the base of " + thin->second.by});
  }
  return uses;
}

Result<Blob> ToSavedBlob(SavedRow& row) {
  const auto number = [&](const char* column) {
    return ToNumber<std::int64_t>(row[column]).value_or(0);
  };
  // It becomes the name of a file.
  if (!IsSha256(row["sha256"]))
    return Fail(Code::kCorrupt, "the backup is broken: blob {} has no digest", row["uuid"]);
  return Blob{.uuid = BlobId(row["uuid"]),
              .sha256 = row["sha256"],
              .sha512 = row["sha512"],
              .size = number("size"),
              .fetched_size = number("fetched_size"),
              .virtual_size = number("virtual_size"),
              .source_format = row["source_format"],
              .stored = number("stored") != 0,
              .fetched_at = ToNumber<double>(row["fetched_at"]).value_or(0)};
}

}  // namespace

Result<BackupContents> ReadContents(const std::filesystem::path& backup) {
  const std::set<std::string> names = {"agent_operation_blobs",
                                       "artifact_versions",
                                       "artifacts",
                                       "blob_bases",

                                       "blobs",
                                       "instance_disks",
                                       "networks",
                                       "nodes"};
  SavedTables tables = TRY(ReadTables(backup, names));
  const auto uses = FindUses(tables);
  BackupContents contents;
  for (SavedRow& row : tables["blobs"]) {
    const auto use = uses.find(row["uuid"]);
    if (use == uses.end()) continue;
    const Blob blob = TRY(ToSavedBlob(row));
    if (blob.stored || use->second.is_named)
      contents.files.push_back({blob, fmt::format("blob {} ({})", blob.uuid, use->second.by)});
  }
  for (SavedRow& node : tables["nodes"]) {
    if (node["state"] != "deleted") contents.options["ZONE"] = node["zone"];
  }
  for (SavedRow& network : tables["networks"]) {
    if (network["vni"] == "0") contents.options["FLOATING_NETWORK"] = network["netblock"];
  }
  return contents;
}

}  // namespace sf
