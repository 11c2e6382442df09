// SPDX-License-Identifier: Apache-2.0
#include "node/model/caller.h"

#include "tests/catch.h"

namespace sf::api {

TEST_CASE("Caller: owners, trusted namespaces and administrators have different rights") {
  const NamespaceId team("team"), friends("friends"), others("others");
  const Caller caller{team, "k", {}, {friends}};
  CHECK(caller.Owns(team));
  CHECK_FALSE(caller.Owns(friends));
  CHECK(caller.Manages(team));
  CHECK(caller.Manages(friends));
  CHECK_FALSE(caller.Manages(others));
  CHECK_FALSE(caller.Manages(kSystemNamespace));
  CHECK(caller.Managed() == std::vector{friends, team});

  const Caller admin{kSystemNamespace, "k", {}, {}};
  CHECK(admin.Owns(others));
  CHECK(admin.Manages(others));
  // Names must be equal.
  CHECK_FALSE(Caller{NamespaceId("System"), "k", {}, {}}.IsAdmin());
  CHECK_FALSE(Caller{NamespaceId("system2"), "k", {}, {}}.IsAdmin());
}

}  // namespace sf::api
