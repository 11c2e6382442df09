// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "node/types/field.h"

namespace sf {

struct UploadView {
  static constexpr std::string_view kSchema = "Upload";
  static constexpr std::string_view kExample =
      R"({"uuid": "7d1f3c7a-5f0e-4a41-9a52-3f6a0c1b2d11", "namespace": "team1", "node": "n1",
          "created_at": 1700000000.0, "state": "created"})";
  static constexpr std::array<std::string_view, 1> kStateValues = {"created"};

  std::string uuid = {};
  std::string name_space = {};
  std::string node = {};
  double created_at = 0;
  std::string state = "created";
};

void ListApiFields(UploadView& view, auto field) {
  field("uuid", view.uuid, {});
  field("namespace", view.name_space, {});
  field("node", view.node, {.about = "The node that stores the data"});
  field("created_at", view.created_at, {});
  field("state", view.state, {.one_of = UploadView::kStateValues});
}

/// Describes the artifact that an upload becomes.
struct UploadTarget {
  static constexpr std::array<std::string_view, 2> kArtifactTypeValues = {"image", "other"};

  std::optional<std::string> source_url = {};
  std::string artifact_type = "image";
  bool shared = false;
  std::optional<std::string> name_space = {};
};

void ListApiFields(UploadTarget& request, auto field) {
  field("source_url", request.source_url, {.about = "Default: sf://upload/NAMESPACE/NAME"});
  field("artifact_type", request.artifact_type, {.one_of = UploadTarget::kArtifactTypeValues});
  field("shared", request.shared, {.about = "Share it with all namespaces; administrators only"});
  field("namespace", request.name_space, {.about = "Default: your own", .is_name = true});
}

struct UploadCreate : UploadTarget {
  static constexpr std::string_view kExample = R"({"size": 2097152, "name": "debian"})";

  std::int64_t size = 0;
  std::optional<std::string> name = {};
};

void ListApiFields(UploadCreate& request, auto field) {
  ListApiFields(static_cast<UploadTarget&>(request), field);
  field("size", request.size, {.about = "In bytes", .least = 0});
  field("name", request.name, {.about = "The name of the artifact"});
}

struct AppendQuery {
  std::optional<std::int64_t> offset = {};
};

void ListApiFields(AppendQuery& request, auto field) {
  field("offset", request.offset,
        {.about = "Append only if the upload currently has this size", .least = 0});
}

struct UploadFinish : UploadTarget {
  static constexpr std::string_view kExample =
      R"({"upload_uuid": "7d1f3c7a-5f0e-4a41-9a52-3f6a0c1b2d11", "shared": false})";

  std::optional<std::string> upload_uuid = {};
  std::optional<std::string> blob_uuid = {};
};

void ListApiFields(UploadFinish& request, auto field) {
  ListApiFields(static_cast<UploadTarget&>(request), field);
  field("upload_uuid", request.upload_uuid, {.about = "Specify either this or blob_uuid"});
  field("blob_uuid", request.blob_uuid, {.about = "A file that is already in the cluster"});
}

}  // namespace sf
