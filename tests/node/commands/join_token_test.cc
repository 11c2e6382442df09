// SPDX-License-Identifier: Apache-2.0
#include "node/commands/join_token.h"

#include "tests/catch.h"

namespace sf {
namespace {

const std::string kSecret(32, 'a');
const std::string kFingerprint(64, 'b');

TEST_CASE("JoinToken: is read as it was printed") {
  const JoinToken token{kSecret, {"192.0.2.1:13000", "192.0.2.2:99"}, kFingerprint};
  const std::string text = ToText(token);
  CHECK(text == kSecret + "@192.0.2.1:13000,192.0.2.2:99/" + kFingerprint);
  const auto read = ParseJoinToken("  " + text + "\r\n");
  REQUIRE(read);
  CHECK(read->secret == kSecret);
  CHECK(read->addresses == token.addresses);
  CHECK(read->fingerprint == kFingerprint);
}

TEST_CASE("JoinToken: an incomplete token is refused, and not quoted") {
  const std::string text = GENERATE(
      std::string(), kSecret, kSecret + "@192.0.2.1:13000", kSecret + "@/" + kFingerprint,
      kSecret + "@192.0.2.1/" + kFingerprint, kSecret + "@192.0.2.1:0/" + kFingerprint,
      kSecret + "@192.0.2.1:13000,/" + kFingerprint, kSecret + "@evil.example:1/" + kFingerprint,
      kSecret + "@192.0.2.1:13000/" + kFingerprint + "b", "a@192.0.2.1:13000/" + kFingerprint,
      kSecret + "@192.0.2.1:13000/" + std::string(64, 'B'));
  CAPTURE(text);
  const auto read = ParseJoinToken(text);
  REQUIRE_FALSE(read);
  CHECK(!read.error().message.contains(kSecret));
}

}  // namespace
}  // namespace sf
