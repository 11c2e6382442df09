// SPDX-License-Identifier: Apache-2.0
#include "node/cli/tunnels/standard_streams.h"
#include "tests/catch.h"

namespace sf::cli {
namespace {

std::string Typed(std::vector<std::string> pieces, bool ends = false) {
  EscapeFilter filter;
  std::string sent;
  for (const std::string& piece : pieces) sent += filter.Filter(piece);
  CHECK(filter.ended() == ends);
  return sent;
}

}  // namespace

TEST_CASE("EscapeFilter: leaves after ~. at the beginning of a line only") {
  CHECK(Typed({"ls ~.\r"}) == "ls ~.\r");
  CHECK(Typed({"~."}, true).empty());
  CHECK(Typed({"ls\r", "~", ".", "rm"}, true) == "ls\r");
  CHECK(Typed({"~~.\r"}) == "~.\r");
  CHECK(Typed({"\r~x"}) == "\r~x");
  CHECK(Typed({"cd ~\r~/bin"}) == "cd ~\r~/bin");
}

}  // namespace sf::cli
