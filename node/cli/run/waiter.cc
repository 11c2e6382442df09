// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/waiter.h"

#include <algorithm>
#include <string_view>
#include <thread>
#include <utility>

#include "node/cli/output/output.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

using namespace std::chrono_literals;

std::string_view AwaitedResource(Shortage shortage) {
  switch (shortage) {
    case Shortage::kQuota: return "quota";
    case Shortage::kCapacity: return "capacity";
    case Shortage::kAddress: return "an address";
    case Shortage::kDevice: return "it";
    default: return "a member";
  }
}

}  // namespace

Result<void> Waiter::Pause(const Error& refusal) {
  if (waited() >= limit_) {
    return Fail(refusal.code, "{}; gave up after {} s, see --wait", refusal.message, limit_ / 1s);
  }
  const Shortage shortage = refusal.shortage;
  if (std::exchange(announced_, shortage) != shortage)
    fmt::print(stderr, "sf: {}; waiting for {}\n", Printable(refusal.message),
               AwaitedResource(shortage));

  // Jobs that started together must not ask together.
  const int percent = std::uniform_int_distribution(50, 150)(random_);
  const Elapsed pause = std::clamp<Elapsed>(waited() / 4, 250ms, max_pause_) * percent / 100;
  for (const Elapsed until = std::min(waited() + pause, limit_); waited() < until;) {
    std::this_thread::sleep_for(std::min<Elapsed>(until - waited(), 250ms));
    TRY(HeldInterruption::Check());
  }
  return {};
}

Result<void> CheckResources(ApiClient& client, nlohmann::json request) {
  request["dry_run"] = true;
  const auto tried = client.CallForText(endpoints::kCreateInstance, {}, std::move(request),
                                        {.caller_waits = [](const Error&) { return true; }});
  if (tried) return {};
  const Error& error = tried.error();
  if (error.code != Code::kUnavailable && error.shortage == Shortage::kUnset) return {};
  return std::unexpected(error);
}

}  // namespace sf::cli
