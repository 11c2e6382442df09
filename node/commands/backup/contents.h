// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <ctime>
#include <filesystem>
#include <string>
#include <vector>

#include "node/base/result.h"
#include "node/model/artifact.h"
#include "node/options/config_file.h"

namespace sf {

struct NeededFile {
  Blob blob;
  std::string name;  ///< It is for messages, and safe to print.
};

/// A version of an image or upload, or one disk of a snapshot. Its texts are safe to print.
struct SavedImage {
  std::string owner;
  std::string kind;
  std::string name;
  std::string lineage;  ///< only of a snapshot; see LineageOf()
  std::string device;   ///< only of a snapshot
  double created_at = 0;
  std::vector<Blob> layers;  ///< its own file, and then the bases of a thin snapshot
};

struct SavedInstance {
  std::string name;  ///< with its namespace
  std::string lineage;
  std::vector<std::string> devices;
  bool is_in_group = false;
  bool has_snapshot = false;
  bool is_taking_snapshot = false;
};

/// What the rows of a backup say about the files and options that belong to it.
struct BackupContents {
  std::filesystem::path path;
  std::time_t taken_at = 0;
  /// Stored blobs that are in use, and named images from URLs, whose source may have changed.
  std::vector<NeededFile> files;
  OptionTexts options;  ///< The rows show only these of the shared options.
  std::vector<SavedImage> images;
  std::vector<SavedInstance> instances;  ///< without the deleted ones
};

/// Reads a backup of any schema. kCorrupt if it is damaged.
Result<BackupContents> ReadContents(const std::filesystem::path& backup);

}  // namespace sf
