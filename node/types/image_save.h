// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "node/types/artifact.h"
#include "node/types/field.h"

namespace sf {

struct ImageSave {
  static constexpr std::string_view kSchema = "ImageSaveCreate";
  static constexpr std::string_view kExample = R"({"name": "golden", "device": "vda"})";

  std::string name = {};
  std::optional<std::string> device = {};
  bool thin = false;
  std::optional<std::string> image_namespace = {};
};

void ListApiFields(ImageSave& request, auto field) {
  field("name", request.name,
        {.about = "The name of the image. An existing one gets a new version", .required = true});
  field("device", request.device, {.about = "The name of the disk; default: the first one"});
  field("thin", request.thin, {.about = "Store only the differences from the disk's image"});
  field("image_namespace", request.image_namespace,
        {.about = "Your own, which is the default, or that of the instance"});
}

struct ImageSaveView {
  static constexpr std::string_view kSchema = "ImageSave";
  static constexpr std::string_view kExample =
      R"({"source_url": "sf://label/team1/golden",
          "blob_uuid": "55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03",
          "instance_uuid": "0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11", "device": "vda",
          "progress": {"bytes": 1048576, "total_bytes": 2097664}})";

  std::string image_url = {};
  std::string blob_uuid = {};
  std::string instance_uuid = {};
  std::string device = {};
  ByteProgress progress = {};
  std::optional<std::string> error_message = {};
};

void ListApiFields(ImageSaveView& view, auto field) {
  field("source_url", view.image_url, {.about = "The full name of the image"});
  field("blob_uuid", view.blob_uuid, {.about = "The blob that the new version will have"});
  field("instance_uuid", view.instance_uuid, {});
  field("device", view.device, {});
  field("progress", view.progress, {});
  field("error_message", view.error_message, {.about = "Why it has failed; otherwise null"});
}

}  // namespace sf
