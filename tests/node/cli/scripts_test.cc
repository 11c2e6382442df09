// SPDX-License-Identifier: Apache-2.0
#include "node/cli/scripts/scripts.h"

#include "node/cli/ssh/ssh_session.h"
#include "templates/builtin_texts.h"
#include "tests/catch.h"

namespace sf::cli {
namespace {

TEST_CASE("Script: each one is valid as a guest gets it, and fits into a command of Dropbear") {
  constexpr std::size_t kMaxCommandBytes = 9000, kBytesForArguments = 1000;
  REQUIRE(!ScriptTexts().empty());
  for (const BuiltinText& file : ScriptTexts()) {
    if (file.name.starts_with("completion.")) continue;
    INFO(file.name);
    const std::vector<std::string> check_syntax = {"sh", "-n", "-c", ScriptText(file.name)};
    CHECK(Program::Start(check_syntax, NoInput(), -1).value()->Wait() == 0);
    CHECK(ForAnyShell(ScriptAsGroupLeader(file.name, {})).size() + kBytesForArguments <
          kMaxCommandBytes);
  }
}

TEST_CASE("Script: arguments stay text") {
  const std::string text = "it's `id` $HOME\n  # no comment\n. ./tar.sh\n";
  const std::string script =
      Script("lead_group.sh", {R"(test "$1" = "$EXPECTED" && exit $#)", text, ""});
  const std::vector<std::string> words = {"env", "EXPECTED=" + text, "sh", "-c", script};
  CHECK(Program::Start(words, NoInput(), -1).value()->Wait() == 2);
}

}  // namespace
}  // namespace sf::cli
