// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "node/base/result.h"
#include "node/cluster/key_ring.h"
#include "node/options/config.h"
#include "node/store/store.h"

namespace sf {

/// The secrets that all nodes share and need. The database has them, created by the first node.
/// Each node also keeps them on its disk (mode 0600), to be able to start while the database is
/// away.
struct ClusterSecrets {
  std::string cluster_id;
  std::string token_secret;
  KeyRing keys;

  bool operator==(const ClusterSecrets&) const = default;
};

/// Reads them from the database, after migrating its schema, and saves them on the disk. kConflict
/// if the disk has those of another cluster, or if the cluster has another architecture.
/// kForbidden if this node was deleted.
Result<ClusterSecrets> FetchSecrets(const Config& config, store::Store& store);
/// Saves them on the disk, if they are not there yet. Failures are logged.
void RememberSecrets(const Config& config, const ClusterSecrets& secrets);
/// Reads them from the disk. kNotFound if it has none. kCorrupt, with the file's name, if it is
/// damaged.
Result<ClusterSecrets> RecallSecrets(const Config& config);

struct FirstSecrets {
  ClusterSecrets secrets;
  bool remembered = false;            ///< from the disk, because the database does not answer
  std::optional<Error> refusal = {};  ///< It is set if this node was deleted.
};
/// Reads them from the database, or else from the disk. Waits for the database while neither has
/// them.
Result<FirstSecrets> AwaitSecrets(const Config& config, store::Store& store);

/// The key ring in use: that of the operator's file, if there is one, or that of the database.
Result<KeyRing> ReadKeys(const Config& config, store::Store& store);

}  // namespace sf
