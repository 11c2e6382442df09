// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// A secret in the settings of the cluster. It is empty if the cluster does not have it.
struct SharedSecret {
  std::string used = {};
  std::string spare = {};  ///< During a rotation, nodes accept this one as well.
};

/// All secrets that the nodes share, except for the gossip keys.
struct SharedSecrets {
  /// Identifies these values. Each node reports it once it uses them. It is empty before the first
  /// rotation.
  std::string rotation = {};
  SharedSecret token_secret = {};
  SharedSecret database_password = {};
  SharedSecret database_identity = {};  ///< a key, followed by its certificate
  SharedSecret authority = {};          ///< the same
};

/// Returns the certificates of such a secret, without the keys. The used one comes first.
std::string CertificatesOf(const SharedSecret& secret);

Result<SharedSecrets> ReadSharedSecrets(Database& database);
/// Stores all of them at once, and gives `secrets` a new `rotation`. kConflict if they were changed
/// since they were read.
Result<void> WriteSharedSecrets(Database& database, SharedSecrets& secrets);

/// kConflict while a rotation is unfinished.
Result<void> CheckNoRotation(Database& database);

}  // namespace sf::store
