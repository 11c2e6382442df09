// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_lock.h"

#include <algorithm>
#include <utility>

#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/types/apply_lock.h"
#include "node/types/codec.h"
#include "node/types/error.h"

namespace sf::cli {

Result<void> LabLock::Take() {
  using namespace std::chrono_literals;
  const auto patience = std::max(client_.patience(), 2 * kApplyLockTime);
  const Backoff waiting;
  for (bool has_said = false;;) {
    auto taken = Ask("POST");
    is_held_ = taken.has_value();
    if (taken || taken.error().reason != Reason::kLocked) return taken;
    if (waiting.elapsed() >= patience) {
      return Fail(Code::kNotReady,
                  "another run of sf apply still works in namespace {}; try again, or wait for it "
                  "with --async block",
                  client_.name_space());
    }
    if (waiting.elapsed() >= 3s && !std::exchange(has_said, true))
      Warn("waiting for another run of sf apply, or for one that was interrupted");
    TRY(waiting.Pause());
  }
}

Result<void> LabLock::Keep() {
  if (std::chrono::abs(Clock::now() - asked_) < kApplyLockTime / 5) return {};
  auto kept = Ask("PUT");
  if (!kept && kept.error().reason == Reason::kLocked)
    kept.error().message += " meanwhile, so this plan is out of date; run sf apply again";
  return kept;
}

void LabLock::Release() {
  // If this fails, the lock expires by itself.
  if (std::exchange(is_held_, false)) (void)Ask("DELETE");
}

Result<void> LabLock::Ask(std::string_view method) {
  const auto began = Clock::now();
  TRY(client_.AskNewerNode(method, "/apply-lock",
                           ToApi(ApplyLockRequest{holder_, client_.name_space()})));
  asked_ = began;
  return {};
}

}  // namespace sf::cli
