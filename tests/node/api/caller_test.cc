// SPDX-License-Identifier: Apache-2.0
#include "node/model/caller.h"

#include "tests/catch.h"

namespace sf::api {

TEST_CASE("Caller: owners, trusted namespaces and administrators have different rights") {
  const NamespaceId team("team"), friends("friends"), others("others");
  Caller caller = Caller::Within(team);
  caller.trusted_by = {friends};
  CHECK(caller.Owns(team));
  CHECK_FALSE(caller.Owns(friends));
  CHECK(caller.Manages(team));
  CHECK(caller.Manages(friends));
  CHECK_FALSE(caller.Manages(others));
  CHECK_FALSE(caller.Manages(kSystemNamespace));
  CHECK(caller.Managed() == std::vector{friends, team});

  const Caller admin = Caller::System();
  CHECK(admin.Owns(others));
  CHECK(admin.Manages(others));
  // Names must be equal.
  CHECK_FALSE(Caller::Within(NamespaceId("System")).IsAdmin());
  CHECK_FALSE(Caller::Within(NamespaceId("system2")).IsAdmin());
}

TEST_CASE("Caller: only an administrator manages all namespaces") {
  const NamespaceId team("team"), others("others");
  CHECK(Caller::System().Managed().Contains(others));
  CHECK_FALSE(Caller::Anonymous().IsAdmin());
  CHECK_FALSE(Caller::Anonymous().Managed().Contains(others));

  NamespaceScope scope = Caller::Within(team).Managed();
  CHECK(scope.Contains(team));
  scope.EraseIf([&](const NamespaceId& one) { return one == team; });
  CHECK(scope.is_none());
  CHECK_FALSE(scope.Contains(team));
  CHECK_FALSE(scope.Contains(others));
}

}  // namespace sf::api
