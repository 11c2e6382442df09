// SPDX-License-Identifier: Apache-2.0
// Identifies STORAGE_PATH, so that the cluster recognises the machine of a deleted node. The name
// cannot do that, because a new machine may get it.
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/options/config.h"

namespace sf {

inline constexpr const char* kStorageIdFile = "storage_id";
inline constexpr const char* kRefusalFile = "storage_refused";

/// Returns an empty text if no daemon has used the directory yet.
std::string StorageId(const Config& config);

/// Gives the directory an id, unless it has one.
Result<void> KeepStorageId(const Config& config);

/// Saves the cluster's refusal, because a closed database does not answer a deleted machine.
Result<void> RememberRefusal(const Config& config, const std::string& message);
/// Returns that refusal as kForbidden, if there is one.
Result<void> CheckWasNotRefused(const Config& config);

/// Gives it another id, with which it can join although its node was deleted.
Result<void> RenewStorageId(const Config& config);

}  // namespace sf
