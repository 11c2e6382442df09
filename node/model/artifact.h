// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/types/inspection.h"

namespace sf {

/// Data identified by its digest. A stored blob is kept exactly as it was received. Any other is an
/// image from a URL, of which each node keeps its own qcow2.
struct Blob {
  BlobId uuid;
  std::string sha256;             ///< of the data as received or fetched
  std::string sha512;             ///< likewise; clients find uploads by it
  std::int64_t size = 0;          ///< size of our file
  std::int64_t fetched_size = 0;  ///< size as received or fetched
  std::int64_t virtual_size = 0;  ///< size of the disk that a guest sees; 0 if there is none yet
  std::string source_format;      ///< of the disk as received or fetched; empty if it is no disk
  bool stored = false;
  double fetched_at = 0;
  double last_used = 0;
  BlobId depends_on = {};  ///< of a thin snapshot or a difference: the blob that it adds to
  /// It has the changes of a disk since an earlier snapshot, which may hold data that were deleted.
  bool is_difference = false;
  Inspection inspection = Inspection::kPending;
  std::string inspection_error = {};  ///< for kNoDisk and kFailed
  bool is_missing = false;            ///< No node has its stored file, or one that it depends on.
  /// Of a snapshot: false if the guest ran, and did not flush its file systems. Older releases
  /// left it unset.
  std::optional<bool> flushed = {};
  NamespaceId user_data_of = {};  ///< see node/store/images/uncleaned_disks.h

  /// Whether it is the copy of an instance's disk, as a saved or built image is.
  bool is_snapshot() const { return flushed.has_value(); }
};

inline constexpr const char* kMissingFile = "its file is missing: no node has it";

struct ArtifactVersion {
  std::int64_t index = 0;
  Blob blob;
  std::vector<std::string> instances;  ///< those whose disks use it
  std::int64_t references = 0;  ///< versions of existing artifacts and labels, and thin snapshots
};

/// The full name of a label, which is the source URL of its artifact.
inline std::string LabelUrl(const NamespaceId& owner, const std::string& name) {
  return "sf://label/" + owner.value + "/" + name;
}

/// An image from a URL, with its fetched versions. States: initial -> created -> deleted; error if
/// no version could be fetched at all, until the next attempt.
struct Artifact {
  ArtifactId uuid;
  NamespaceId name_space;
  std::string type = "image";
  std::string source_url;
  std::string state = "initial";
  std::string error_message;
  bool shared = false;                ///< with all namespaces
  bool shared_with_children = false;  ///< of its namespace
  std::int64_t shared_from = 0;       ///< index of the first version that is shared
  std::int64_t max_versions = 3;
  std::int64_t index = 0;          ///< of the newest version; 0 before the first
  bool is_fetching = false;        ///< A node has yet to answer POST /artifacts for it.
  std::int64_t fetched_bytes = 0;  ///< of the current fetch
  std::int64_t total_bytes = 0;    ///< of the current fetch, 0 if unknown
  nlohmann::json metadata = nlohmann::json::object();
  std::vector<ArtifactVersion> versions;  ///< oldest first
  double created_at = 0;
  std::int64_t version = 0;

  /// Call this for a reader who has the artifact only because it is shared.
  void HideUnsharedVersions() {
    std::erase_if(versions, [this](const ArtifactVersion& one) { return one.index < shared_from; });
  }
};

/// With whom an artifact is shared, and from which version on.
struct Sharing {
  ArtifactId artifact = {};
  bool with_all = false;
  bool with_children = false;
  std::int64_t first_version = 0;
};

}  // namespace sf
