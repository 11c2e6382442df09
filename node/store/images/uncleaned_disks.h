// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string_view>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/model/instance.h"
#include "node/store/sql/database.h"

// User data, the hash of a password and SSH keys stay on the guest's disk, so a copy of such a
// disk must not be shared until `sf build` has cleaned it. The blob records whose they are.
//
// That concerns only the namespaces that manage their owner. Any other one may have uploaded the
// same bytes, and must not learn of the blob. A tenant cannot mark another tenant's file,
// because each snapshot ends with its own UUID, and so is a new blob.
namespace sf::store {

/// Call it for each new copy of a disk of `instance`, before it becomes a version. A data disk that
/// began blank has no files of cloud-init.
Result<void> NoteIfUncleaned(Database& database, const BlobId& blob, const Instance& instance,
                             std::string_view device);

/// Call it for each operation of the agent. Notes if its `commands` set a password or an SSH key.
Result<void> NoteIfGivesAccess(Session& session, const InstanceId& instance,
                               const nlohmann::json& commands);

/// Records that a build in the namespace `builder` has made `blob`.
Result<void> NoteCleaned(Database& database, const BlobId& blob, const NamespaceId& builder);

/// The change that a transaction has made to an artifact.
enum class ArtifactChange : std::uint8_t { kShared, kNewVersion };

/// Returns kConflict if `artifact` is shared, and its newest version is not cleaned. Call it after
/// each such change, in its transaction.
Result<void> CheckSharesNoUserData(Session& session, const ArtifactId& artifact,
                                   ArtifactChange change);

}  // namespace sf::store
