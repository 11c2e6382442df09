// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/types/instance_view.h"

namespace sf::cli {

/// If the node calls the boot of `instance` silent or panicked, says what that means and what to
/// do. Otherwise the text is empty.
std::string ExplainBoot(const InstanceView& instance);

/// Returns the command that saves the screen of the instance `ref`.
std::string ScreenshotCommand(const std::string& ref);

}  // namespace sf::cli
