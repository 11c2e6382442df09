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
          "the guest had a kernel panic; see sf instance consoledata {0}, then run sf instance "
          "reboot --hard {0}",
          ref);
    default: return "";
  }
}

std::string ExplainSetup(const InstanceView& instance) {
  if (!instance.login || !instance.login->error) return "";
  return fmt::format("cloud-init failed in {}: {}", ReferenceTo(instance.name_space, instance.name),
                     *instance.login->error);
}

bool HasPanicked(const InstanceView& instance) {
  return instance.login && instance.login->boot == BootState::kPanicked;
}

bool PanicWatch::IsConfirmed(const InstanceView& instance) {
  constexpr std::chrono::seconds kUntilNextPing{18};
  const auto now = std::chrono::steady_clock::now();
  since_ = HasPanicked(instance) ? std::optional(since_.value_or(now)) : std::nullopt;
  return since_ && now - *since_ >= kUntilNextPing;
}

std::string ScreenshotCommand(const std::string& ref) {
  return fmt::format("sf instance screenshot {} >screen.png", ref);
}

}  // namespace sf::cli
