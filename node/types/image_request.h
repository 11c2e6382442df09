// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/types/field.h"
#include "node/types/metadata.h"
#include "node/types/scope.h"

namespace sf {

struct ImageQuery : Scope {
  bool all = false;
};

void ListApiFields(ImageQuery& request, auto field) {
  ListApiFields(static_cast<Scope&>(request), field);
  field("all", request.all,
        {.about = "Without it, the response lists only the short names that are not fallbacks, and "
                  "their URLs"});
}

struct ImageAdd {
  static constexpr std::string_view kExample =
      R"({"upload_uuid": "7d1f3c7a-5f0e-4a41-9a52-3f6a0c1b2d11",
          "metadata": {"origin": "file disk.qcow2"}})";
  using DryRunAnswer = void;

  std::optional<std::string> upload_uuid = {};
  std::optional<std::string> blob_uuid = {};
  nlohmann::json metadata = nlohmann::json::object();
  std::optional<std::string> name_space = {};
  bool dry_run = false;
};

void ListApiFields(ImageAdd& request, auto field) {
  field("upload_uuid", request.upload_uuid, {.about = "Specify either this or blob_uuid"});
  field("blob_uuid", request.blob_uuid, {.about = "A file that is already in the cluster"});
  field("metadata", request.metadata,
        {.about = "Metadata for its blob. The image list shows the origin entry"},
        DescribedAs<std::optional<MetadataView>>());
  field("namespace", request.name_space, {.about = "Default: your own", .is_name = true});
  field("dry_run", request.dry_run, {.about = "Only validate the name; no file is needed"});
}

}  // namespace sf
