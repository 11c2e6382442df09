// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/pending_requests.h"

#include "node/base/file.h"
#include "node/base/uuid.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::reconcile {
namespace {

struct PendingRequestsCase {
  const test::TestDirectory top;
  const std::filesystem::path directory = top.path() / "requests";
  const InstanceId id{MakeUuid()};
  PendingRequests requests{directory};

  std::optional<PowerRequest> AfterRestart() const {
    const auto found = PendingRequests(directory).Find(id);
    return found ? std::optional(found->request) : std::nullopt;
  }
  auto Deadline() const { return requests.Find(id).value_or(PendingRequest()).deadline; }
};

TEST_CASE_METHOD(PendingRequestsCase,
                 "PendingRequests: an owner's last request survives a restart") {
  requests.Begin(id, PowerRequest::kShutDown);
  CHECK(AfterRestart() == PowerRequest::kShutDown);
  requests.Begin(id, PowerRequest::kReboot);
  CHECK(AfterRestart() == PowerRequest::kReboot);
  CHECK(requests.Due().empty());

  SECTION("unless it has ended") { requests.Forget(id); }
  SECTION("or a timed stop has replaced it") {
    requests.Begin(id, PowerRequest::kShutDown, /*stop_at=*/100);
    CHECK(requests.Due() == std::vector{id});
  }
  SECTION("or its file is damaged") {
    REQUIRE(
        WriteWhole(directory / id.value, "poweroff", Readable::kByOwner, Durability::kOrdinary));
  }
  CHECK_FALSE(AfterRestart());
}

TEST_CASE_METHOD(PendingRequestsCase,
                 "PendingRequests: only an owner's request waits for a guest that cannot obey") {
  const bool is_timed = GENERATE(false, true);
  requests.Begin(id, PowerRequest::kShutDown, is_timed ? 100 : 0);
  const auto deadline = Deadline();
  requests.Reschedule(id, /*was_pressed=*/true);
  CHECK((Deadline() == deadline));
  CHECK(requests.Due().empty());
  requests.Reschedule(id, /*was_pressed=*/false);
  CHECK((Deadline() > deadline) == !is_timed);
}

}  // namespace
}  // namespace sf::reconcile
