// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/enum_names.h"
#include "node/types/field.h"

namespace sf {

/// The flash memory of a firmware, which holds the UEFI variables, consists of whole blocks.
inline constexpr std::int64_t kNvramBlockBytes = 4096;

/// This key of a blob's metadata says where the image came from.
inline constexpr const char* kOriginKey = "origin";
/// `sf build` begins the origin like this, and stores the digest of its inputs under kRecipeKey.
inline constexpr const char* kBuiltFrom = "built from ";
inline constexpr const char* kRecipeKey = "build";
/// The digest begins like this. Builds without it have left passwords and SSH keys in the image.
inline constexpr const char* kRecipePrefix = "2-";

enum class ImageKind : std::uint8_t { kShortName, kLabel, kUpload, kSnapshot, kUrl };

constexpr auto NamesOf(ImageKind /*any*/) {
  return std::to_array<Named<ImageKind>>({{ImageKind::kShortName, "short_name"},
                                          {ImageKind::kLabel, "label"},
                                          {ImageKind::kUpload, "upload"},
                                          {ImageKind::kSnapshot, "snapshot"},
                                          {ImageKind::kUrl, "url"}});
}

/// An image is anything that a disk can be made from. It is not an object of its own, but a short
/// name or an artifact.
struct ImageView {
  static constexpr std::string_view kSchema = "Image";
  static constexpr std::string_view kExample =
      R"({"name": "ci", "url": "sf://label/team1/ci", "kind": "label",
          "origin": "built from debian:13", "namespace": "team1",
          "artifact_uuid": "7d1f0c52-3a6e-4c1b-9f0a-5b2e8d4c6a10",
          "blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03", "size": 1181116006,
          "disk_size": 11811160064, "created_at": 1700000000.5, "instances": ["ci-1"],
          "groups": ["ci"]})";

  std::string name;
  std::string url;
  ImageKind kind = ImageKind::kShortName;
  std::string origin;
  std::optional<std::string> name_space;
  bool shared = false;
  bool shared_with_children = false;
  std::optional<std::string> artifact_uuid;
  std::optional<std::string> blob_uuid;
  std::optional<std::int64_t> size;
  std::optional<std::int64_t> disk_size;
  std::optional<double> created_at;
  std::optional<std::int64_t> versions;
  std::vector<std::string> instances;
  std::vector<std::string> groups;
  bool missing = false;
};

/// Lists for people begin with their own images. Shared ones follow, and then those of vendors.
inline int ListingRank(const ImageView& image) {
  if (image.kind == ImageKind::kShortName) return 2;
  return image.shared ? 1 : 0;
}

void ListApiFields(ImageView& image, auto field) {
  field("name", image.name, {.about = "The shortest name that selects it as the base of a disk"});
  field("url", image.url, {.about = "Its full name, or the URL of a short name"});
  field("kind", image.kind, {});
  field("origin", image.origin, {.about = "Where it came from, in human-readable form"});
  field("namespace", image.name_space, {.about = "The namespace of its artifact"});
  field("shared", image.shared, {.about = "Whether all namespaces may use it"});
  field("shared_with_children", image.shared_with_children,
        {.about = "Whether the children of its namespace may use it"});
  field("artifact_uuid", image.artifact_uuid,
        {.about = "Null for a short name that is not cached"});
  field("blob_uuid", image.blob_uuid, {.about = "Its newest version"});
  field("size", image.size, {.about = "The file size, in bytes"});
  field("disk_size", image.disk_size, {.about = "The disk size that a guest sees, in bytes"});
  field("created_at", image.created_at,
        {.about = "When it was added to the cluster, in seconds since the epoch"});
  field(
      "versions", image.versions,
      {.about =
           "The number of versions that the cluster keeps. Sharing the image shares all of them"});
  field("instances", image.instances,
        {.about = "The names of the instances with a disk based on any of its versions"});
  field("groups", image.groups, {.about = "The names of the groups that need it for new members"});
  field("missing", image.missing, {.about = "No node has the file of its newest version"});
}

}  // namespace sf
