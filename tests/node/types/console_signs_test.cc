// SPDX-License-Identifier: Apache-2.0
#include "node/types/console_signs.h"

#include "tests/catch.h"

namespace sf {
namespace {

using Keys = std::vector<std::string>;

std::string Key(char letter) { return "ssh-ed25519 " + std::string(68, letter); }

std::string KeyList(const std::string& lines) {
  return "<14>Jan  1 00:00:42 cloud-init: -----BEGIN SSH HOST KEY KEYS-----\r\n" + lines +
         " root@web1\r\n-----END SSH HOST KEY KEYS-----\r\n";
}

constexpr const char* kStart =
    "[ 9.1] cloud-init[3]: Cloud-init v. 25.1.4 running 'init-local' at\r\n";

TEST_CASE("ConsoleSigns: finds what cloud-init has printed last, in any pieces") {
  const std::string other = "ecdsa-sha2-nistp256 " + std::string(68, 'A') + "=";
  const std::string log = KeyList(Key('o')) + kStart +
                          "[   41.2] cloud-init[512]: ci-info: ++++Authorized keys from "
                          "/etc/keys/debian for user debian++++\r\n" +
                          KeyList(other + " root@web1\r\n" + Key('A')) + Key('x') + " me\r\n";
  const std::size_t piece = GENERATE(1U, 7U, 10'000U);
  ConsoleSigns signs;
  for (std::size_t at = 0; at < log.size(); at += piece) signs.Read(log.substr(at, piece));
  CHECK(signs.host_keys() == Keys{other, Key('A')});
  CHECK(signs.user() == "debian");
  CHECK(signs.boot() == BootState::kComplete);
}

TEST_CASE("ConsoleSigns: with cloud-init, neither a prompt nor an earlier boot ends this one") {
  ConsoleSigns signs;
  CHECK(signs.boot() == BootState::kUnknown);
  signs.Read(kStart + KeyList(Key('A')) + kStart + "web1 login: ");
  CHECK(signs.boot() == BootState::kConfiguring);
  signs.Read("Cloud-init v. 25.1.4 finished at Sat\r\n");
  CHECK(signs.boot() == BootState::kComplete);
  CHECK(signs.host_keys() == Keys{Key('A')});
}

TEST_CASE("ConsoleSigns: cirros names its user after its host keys") {
  ConsoleSigns signs;
  signs.Read(KeyList(Key('A')) + "=== network info ===\n");
  CHECK(signs.boot() == BootState::kConfiguring);
  signs.Read("login as 'cirros' user.\n");
  CHECK(signs.boot() == BootState::kComplete);
  CHECK(signs.user() == "cirros");
}

TEST_CASE("ConsoleSigns: takes no word that could be an option or a command") {
  ConsoleSigns signs;
  signs.Read("login as '-oProxyCommand=x' user\nlogin as '$(id)' user\n" + KeyList(Key(';')));
  CHECK(signs.user().empty());
  CHECK(signs.host_keys().empty());
}

TEST_CASE("MarkPresentBoot: marks the later of the last start and the last reboot") {
  const std::string mark(kBootMark);
  CHECK(MarkPresentBoot("first\n", 100) == "first\n");
  CHECK(MarkPresentBoot("old# new\n", 4) == "old# \n" + mark + "new\n");
  CHECK(MarkPresentBoot("reboot: Power down\r\nnew", 100) ==
        "reboot: Power down\r\n" + mark + "new");
  CHECK(MarkPresentBoot("old\n", 0) == "old\n" + std::string(kSilentBootMark));
}

}  // namespace
}  // namespace sf
