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

std::string OnlyWarning(const std::string& bytes) {
  const UserData made = MendUserData(bytes);
  CHECK(made.changes.empty());
  return made.warning;
}

TEST_CASE("UserData: text that a guest can read is not changed") {
  for (const std::string& text :
       {"#cloud-config\npackages: [vim]\n"s, "#!/bin/sh\necho 'a\r'\n"s, "\x1f\x8b\x08\0\xff"s,
        "\n#cloud-config\n"s, "## template: jinja\n"s, "Content-Type: multipart/mixed\r\n"s,
        "{\"ignition\": {}}"s, "#ps1_sysnative\r\n"s, "<powershell>\r\n"s, ""s}) {
    INFO(text);
    const UserData made = MendUserData(text);
    CHECK((made.text == text));
    CHECK(made.changes.empty());
    CHECK(made.warning.empty());
  }
}

TEST_CASE("UserData: text from another system is repaired, and a note names the change") {
  const std::string script = "#!/bin/sh\necho ready\n";
  for (const std::string& saved : {"\xef\xbb\xbf" + script, Utf16(script), Utf16(script).substr(2),
                                   "#!/bin/sh\r\necho ready\r\n"s, "\n" + script}) {
    const UserData made = MendUserData(saved);
    CHECK(made.text == script);
    CHECK(made.changes.size() == 1);
  }
  CHECK(MendUserData(Utf16("#!/bin/sh\r\necho ready\r\n")).text == script);
  CHECK(MendUserData("## template: jinja\r\n#!/bin/sh\r\necho ready\r\n").text ==
        "## template: jinja\n" + script);
  // nuageinit expects a first line of exactly "#cloud-config".
  CHECK(MendUserData("#cloud-config\r\npackages: [vim]\r\n").text ==
        "#cloud-config\npackages: [vim]\n");
}

TEST_CASE("UserData: suspicious text is not changed, but gets a warning") {
  CHECK_THAT(OnlyWarning("# cloud-config\n"), Contains("#cloud-config"));
  CHECK_THAT(OnlyWarning("echo ready\n"), Contains("cloud-init ignores it"));
  CHECK_THAT(OnlyWarning("#cloud-config\nhostname: m\xfcller\n"),
             Contains("not UTF-8 from byte 25"));
}

TEST_CASE("UserData: unmarked and damaged UTF-16 gives the text that 0.6.0 gave, and a warning") {
  CHECK(DecodeStoredText("a\0b\0"s) == "ab");
  CHECK(DecodeStoredText("\0a\0b"s) == "ab");
  CHECK(DecodeStoredText(Utf16("a") + "\x3d\xd8") == "a\uFFFD");
  CHECK(DecodeStoredText(Utf16("a") + "\x3d\xd8x\0\0\xdey"s) == "a\uFFFDx\uFFFD");
  for (const std::string& bytes : {"\0"s, "a\0b"s, "\x1f\x8b\0\0"s, "\0\1\2\3"s})
    CHECK((DecodeStoredText(bytes) == bytes));
  CHECK(MendUserData(Utf16("#!/bin/sh\n")).warning.empty());
  CHECK_THAT(MendUserData(Utf16("#!/bin/sh\n").substr(2)).warning,
             Contains("UTF-16 without a byte-order mark"));
}

}  // namespace
}  // namespace sf::images
