// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/login_limit.h"

#include "node/api/auth/known_keys.h"
#include "tests/catch.h"

namespace sf::api {
namespace {

using namespace std::chrono_literals;

const LoginLimit::Clock::time_point kFirstTry = LoginLimit::Clock::time_point() + 1h;

int TriesLeft(LoginLimit& limit, const std::string& address, const std::string& name_space,
              LoginLimit::Clock::time_point now = kFirstTry) {
  int tries = 0;
  while (limit.Take(address, name_space, now)) ++tries;
  return tries;
}

}  // namespace

TEST_CASE("LoginLimit: each source has its own tries per minute") {
  LoginLimit limit(5);
  CHECK(TriesLeft(limit, "192.0.2.1", "team") == 5);
  CHECK(TriesLeft(limit, "192.0.2.2", "team") == 5);
  CHECK(TriesLeft(limit, "192.0.2.1", "other") == 5);
  CHECK(TriesLeft(limit, "192.0.2.1", "team", kFirstTry + 24s) == 2);
  CHECK(TriesLeft(limit, "192.0.2.1", "team", kFirstTry + 1h) == 5);
}

TEST_CASE("LoginLimit: a source has ten times as many tries for all namespaces together") {
  LoginLimit limit(5);
  int tries = 0;
  for (int i = 0; i < 100; ++i) tries += TriesLeft(limit, "192.0.2.1", std::to_string(i));
  CHECK(tries == 50);
}

TEST_CASE("LoginLimit: valid keys are not limited") {
  LoginLimit limit(1);
  for (int i = 0; i < 100; ++i) {
    REQUIRE(limit.Take("192.0.2.1", "team", kFirstTry));
    limit.GiveBack("192.0.2.1", "team");
  }
}

TEST_CASE("LoginLimit: tries from thousands of sources do not fill the memory") {
  LoginLimit limit(1);
  for (int i = 0; i < 50'000; ++i) CHECK(limit.Take(std::to_string(i), "team", kFirstTry));
}

TEST_CASE("KnownKeys: a key is only known together with its hash") {
  KnownKeys known;
  CHECK_FALSE(known.Knows("hash", "key"));
  known.Remember({"hash"}, "key");
  CHECK(known.Knows("hash", "key"));
  CHECK_FALSE(known.Knows("hash", "another"));
  CHECK_FALSE(known.Knows("another hash", "key"));
}

}  // namespace sf::api
