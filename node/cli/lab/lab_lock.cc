// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_lock.h"

#include <algorithm>
#include <utility>

#include "node/types/apply_lock.h"
#include "node/types/codec.h"
#include "node/types/endpoints/service.h"
#include "node/types/error.h"

namespace sf::cli {

Result<void> LabLock::Take() {
  TRY(AwaitTurn());
  if (!held_) held_.emplace("the changes so far stay; run sf apply again to continue");
  return {};
}

Result<void> LabLock::AwaitTurn() {
  using namespace std::chrono_literals;
  const auto patience = std::max(client_.patience(), 2 * kApplyLockTime);
  const InterruptionNotice notice(kNothingChanged);
  bool has_said = false;
  return WaitUntil(client_, [&](Elapsed waited) -> Result<bool> {
    const auto taken = Ask(endpoints::kTakeApplyLock);
    if (taken) return true;
    held_.reset();
    if (taken.error().reason != Reason::kLocked) return std::unexpected(taken.error());
    if (waited >= patience) {
      return Fail(Code::kNotReady,
                  "another sf apply is still running in namespace {}; try again, or wait for it "
                  "with --async block",
                  client_.name_space());
    }
    if (waited >= 3s && !std::exchange(has_said, true))
      Warn("waiting for the lock held by another sf apply (running or interrupted)");
    return false;
  });
}

Result<void> LabLock::Keep() {
  TRY(HeldInterruption::Check());
  if (std::chrono::abs(Clock::now() - asked_) < kApplyLockTime / 5) return {};
  auto kept = Ask(endpoints::kRenewApplyLock);
  if (!kept && kept.error().reason == Reason::kLocked)
    kept.error().message += " meanwhile, so this plan is out of date; run sf apply again";
  return kept;
}

void LabLock::Release() {
  // If this fails, the lock expires by itself.
  if (held_) (void)Ask(endpoints::kReleaseApplyLock);
  held_.reset();
}

Result<void> LabLock::Ask(const endpoints::Endpoint<ApplyLockRequest, void>& endpoint) {
  const auto began = Clock::now();
  TRY(client_.Call(endpoint, {}, {holder_, client_.name_space()}));
  asked_ = began;
  return {};
}

}  // namespace sf::cli
