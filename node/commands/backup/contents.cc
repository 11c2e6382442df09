// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/contents.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <set>

#include "images/digest.h"
#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/cluster/backup.h"
#include "node/cluster/backup_file.h"

namespace sf {
namespace {

/// Has the values by their columns. NULL is empty, and so is a column that an older schema lacks.
using SavedRow = std::map<std::string, std::string>;
using SavedTables = std::map<std::string, std::vector<SavedRow>>;

Result<SavedTables> ReadTables(BackupReader& reader, const std::set<std::string>& names) {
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

std::map<std::string, SavedRow> IndexBy(std::vector<SavedRow>& rows, const char* column) {
  std::map<std::string, SavedRow> index;
  for (SavedRow& row : rows) index[row[column]] = row;
  return index;
}

struct BlobUse {
  std::string by;
  bool is_named = false;
};

/// Returns the uses by the UUIDs of their blobs. Agent operations do not count: their files have no
/// replicas, so any node that is down would fail the backup.
std::map<std::string, BlobUse> FindUses(SavedTables& tables) {
  std::map<std::string, BlobUse> uses;
  for (SavedRow& row : tables["instance_disks"])
    uses[row["blob_uuid"]].by = "the image of instance " + row["instance_uuid"];

  auto artifacts = IndexBy(tables["artifacts"], "uuid");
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
  if (!images::IsSha256(row["sha256"]))
    return Fail(Code::kCorrupt, "the backup is corrupt: blob {} has no digest", row["uuid"]);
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

nlohmann::json JsonIn(SavedRow& row, const char* column) {
  return nlohmann::json::parse(row[column], nullptr, /*allow_exceptions=*/false);
}

std::string LineageIn(SavedRow& instance) {
  const std::string lineage = TextAt(JsonIn(instance, "spec"), "lineage");
  return lineage.empty() ? instance["uuid"] : lineage;
}

/// Returns the layers of each file by the UUID of its blob.
std::map<std::string, std::vector<Blob>> FindLayers(SavedTables& tables,
                                                    const std::vector<NeededFile>& files) {
  std::map<std::string, std::vector<Blob>> layers;
  for (const NeededFile& file : files) layers[file.blob.uuid.value] = {file.blob};
  // A backup has rows in the order of their keys, so the nearest base comes first.
  for (SavedRow& row : tables["blob_bases"]) {
    if (layers.contains(row["blob_uuid"]) && layers.contains(row["base_uuid"]))
      layers[row["blob_uuid"]].push_back(layers[row["base_uuid"]].front());
  }
  return layers;
}

/// Names everything except a named snapshot, by the URL of its artifact.
void NameByUrl(SavedImage& image, const std::string& url,
               std::map<std::string, SavedRow>& instances) {
  const std::filesystem::path parts = url;
  if (url.starts_with("sf://instance/")) {
    image.kind = "snapshot";
    image.device = parts.filename();
    image.name = parts.parent_path().filename();
    // An upload can claim any URL, and must not pass for a snapshot of another namespace.
    const auto instance = instances.find(image.name);
    if (instance != instances.end() && instance->second["namespace"] == image.owner) {
      image.name = instance->second["name"];
      image.lineage = LineageIn(instance->second);
    }
  } else {
    image.kind = url.starts_with("sf://upload/") ? "upload" : "image";
    image.name = url.starts_with("sf://") ? parts.filename().string() : WithoutQueries(url);
  }
}

void NameSnapshotDisk(SavedImage& image, SavedRow& snapshot) {
  image.kind = "snapshot";
  image.name = TextAt(JsonIn(snapshot, "instance_record"), "name") + "/" + snapshot["name"];
  image.lineage = snapshot["lineage"];
  const nlohmann::json parts = JsonIn(snapshot, "parts");
  for (const auto& part : parts.items()) {
    if (part.value() == nlohmann::json(image.layers.front().uuid.value)) image.device = part.key();
  }
}

std::vector<SavedImage> FindImages(SavedTables& tables, const std::vector<NeededFile>& files) {
  const auto layers = FindLayers(tables, files);
  auto artifacts = IndexBy(tables["artifacts"], "uuid");
  auto instances = IndexBy(tables["instances"], "uuid");
  auto named = IndexBy(tables["named_snapshots"], "artifact_uuid");
  std::vector<SavedImage> images;
  for (SavedRow& version : tables["artifact_versions"]) {
    SavedRow& artifact = artifacts[version["artifact_uuid"]];
    if (artifact["live"] != "1" || !layers.contains(version["blob_uuid"])) continue;
    SavedImage& image = images.emplace_back();
    image.owner = artifact["namespace"];
    image.layers = layers.at(version["blob_uuid"]);
    image.created_at = image.layers.front().fetched_at;
    if (named.contains(artifact["uuid"])) {
      NameSnapshotDisk(image, named[artifact["uuid"]]);
      image.created_at = ToNumber<double>(artifact["created_at"]).value_or(0);
    } else {
      NameByUrl(image, artifact["source_url"], instances);
    }
    for (std::string* const text : {&image.name, &image.device})
      std::ranges::replace_if(*text, [](char c) { return c < ' ' || c > '~'; }, '?');
  }
  return images;
}

std::vector<SavedInstance> FindInstances(SavedTables& tables,
                                         const std::vector<SavedImage>& images) {
  std::set<std::string> with_snapshot, taking_snapshot;
  for (const SavedImage& image : images) with_snapshot.insert(image.lineage);
  for (SavedRow& row : tables["snapshots"]) {
    if (row["state"] != "error") taking_snapshot.insert(row["instance_uuid"]);
  }
  std::map<std::string, std::vector<std::string>> devices;
  for (SavedRow& row : tables["instance_disks"])
    devices[row["instance_uuid"]].push_back(row["device"]);
  std::vector<SavedInstance> instances;
  for (SavedRow& row : tables["instances"]) {
    if (row["state"] == "deleted" || row["state"] == "delete-wait") continue;
    const std::string lineage = LineageIn(row);
    instances.push_back({.name = row["namespace"] + "/" + row["name"],
                         .lineage = lineage,
                         .devices = devices[row["uuid"]],
                         .is_in_group = !row["group_uuid"].empty(),
                         .has_snapshot = with_snapshot.contains(lineage),
                         .is_taking_snapshot = taking_snapshot.contains(row["uuid"])});
  }
  return instances;
}

}  // namespace

Result<BackupContents> ReadContents(const std::filesystem::path& backup) {
  const std::set<std::string> names = {
      "artifact_versions", "artifacts",       "blob_bases", "blobs", "instance_disks",
      "instances",         "named_snapshots", "networks",   "nodes", "snapshots"};
  const BackupStream file = TRY(OpenBackup(backup));
  BackupReader reader(file.get());
  const BackupHead head = TRY(reader.Begin());
  SavedTables tables = TRY(ReadTables(reader, names));
  const auto uses = FindUses(tables);
  BackupContents contents;
  contents.path = backup;
  contents.taken_at = TRY(TimeOfBackup(head));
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
  contents.images = FindImages(tables, contents.files);
  contents.instances = FindInstances(tables, contents.images);
  return contents;
}

}  // namespace sf
