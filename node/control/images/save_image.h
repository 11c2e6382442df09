// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/control/context.h"
#include "node/model/instance.h"
#include "node/types/image_save.h"

namespace sf::control {

/// Asks the node of `instance` to copy a disk to an image. Call it on that node, as
/// for a snapshot.
Result<ImageSaveView> SaveImage(Context& context, const Request& request, const Instance& instance,
                                const ImageSave& wanted);

/// Returns the unfinished and the failed saves of `instance` to images that `caller` manages.
Result<std::vector<ImageSaveView>> ListImageSaves(Context& context, const Caller& caller,
                                                  const Instance& instance);

}  // namespace sf::control
