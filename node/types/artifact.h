// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"
#include "node/types/inspection.h"
#include "node/types/metadata.h"
#include "node/types/scope.h"

namespace sf {

enum class ArtifactState : std::uint8_t { kInitial, kCreated, kDeleted, kError };

constexpr auto NamesOf(ArtifactState /*any*/) {
  return std::to_array<Named<ArtifactState>>({{ArtifactState::kInitial, "initial"},
                                              {ArtifactState::kCreated, "created"},
                                              {ArtifactState::kDeleted, "deleted"},
                                              {ArtifactState::kError, "error"}});
}

struct ByteProgress {
  std::int64_t bytes = 0;
  std::int64_t total_bytes = 0;
};

void ListApiFields(ByteProgress& view, auto field) {
  field("bytes", view.bytes, {});
  field("total_bytes", view.total_bytes, {.about = "0 if unknown"});
}

inline constexpr std::string_view kAboutDifference =
    "Whether it is a disk of a named snapshot that has only the changes since depends_on";

struct VersionView {
  static constexpr std::string_view kSchema = "ArtifactVersion";
  static constexpr std::string_view kExample =
      R"({"index": 1, "uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03", "size": 2097664,
          "sha256": "9f86…", "sha512": "ee26…", "virtual size": 8589934592, "inspection": "disk",
          "reference_count": 1})";

  std::optional<std::int64_t> index = {};
  std::string uuid = {};
  std::int64_t size = 0;
  std::string sha256 = {};
  std::string sha512 = {};
  std::int64_t virtual_size = 0;
  std::optional<Inspection> inspection = {};
  std::optional<std::string> inspection_error = {};
  std::int64_t reference_count = 0;
  std::optional<std::string> depends_on = {};
  bool is_difference = false;
  std::vector<std::string> instances = {};
  bool missing = false;
  std::optional<bool> flushed = {};
};

void ListApiFields(VersionView& view, auto field) {
  field("index", view.index,
        {.about = "The version number; only in a list of versions", .omitted_if_unset = true});
  field("uuid", view.uuid, {});
  field("size", view.size, {.about = "Bytes"});
  field("sha256", view.sha256, {});
  field("sha512", view.sha512, {.about = "For an image, empty for the first few seconds"});
  field("virtual size", view.virtual_size,
        {.about = "Size of the disk in bytes; 0 if it is not an image, or not inspected yet"});
  field("inspection", view.inspection, {.about = "Null for files that older releases stored"});
  field("inspection_error", view.inspection_error, {.about = "The reason for no_disk or failed"});
  field("reference_count", view.reference_count,
        {.about = "The number of artifact versions, labels and instances that use it"});
  field("depends_on", view.depends_on, {.about = "The base of a thin snapshot or a difference"});
  field("is_difference", view.is_difference, {.about = kAboutDifference});
  field("instances", view.instances, {.about = "The instances that use it"});
  field("missing", view.missing,
        {.about = "Its file, or one that it depends on, is not on any node"});
  field("flushed", view.flushed,
        {.about = "Only for the copy of an instance's disk: false if the guest was running and did "
                  "not flush its file systems",
         .omitted_if_unset = true});
}

struct ArtifactView {
  static constexpr std::string_view kSchema = "Artifact";
  static constexpr std::string_view kExample =
      R"({"uuid": "44bb2c5e-6d0e-4b06-8f07-0b3b1f0f7a01", "artifact_type": "image",
          "source_url": "http://images/tiny.qcow2", "namespace": "team1", "state": "created",
          "max_versions": 3, "index": 1, "blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03",
          "blobs": {"1": {"uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03", "size": 2097664,
          "sha256": "9f86…", "sha512": "ee26…", "virtual size": 8589934592, "inspection": "disk",
          "reference_count": 2, "instances": ["0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11"]}},
          "progress": {"bytes": 2097664, "total_bytes": 2097664}, "version": 6})";
  static constexpr std::array<std::string_view, 4> kArtifactTypeValues = {"image", "snapshot",
                                                                          "label", "other"};

  std::string uuid = {};
  std::string artifact_type = {};
  std::string source_url = {};
  std::string name_space = {};
  ArtifactState state = ArtifactState::kInitial;
  std::optional<std::string> error_message = {};
  bool shared = false;
  bool shared_with_children = false;
  std::int64_t max_versions = 0;
  std::int64_t index = 0;
  std::optional<std::string> blob_uuid = {};
  std::map<std::string, VersionView> blobs = {};
  bool fetching = false;
  ByteProgress progress = {};
  nlohmann::json metadata = nlohmann::json::object();
  std::int64_t version = 0;
};

void ListApiFields(ArtifactView& view, auto field) {
  field("uuid", view.uuid, {});
  field("artifact_type", view.artifact_type, {.one_of = ArtifactView::kArtifactTypeValues});
  field("source_url", view.source_url, {});
  field("namespace", view.name_space, {});
  field("state", view.state, {});
  field("error_message", view.error_message, {});
  field("shared", view.shared, {});
  field("shared_with_children", view.shared_with_children,
        {.about = "Whether the children of its namespace may use it"});
  field("max_versions", view.max_versions, {});
  field("index", view.index, {.about = "The number of the newest version; 0 if there is none"});
  field("blob_uuid", view.blob_uuid, {.about = "The blob of the newest version"});
  field("blobs", view.blobs, {.about = "The blobs, keyed by version number"});
  field("fetching", view.fetching,
        {.about = "Whether a node has yet to fetch or check the URL, after POST /artifacts"});
  field("progress", view.progress, {});
  field("metadata", view.metadata, {}, DescribedAs<MetadataView>());
  field("version", view.version, {});
}

/// Returns an empty version if `artifact` has none.
inline VersionView NewestVersionOf(const ArtifactView& artifact) {
  const auto newest = artifact.blobs.find(std::to_string(artifact.index));
  return newest == artifact.blobs.end() ? VersionView() : newest->second;
}

struct BlobView {
  static constexpr std::string_view kSchema = "Blob";
  static constexpr std::string_view kExample =
      R"({"uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03", "state": "created", "size": 2097664,
          "modified": 1700000000.5, "fetched_at": 1700000000.5, "last_used": 1700000009.5,
          "locations": ["n1", "n3"], "reference_count": 1, "sha256": "9f86…", "sha512": "ee26…",
          "virtual size": 8589934592, "file format": "qcow2",
          "mime type": "application/octet-stream"})";

  std::string uuid = {};
  std::string state = "created";
  std::int64_t size = 0;
  double modified = 0;
  double fetched_at = 0;
  double last_used = 0;
  std::optional<std::string> depends_on = {};
  bool is_difference = false;
  nlohmann::json transcodes = nlohmann::json::object();
  std::vector<std::string> locations = {};
  std::int64_t reference_count = 0;
  std::string sha256 = {};
  std::string sha512 = {};
  std::vector<std::string> instances = {};
  std::int64_t virtual_size = 0;
  std::optional<std::string> file_format = {};
  std::string mime_type = "application/octet-stream";
  nlohmann::json metadata = nlohmann::json::object();
};

void ListApiFields(BlobView& view, auto field) {
  field("uuid", view.uuid, {});
  field("state", view.state, {});
  field("size", view.size, {.about = "Bytes"});
  field("modified", view.modified, {});
  field("fetched_at", view.fetched_at, {});
  field("last_used", view.last_used, {});
  field("depends_on", view.depends_on, {.about = "The base of a thin snapshot or a difference"});
  field("is_difference", view.is_difference, {.about = kAboutDifference});
  field("transcodes", view.transcodes, {}, DescribedAs<JsonObject>());
  field("locations", view.locations, {.about = "The nodes that store it"});
  field("reference_count", view.reference_count,
        {.about = "The number of artifact versions, labels and instances that use it"});
  field("sha256", view.sha256, {});
  field("sha512", view.sha512, {.about = "For an image, empty for the first few seconds"});
  field("instances", view.instances, {.about = "The instances that use it"});
  field("virtual size", view.virtual_size, {.about = "Size of the disk in bytes"});
  field("file format", view.file_format, {.about = "null if it is not an image"});
  field("mime type", view.mime_type, {});
  field("metadata", view.metadata, {}, DescribedAs<MetadataView>());
}

struct ArtifactQuery : ListScope {
  std::optional<std::string> node = {};
};

void ListApiFields(ArtifactQuery& request, auto field) {
  ListApiFields(static_cast<ListScope&>(request), field);
  field("node", request.node, {.about = "The node's name"});
}

struct BlobQuery {
  std::optional<std::string> node = {};
};

void ListApiFields(BlobQuery& request, auto field) {
  field("node", request.node, {.about = "The node's name"});
}

struct ByteRangeQuery {
  std::int64_t offset = 0;
  std::optional<std::int64_t> limit = {};
};

void ListApiFields(ByteRangeQuery& request, auto field) {
  field("offset", request.offset, {.about = "The offset of the first byte", .least = 0});
  field("limit", request.limit, {.about = "Maximum number of bytes", .least = 0});
}

struct CacheRequest {
  static constexpr std::string_view kExample =
      R"({"url": "http://example.com/debian.qcow2", "shared": false, "namespace": null})";

  std::string url = {};
  bool shared = false;
  std::optional<std::string> name_space = {};
};

void ListApiFields(CacheRequest& request, auto field) {
  field("url", request.url, {.required = true});
  field("shared", request.shared, {.about = "Share it with all namespaces; administrators only"});
  field("namespace", request.name_space, {.is_name = true});
}

struct MaxVersionsRequest {
  static constexpr std::string_view kExample = R"({"max_versions": 3})";

  std::int64_t max_versions = 0;
};

void ListApiFields(MaxVersionsRequest& request, auto field) {
  field("max_versions", request.max_versions, {.required = true, .least = 1, .most = 1000});
}

struct LabelRequest {
  static constexpr std::string_view kExample =
      R"({"blob_uuid": "55aa2c5e-6d0e-4b06-8f07-0b3b1f0f7a01"})";

  std::string blob_uuid = {};
};

void ListApiFields(LabelRequest& request, auto field) {
  field("blob_uuid", request.blob_uuid, {.required = true});
}

}  // namespace sf
