// SPDX-License-Identifier: Apache-2.0
#include "images/ssh_keys.h"

#include "node/process/child_process.h"
#include "tests/catch.h"

namespace sf::images {
namespace {

using Catch::Matchers::Contains;

const std::string kKey =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIELmegp7ELkkFNLkNxJP8CSgZw7GIqIDS7K0XNV5xoz3 a@example";
const std::string kOther =
    "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGVCcjsxFTc6TkGRMpmySDXv0oXzd9nYXCcGnHzWlXSa b";

using Keys = std::vector<std::string>;

std::string KeyRefusal(const std::string& text) {
  const auto keys = ReadSshKeys(text);
  REQUIRE_FALSE(keys);
  CHECK(keys.error().code == Code::kInvalid);
  return keys.error().message;
}

TEST_CASE("SshKeys: files are read like authorized_keys, with any line ends") {
  for (const std::string& text :
       {kKey, kKey + "\n", kKey + "\r\n", "# keys of the team\n" + kKey + "\n",
        "\n  " + kKey + "  \n\n", "\xef\xbb\xbf" + kKey}) {
    INFO(text);
    CHECK(ReadSshKeys(text) == Keys{kKey});
  }
  CHECK(ReadSshKeys(kKey + "\r\n#\r\n" + kOther) == Keys{kKey, kOther});
  const std::string limited = "from=\"10.0.0.0/8, ::1\",no-pty " + kKey;
  CHECK(ReadSshKeys(limited) == Keys{limited});
}

TEST_CASE("SshKeys: the error says what a text is instead of a public key") {
  CHECK_THAT(KeyRefusal("-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNza\n"),
             Contains("a private key") && Contains(".pub") && !Contains("b3Bl"));
  CHECK_THAT(KeyRefusal("PuTTY-User-Key-File-3: ssh-ed25519\n"), Contains("PuTTY private key"));
  CHECK_THAT(KeyRefusal("---- BEGIN SSH2 PUBLIC KEY ----\n"), Contains("ssh-keygen -i -f"));
  CHECK_THAT(KeyRefusal("-----BEGIN PUBLIC KEY-----\n"), Contains("ssh-keygen -i -m PKCS8"));
  CHECK_THAT(KeyRefusal("# none yet\n"), Contains("no public key"));
  CHECK_THAT(KeyRefusal(kKey + "\n~/.ssh/id_ed25519.pub"), Contains("line 2"));
  // Truncated, for example by a terminal, or with a part of another type.
  CHECK_THAT(KeyRefusal(kKey.substr(0, 60)), Contains("line 1"));
  CHECK_THAT(KeyRefusal("ssh-rsa" + kKey.substr(11)), Contains("line 1"));
}

}  // namespace
}  // namespace sf::images
