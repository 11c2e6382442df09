// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/cli/args/verb.h"

namespace sf::cli {

/// Takes a snapshot, schedules them, or makes an image.
Verb SnapshotVerb();

}  // namespace sf::cli
