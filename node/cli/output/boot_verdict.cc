// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/boot_verdict.h"

#include <fmt/format.h>

#include "node/base/reference.h"

namespace sf::cli {

std::string ExplainBoot(const InstanceView& instance) {
  const std::string ref = ReferenceTo(instance.name_space, instance.name);
  switch (instance.login.value_or(LoginView()).boot) {
    case BootState::kSilent:
      return "this boot has printed nothing to the console; see the screen with " +
             ScreenshotCommand(ref);
    case BootState::kPanicked:
      return fmt::format(
          "the guest has halted after a kernel panic; see sf instance consoledata {0}, then run sf "
          "instance reboot --hard {0}",
          ref);
    default: return "";
  }
}

std::string ScreenshotCommand(const std::string& ref) {
  return fmt::format("sf instance screenshot {} >screen.png", ref);
}

}  // namespace sf::cli
