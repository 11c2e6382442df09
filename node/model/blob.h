// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "node/base/id.h"
#include "node/model/artifact.h"

namespace sf {

/// A node that has a blob's file, and the properties of that file: of an image, each node may have
/// made its own.
struct BlobLocation {
  NodeId node;
  std::int64_t bytes = 0;
  std::string file_sha256 = {};  ///< empty: unknown, so it is not copied
};

/// For messages: where a blob is that no node provides.
inline std::string OutOfReach(const std::vector<BlobLocation>& locations) {
  std::string nodes;
  for (const BlobLocation& location : locations) {
    nodes += (nodes.empty() ? "" : ", ") + location.node.value;
  }
  return nodes.empty() ? "no node" : nodes + " (unavailable)";
}

/// A blob with everything that refers to it.
struct StoredBlob {
  Blob blob;
  std::vector<BlobLocation> locations;
  std::vector<std::string> instances;  ///< those whose disks use it
  std::int64_t references = 0;         ///< artifact versions and thin snapshots that use it
  nlohmann::json metadata = nlohmann::json::object();
  NamespaceId holder = {};  ///< whose metadata that is
};

/// Where a stored blob is, and where it will be soon.
struct BlobCopies {
  BlobId blob;
  std::int64_t bytes = 0;
  std::set<NodeId> holders;
  std::set<NodeId> coming = {};  ///< nodes that are copying its file
  std::string sha256 = {};       ///< empty for a cached image
};

/// A file in use that a node has, and that no other undrained node has and has verified.
struct StrandedFile {
  BlobId blob;
  std::int64_t bytes = 0;
  std::string name;           ///< the URL of an artifact that has it, or its own
  bool is_last_copy = false;  ///< No other drained node has it, either.
  bool is_verifying = false;  ///< Another node has yet to verify its replica.
};

}  // namespace sf
