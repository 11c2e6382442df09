// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/guest_flush.h"

#include "tests/catch.h"

namespace {

using sf::reconcile::GuestFlush;

struct FlushBed {
  GuestFlush flush;
  GuestFlush::Time now;
  std::vector<bool> results;

  /// Returns the request, or null.
  nlohmann::json Begin(bool is_ending = false) {
    flush.Begin([this](const auto& result) { results.push_back(result.has_value()); }, is_ending,
                now);
    return flush.TakeRequest().value_or(nullptr);
  }
  void Answer(const nlohmann::json& request, const nlohmann::json& code) {
    flush.Hear({{"unique", request.at("unique")}, {"return-code", code}});
  }
};

TEST_CASE_METHOD(FlushBed, "only a sync that succeeds is a flush", "[flush]") {
  Answer(Begin(), 0);
  Answer(Begin(), 127);
  Answer(Begin(), nullptr);
  CHECK(results == std::vector{true, false, false});
}

TEST_CASE_METHOD(FlushBed, "a late response does not count for the next flush", "[flush]") {
  const auto first = Begin();
  CHECK_FALSE(flush.TakeRequest().has_value());
  flush.Tick(now += GuestFlush::kTimeout);
  const auto second = Begin();
  Answer(first, 0);
  CHECK(results == std::vector{false});
  Answer(second, 0);
  CHECK(results == std::vector{false, true});
}

TEST_CASE_METHOD(FlushBed, "a guest that ends is flushed once for all", "[flush]") {
  Begin();
  const auto last = Begin(/*is_ending=*/true);
  CHECK(Begin(/*is_ending=*/true).is_null());
  Answer(last, 0);
  flush.End(sf::Fail(sf::Code::kNotReady, "it is paused"));
  CHECK(Begin(/*is_ending=*/true).is_null());
  CHECK(results == std::vector{true, true, true, true});
}

}  // namespace
