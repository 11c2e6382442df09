// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/password.h"

#include <string>

#include "node/process/child_process.h"
#include "tests/catch.h"

namespace sf::control {
namespace {

TEST_CASE("MakePassword: another program finds that the hash is that of the text") {
  const auto password = MakePassword();
  REQUIRE(password);
  CHECK(password->text.size() == 19);
  CHECK(password->text != MakePassword()->text);
  const std::string salt = password->hash.substr(3, password->hash.rfind('$') - 3);
  CHECK(RunChild({"openssl", "passwd", "-6", "-salt", salt, password->text}, {}) ==
        password->hash + "\n");
}

}  // namespace
}  // namespace sf::control
