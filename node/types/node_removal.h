// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/instance_view.h"

namespace sf {

struct StrandedFileView {
  static constexpr std::string_view kSchema = "StrandedFile";
  static constexpr std::string_view kExample =
      R"({"blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03", "name": "sf://label/team1/ci",
          "size": 2097664, "last_copy": true, "verifying": false})";

  std::string blob_uuid = {};
  std::string name = {};
  std::int64_t size = 0;
  bool last_copy = false;
  bool verifying = false;
};

void ListApiFields(StrandedFileView& view, auto field) {
  field("blob_uuid", view.blob_uuid, {});
  field("name", view.name, {.about = "The URL of an artifact that uses it, or its own URL"});
  field("size", view.size, {.about = "Bytes"});
  field("last_copy", view.last_copy, {.about = "False if another drained node has it"});
  field("verifying", view.verifying, {.about = "Another node has yet to verify its replica"});
}

struct NodeContentsView {
  static constexpr std::string_view kSchema = "NodeContents";
  static constexpr std::string_view kExample = R"({"instances": [], "files": []})";

  std::vector<InstanceView> instances = {};
  std::vector<StrandedFileView> files = {};
};

void ListApiFields(NodeContentsView& view, auto field) {
  field("instances", view.instances, {});
  field("files", view.files, {.about = "Files in use that no other undrained node has verified"});
}

struct NodeDeletion {
  static constexpr std::string_view kExample = R"({"force": false})";

  bool force = false;
};

void ListApiFields(NodeDeletion& request, auto field) {
  field("force", request.force,
        {.about = "Delete it even if it has the last copy of a file. Not needed for a lost node"});
}

}  // namespace sf
