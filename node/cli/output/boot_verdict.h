// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "node/types/instance_view.h"

namespace sf::cli {

/// If the node calls the boot of `instance` silent or panicked, says what that means and what to
/// do. Otherwise the text is empty.
std::string ExplainBoot(const InstanceView& instance);

/// Returns a sentence with cloud-init's error, or an empty text if there is none.
std::string ExplainSetup(const InstanceView& instance);

/// Returns whether the node calls the boot of `instance` panicked.
bool HasPanicked(const InstanceView& instance);

/// Tells a wait when to give up on a guest that has panicked. A guest that only printed such a line
/// loses the verdict when its agent answers the node's next ping, so the verdict must outlast that.
class PanicWatch {
 public:
  bool IsConfirmed(const InstanceView& instance);

 private:
  std::optional<std::chrono::steady_clock::time_point> since_;
};

/// Returns the command that saves the screen of the instance `ref`.
std::string ScreenshotCommand(const std::string& ref);

}  // namespace sf::cli
