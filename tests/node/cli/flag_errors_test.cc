// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/flag_errors.h"

#include "tests/catch.h"

namespace sf::cli {
namespace {

std::string ErrorOfCreate(std::string_view noun, const Arguments& given, const std::string& field,
                          const std::string& predicate) {
  const Error error{.code = Code::kInvalid, .message = field + " " + predicate, .field = field};
  return InTermsOfFlags(*FindVerb(*FindNoun(noun), "create"), given, error).message;
}

TEST_CASE("FlagErrors: an error about a field names the flags that the user typed") {
  CHECK(ErrorOfCreate("network", {{"nat", {}}, {"bridge", {"br0"}}}, "provide_nat",
                      "cannot be combined with bridge: guests use the LAN's router") ==
        "--nat cannot be combined with --bridge: guests use the LAN's router");
  CHECK(ErrorOfCreate("network", {{"dns-server", {"x"}}}, "dns_server", "x is not an address") ==
        "--dns-server x is not an address");
  CHECK(ErrorOfCreate("network", {}, "range", "is missing") == "--range is missing");
  CHECK(ErrorOfCreate("instance", {{"secure-boot", {}}}, "secure_boot", "requires uefi") ==
        "--secure-boot requires --uefi");
}

TEST_CASE("FlagErrors: a field without a typed flag keeps its name") {
  CHECK(ErrorOfCreate("network", {{"netblock", {"x"}}}, "netblock", "is wrong") ==
        "netblock is wrong");
  CHECK(ErrorOfCreate("instance", {}, "memory", "is 1") == "memory is 1");
  CHECK(ErrorOfCreate("instance", {{"password", {}}}, "password", "requires a config drive") ==
        "--password requires a config drive");
}

}  // namespace
}  // namespace sf::cli
