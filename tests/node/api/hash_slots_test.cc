// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/hash_slots.h"

#include "tests/catch.h"

namespace sf::api {

TEST_CASE("HashSlots: one namespace gets only half of them", "[api]") {
  const NamespaceId crowded("crowded"), second("second"), third("third");
  HashSlots slots;
  REQUIRE(slots.Take(crowded, {}));
  REQUIRE(slots.Take(crowded, {}));
  CHECK_FALSE(slots.Take(crowded, {}));
  REQUIRE(slots.Take(second, {}));
  REQUIRE(slots.Take(second, {}));
  CHECK_FALSE(slots.Take(third, {}));
  slots.GiveBack(second);
  CHECK_FALSE(slots.Take(crowded, {}));
  CHECK(slots.Take(third, {}));
}

}  // namespace sf::api
