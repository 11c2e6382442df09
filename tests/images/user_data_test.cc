// SPDX-License-Identifier: Apache-2.0
#include "images/user_data.h"

#include "tests/catch.h"

namespace sf::images {
namespace {

using Catch::Matchers::Contains;
using namespace std::string_literals;

std::string Utf16(const std::string& ascii) {
  std::string bytes = "\xff\xfe";
  for (const char c : ascii) bytes.append({c, '\0'});
  return bytes;
}

std::string OnlyNote(const std::string& bytes) {
  const UserData made = MendUserData(bytes);
  REQUIRE(made.notes.size() == 1);
  return made.notes[0];
}

TEST_CASE("UserData: text that a guest can read is not changed") {
  for (const std::string& text :
       {"#cloud-config\npackages: [vim]\n"s, "#!/bin/sh\necho 'a\r'\n"s, "\x1f\x8b\x08\0\xff"s,
        "\n#cloud-config\n"s, "## template: jinja\n"s, "Content-Type: multipart/mixed\r\n"s,
        "{\"ignition\": {}}"s, "#ps1_sysnative\r\n"s, "<powershell>\r\n"s, ""s}) {
    INFO(text);
    const UserData made = MendUserData(text);
    CHECK((made.text == text));
    CHECK(made.notes.empty());
  }
}

TEST_CASE("UserData: text from another system is repaired, and a note names the change") {
  const std::string script = "#!/bin/sh\necho ready\n";
  for (const std::string& saved : {"\xef\xbb\xbf" + script, Utf16(script), Utf16(script).substr(2),
                                   "#!/bin/sh\r\necho ready\r\n"s, "\n" + script}) {
    const UserData made = MendUserData(saved);
    CHECK(made.text == script);
    CHECK(made.notes.size() == 1);
  }
  CHECK(MendUserData(Utf16("#!/bin/sh\r\necho ready\r\n")).text == script);
  CHECK(MendUserData("## template: jinja\r\n#!/bin/sh\r\necho ready\r\n").text ==
        "## template: jinja\n" + script);
  // nuageinit expects a first line of exactly "#cloud-config".
  CHECK(MendUserData("#cloud-config\r\npackages: [vim]\r\n").text ==
        "#cloud-config\npackages: [vim]\n");
}

TEST_CASE("UserData: suspicious text is not changed, but a note warns of it") {
  CHECK_THAT(OnlyNote("# cloud-config\n"), Contains("WARNING") && Contains("#cloud-config"));
  CHECK_THAT(OnlyNote("echo ready\n"), Contains("WARNING"));
  CHECK_THAT(OnlyNote("#cloud-config\nhostname: m\xfcller\n"), Contains("not UTF-8 from byte 25"));
}

}  // namespace
}  // namespace sf::images
