// SPDX-License-Identifier: Apache-2.0
#include "images/cloud_config.h"

#include "tests/catch.h"

namespace sf::images {
namespace {

TEST_CASE("FindCloudConfigError: names the line and the column") {
  CHECK(FindCloudConfigError("#cloud-config\npackages:\n\t- vim\n") ==
        "line 3, column 1: a tab indents this line, but YAML allows only spaces");
  CHECK_THAT(FindCloudConfigError("#cloud-config\na: b: c\n").value_or(""),
             Catch::StartsWith("line 2, column 5: "));
  CHECK(FindCloudConfigError("#cloud-config\nhostname: m\xfcller\n") ==
        "byte 25 is not UTF-8; save the file as UTF-8");
}

TEST_CASE("FindCloudConfigError: finds what only the structure shows") {
  const auto error = [](const std::string& text) {
    return FindCloudConfigError("#cloud-config\n" + text).value_or("");
  };
  CHECK_THAT(error("password: *abc\n"), Catch::StartsWith("line 2, column 11: undefined alias"));
  CHECK_THAT(error("a: 1\n---\nb: 2\n"), Catch::StartsWith("line 3, column 1: a second"));
  CHECK_THAT(error("- vim\n"), Catch::Contains("found a list"));
  CHECK(error("---\na: &one [1]\nb: *one\n").empty());
}

TEST_CASE("FindCloudConfigError: finds nothing in what cloud-init accepts") {
  for (const char* const text :
       {"", "#!/bin/sh\n\tcat: a: b\n", "## template: jinja\n#cloud-config\n{% if a %}\n",
        "#cloud-config", "#cloud-config\na: 1\na: !!binary aGk=\n", "#cloud-config\na: [b:]\n",
        "#cloud-config\na: \"\\ud83d\\ude00\"\n", "#cloud-config\na: |\n  \tmake\n",
        "#cloud-config\na: \"b\nc\"\n"}) {
    INFO(text);
    CHECK_FALSE(FindCloudConfigError(text));
  }
}

TEST_CASE("FindCloudConfigError: gives up on deep nesting") {
  CHECK_FALSE(FindCloudConfigError("#cloud-config\na: " + std::string(1 << 20, '[')));
}

}  // namespace
}  // namespace sf::images
