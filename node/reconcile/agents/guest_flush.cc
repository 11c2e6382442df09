// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/guest_flush.h"

#include <utility>

#include "node/base/json_text.h"
#include "node/base/uuid.h"

namespace sf::reconcile {

void GuestFlush::Begin(Done done, bool is_ending, Time now) {
  const bool shares_result = is_ending && is_last_;
  if (shares_result && waiting_.empty()) return done(result_);
  if (waiting_.empty()) deadline_ = now + kTimeout;
  waiting_.push_back(std::move(done));
  if (shares_result) return;
  unique_ = "flush " + MakeUuid();
  is_sent_ = false;
  is_last_ = is_ending;
}

// Every agent can execute a command, also one that an older release has started.
std::optional<nlohmann::json> GuestFlush::TakeRequest() {
  if (waiting_.empty() || std::exchange(is_sent_, true)) return std::nullopt;
  return nlohmann::json{{"command", "execute"},
                        {"unique", unique_},
                        {"command-line", "sync"},
                        {"block-for-result", true}};
}

void GuestFlush::Hear(const nlohmann::json& packet) {
  if (waiting_.empty() || TextAt(packet, "unique") != unique_) return;
  const auto code = packet.find("return-code");
  if (code != packet.end() && *code == 0) return End({});
  End(Fail(Code::kInternal, "sync has failed in the guest"));
}

void GuestFlush::Tick(Time now) {
  if (!waiting_.empty() && now >= deadline_)
    End(Fail(Code::kTimeout, "sync did not finish in the guest within {} s", kTimeout.count()));
}

void GuestFlush::End(const Result<void>& result) {
  if (waiting_.empty()) return;
  result_ = result;
  for (const Done& done : std::exchange(waiting_, {})) done(result);
}

}  // namespace sf::reconcile
