// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/base/id.h"

namespace sf {

using UploadId = Id<struct UploadTag>;

/// Data that a client sends to the cloud, piece by piece. It is stored on one node.
struct Upload {
  UploadId uuid;
  NamespaceId name_space;
  NodeId node;
  double created_at = 0;
  NamespaceId counts_for = {};     ///< whose quota it uses; empty before its first claim
  std::int64_t claimed_bytes = 0;  ///< of that quota
};

}  // namespace sf
