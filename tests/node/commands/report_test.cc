// SPDX-License-Identifier: Apache-2.0
#include "node/commands/report.h"

#include <cstddef>
#include <string>

#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("Abridged: keeps whole lines of the beginning and the end") {
  std::string text;
  for (int line = 10; line < 40; ++line) text += fmt::format("line {}\n", line);
  CHECK(Abridged(text, text.size()) == text);
  CHECK(Abridged(text, 49) == "line 10\n[lines left out]\nline 37\nline 38\nline 39\n");
  CHECK(Abridged(std::string(100, 'x'), 50) == "[lines left out]\n");
  for (std::size_t max_bytes = 0; max_bytes < text.size(); ++max_bytes)
    CHECK(Abridged(text, max_bytes).size() <= max_bytes);
}

}  // namespace
}  // namespace sf
