// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/cli/client.h"
#include "node/types/image_save.h"
#include "node/types/restore.h"

// A large disk takes hours, so these waits go on as long as bytes move.
namespace sf::cli {

/// `answer` is a named snapshot, and becomes the finished one.
Result<void> AwaitNamedSnapshot(ApiClient& client, std::string& answer);

/// `answer` is an instance that starts from `snapshot`, and becomes the created one.
Result<void> AwaitInstanceFrom(ApiClient& client, const NamedSnapshotView& snapshot,
                               std::string& answer);

/// Waits for as long as the copy makes progress. kConflict if it fails.
Result<void> AwaitImageSave(ApiClient& client, const ImageSaveView& save);

}  // namespace sf::cli
