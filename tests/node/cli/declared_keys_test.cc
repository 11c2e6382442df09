// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <regex>

#include "node/base/file.h"
#include "node/cli/args/verb.h"
#include "tests/catch.h"
#include "tests/paths.h"

namespace sf::cli {
namespace {

/// Returns the string literals that `source` uses as keys of Arguments.
std::vector<std::string> LookedUpKeys(const std::string& source) {
  static const std::regex lookup(
      R"(\b(?:(?:Has|Text|All|CheckLacks)\([\w.>*-]+,\s*|(?:has|any|Negated|given\.erase)\()("[^"]*"|\{[^}]*\}))");
  static const std::regex literal("\"([^\"]*)\"");
  using Matches = std::sregex_token_iterator;
  std::vector<std::string> keys;
  for (Matches call(source.begin(), source.end(), lookup, 1); call != Matches(); ++call)
    keys.insert(keys.end(), Matches(call->first, call->second, literal, 1), Matches());
  return keys;
}

TEST_CASE("IsDeclared: only a switch has a negation") {
  CHECK(IsDeclared("keep"));
  CHECK(IsDeclared("no-keep"));
  CHECK_FALSE(IsDeclared("kepe"));
  CHECK_FALSE(IsDeclared("no-memory"));
}

// Has() checks the lookups that run. This also checks those in branches that no test reaches.
TEST_CASE("IsDeclared: some command declares each key that the sources look up") {
  namespace fs = std::filesystem;
  REQUIRE(LookedUpKeys("Has(job.given,\n \"a\") && CheckLacks(given, {\"b\", \"c\"}, \"why\")") ==
          std::vector<std::string>{"a", "b", "c"});
  int lookups = 0;
  for (const auto& file :
       fs::recursive_directory_iterator(fs::path(test::SourceFolder()) / "node/cli")) {
    if (file.path().extension() != ".cc") continue;
    const std::string source = ReadWhole(file.path()).value();
    for (const std::string& key : LookedUpKeys(source)) {
      INFO(file.path() << " looks up " << key);
      CHECK(IsDeclared(key));
      ++lookups;
    }
  }
  CHECK(lookups > 100);
}

}  // namespace
}  // namespace sf::cli
