// SPDX-License-Identifier: Apache-2.0
#include "node/base/terminal_text.h"

#include "tests/catch.h"

namespace sf {

TEST_CASE("WithoutTerminalQueries: keeps what draws, and drops what a terminal would answer") {
  const std::string drawn = "\033[0;32m OK \033[0m\033[K größe\r\n\0337\033[32766;32766H\0338";
  CHECK(WithoutTerminalQueries(drawn) == drawn);
  for (const char* const query :
       {"\033[6n", "\033[c", "\033[>0c", "\033[18t", "\033[?1000h", "\033[?2026$p", "\033]11;?\a",
        "\033]11;?\033\\", "\033P+q6E616D65\033\\", "\033Z", "\005"}) {
    CHECK(WithoutTerminalQueries(std::string("a") + query + "b") == "ab");
  }
  CHECK(WithoutTerminalQueries("a\033[6") == "a");
  CHECK(WithoutTerminalQueries("a\033") == "a");
}

TEST_CASE("WithoutTerminalQueries: what is left out does not join bytes to a control character") {
  for (const std::string between : {"\005", "\033[6n", "\302\233"})
    CHECK(WithoutTerminalQueries("\302" + between + "\2336n") == "\uFFFD\uFFFD6n");
}

}  // namespace sf
