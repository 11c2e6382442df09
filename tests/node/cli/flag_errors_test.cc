// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/flag_errors.h"

#include <fstream>

#include "node/types/error.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::cli {
namespace {

std::string ErrorOfCreate(std::string_view noun, const Arguments& given,
                          const std::unexpected<Error>& failure) {
  return InTermsOfFlags(*FindVerb(*FindNoun(noun), "create"), given, failure.error()).message;
}

TEST_CASE("FlagErrors: an error about a field names the flags that the user typed") {
  CHECK(ErrorOfCreate("network", {{"nat", {}}, {"bridge", {"br0"}}},
                      WrongPair("provide_nat", "cannot be combined with", "bridge",
                                ": guests use the LAN's router")) ==
        "--nat cannot be combined with --bridge: guests use the LAN's router");
  CHECK(ErrorOfCreate("network", {{"dns-server", {"x"}}},
                      WrongField("dns_server", "x is not an address")) ==
        "--dns-server x is not an address");
  CHECK(ErrorOfCreate("network", {}, MissingField("range")) == "--range is missing");
  CHECK(ErrorOfCreate("instance", {{"secure-boot", {}}},
                      WrongPair("secure_boot", "requires", "uefi")) ==
        "--secure-boot requires --uefi");
}

TEST_CASE("FlagErrors: a field without a typed flag keeps its name") {
  CHECK(ErrorOfCreate("network", {{"netblock", {"x"}}}, WrongField("netblock", "is wrong")) ==
        "netblock is wrong");
  CHECK(ErrorOfCreate("instance", {}, WrongField("memory", "is 1")) == "memory is 1");
  CHECK(ErrorOfCreate("instance", {{"password", {}}},
                      WrongField("password", "requires a config drive")) ==
        "--password requires a config drive");
}

TEST_CASE("FlagErrors: the hints do not depend on the wording") {
  CHECK(ErrorOfCreate("instance", {{"secure-boot", {}}},
                      WrongPair("secure_boot", "needs", "uefi")) == "--secure-boot needs --uefi");
  CHECK(ErrorOfCreate("network", {},
                      std::unexpected(Error{.message = "range is required",
                                            .field = "range",
                                            .field_missing = true})) == "--range is required");
  const test::TestDirectory folder;
  std::ofstream(folder / "disk") << "image";
  CHECK_THAT(
      SuggestingLocalImage({.message = "no such image", .unknown_image = folder / "disk"}).message,
      Catch::Matchers::Contains("for the local file"));
  CHECK(SuggestingLocalImage({.message = "no such image"}).message == "no such image");
}

}  // namespace
}  // namespace sf::cli
