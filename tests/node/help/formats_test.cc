// SPDX-License-Identifier: Apache-2.0
#include "node/help/formats.h"

#include "tests/catch.h"

namespace sf::help {
namespace {

Page CopyPage() {
  return {"sf cp",
          "Copy files.",
          "sf cp [OPTIONS]",
          {{"Options",
            {{"-r", "copy all that is below\na directory\n\ndefault: no"},
             {"--links keep|follow", "for *.so and `*.a`"}}}},
          "* .profile is copied like any\n  other file.\n* So is a\\b.\n\n"
          "Example:\n  sf cp one-long-name another-long-name box:"};
}

TEST_CASE("Help: all text but the examples fits the width", "[help]") {
  CHECK(ToText(CopyPage(), 30) == R"(Copy files.

Usage: sf cp [OPTIONS]

Options:
  -r      copy all that is
          below a directory
          default: no
  --links keep|follow
          for *.so and `*.a`

  * .profile is copied like
    any other file.
  * So is a\b.

Example:
  sf cp one-long-name another-long-name box:
)");
}

TEST_CASE("Help: text does not become markup", "[help]") {
  using Catch::Matchers::Contains;
  CHECK_THAT(ToMarkdown({CopyPage()}, 1),
             Contains("\n| `--links keep\\|follow` | for \\*.so and `*.a` |\n"));
  const std::string roff = ToManPage({CopyPage()}, 1);
  CHECK_THAT(roff, Contains("\n\\&.profile is copied like any other file.\n"));
  CHECK_THAT(roff, Contains("a\\eb"));
  CHECK_THAT(roff, Contains("\\-\\-links"));
}

TEST_CASE("Help: a command gets only the notes below its own heading", "[help]") {
  const std::string notes = "# Notes\n\n## sf ssh-config\n\none\n\n## sf ssh\n\ntwo\n";
  CHECK(std::string(SectionOf(notes, "sf ssh-config")) == "one");
  CHECK(std::string(SectionOf(notes, "sf ssh")) == "two");
  CHECK(SectionOf(notes, "sf").empty());
}

}  // namespace
}  // namespace sf::help
