// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "node/types/artifact.h"
#include "node/types/field.h"
#include "node/types/restore.h"

namespace sf {

struct SnapshotRequest {
  static constexpr std::string_view kExample = R"({"all": true})";

  bool all = false;
  std::optional<std::string> device = {};
  bool thin = false;
};

void ListApiFields(SnapshotRequest& request, auto field) {
  field("all", request.all,
        {.about = "Snapshot all disks, and the NVRAM and the TPM if the instance has them"});
  field("device", request.device, {.about = "The name of the disk in the guest, like vda"});
  field("thin", request.thin, {.about = "Store only the differences from the disk's image"});
}

struct AskedSnapshot {
  static constexpr std::string_view kSchema = "SnapshotAsked";
  static constexpr std::string_view kExample =
      R"({"source_url": "sf://instance/0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11/vda",
          "artifact_uuid": "44bb2c5e-6d0e-4b06-8f07-0b3b1f0f7a01",
          "blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03"})";

  std::string source_url = {};
  std::string artifact_uuid = {};
  std::string blob_uuid = {};
};

void ListApiFields(AskedSnapshot& view, auto field) {
  field("source_url", view.source_url, {});
  field("artifact_uuid", view.artifact_uuid, {});
  field("blob_uuid", view.blob_uuid, {});
}

struct SnapshotView {
  static constexpr std::string_view kSchema = "Snapshot";
  static constexpr std::string_view kExample = R"({"uuid": "44bb2c5e-6d0e-4b06-8f07-0b3b1f0f7a01",
          "blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03", "state": "created",
          "source_url": "sf://instance/0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11/vda",
          "device": "vda", "created": 1700000000.5, "progress": {"bytes": 2097664,
          "total_bytes": 2097664}})";

  std::string uuid = {};
  std::string blob_uuid = {};
  SnapshotState state = SnapshotState::kInitial;
  std::optional<std::string> error_message = {};
  std::string source_url = {};
  std::string device = {};
  double created = 0;
  ByteProgress progress = {};
  std::optional<bool> flushed = {};
};

void ListApiFields(SnapshotView& view, auto field) {
  field("uuid", view.uuid, {.about = "The artifact whose versions are the snapshots of this disk"});
  field("blob_uuid", view.blob_uuid, {});
  field("state", view.state, {});
  field("error_message", view.error_message, {});
  field("source_url", view.source_url, {});
  field("device", view.device, {.about = "The name of the disk in the guest"});
  field("created", view.created, {});
  field("progress", view.progress, {});
  field("flushed", view.flushed, {.about = kAboutFlushed});
}

}  // namespace sf
