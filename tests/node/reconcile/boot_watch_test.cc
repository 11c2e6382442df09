// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/boot_watch.h"

#include <string>

#include "tests/catch.h"

namespace sf::reconcile {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;
using enum BootState;

constexpr BootWatch::Time kNow;

std::string Key(char letter) { return "ssh-ed25519 " + std::string(68, letter); }

std::string KeyList(char letter) {
  return "-----BEGIN SSH HOST KEY KEYS-----\n" + Key(letter) +
         "\n-----END SSH HOST KEY KEYS-----\n";
}

json Own(const char* command, json fields = json::object()) {
  fields.update({{"command", command}, {"config_drive_agent", true}});
  return fields;
}

json Done() {
  return Own("is-system-running-response",
             {{"result", true}, {"login_user", "alice"}, {"host_keys", Key('A') + " root@box"}});
}

TEST_CASE("BootWatch: our agent is believed before the console") {
  BootWatch watch({}, kNow);
  CHECK(watch.facts() == LoginFacts{kUnknown});
  watch.Hear(Own("agent-start"), kNow);
  watch.ReadConsole("login as 'bob'\n" + KeyList('B'), kNow);
  CHECK(watch.facts() == LoginFacts{kConfiguring, "", "", true});
  watch.Hear(Done(), kNow);
  CHECK(watch.facts() == LoginFacts{kComplete, "alice", Key('A'), true});
}

TEST_CASE("BootWatch: after a reboot, the old boot does not count, and the keys stay") {
  BootWatch watch({}, kNow);
  watch.Hear(Done(), kNow);
  watch.ExpectStop(kNow);
  watch.Hear(Done(), kNow);
  CHECK(watch.facts().boot == kStopping);
  watch.Hear(Own("agent-stop"), kNow);
  watch.Tick(kNow + BootWatch::kStopPatience);
  CHECK(watch.facts() == LoginFacts{kUnknown, "alice", Key('A'), true});
  watch.Hear(Own("agent-start"), kNow);
  CHECK(watch.facts().boot == kConfiguring);
  watch.Hear(Own("is-system-running-response", {{"result", false}, {"message", "degraded"}}), kNow);
  CHECK(watch.facts().boot == kComplete);
  watch.Reset();
  CHECK(watch.facts().boot == kUnknown);
}

TEST_CASE("BootWatch: a guest that ignores the power button is as before") {
  BootWatch watch({kComplete, "root", Key('A')}, kNow);
  watch.ExpectStop(kNow);
  watch.ExpectStop(kNow + 1s);
  watch.Tick(kNow + BootWatch::kStopPatience);
  CHECK(watch.facts().boot == kStopping);
  watch.Tick(kNow + BootWatch::kStopPatience + 1s);
  CHECK(watch.facts().boot == kComplete);
}

TEST_CASE("BootWatch: host keys and then silence count as a complete boot") {
  BootWatch watch({}, kNow);
  watch.ReadConsole(KeyList('A'), kNow);
  watch.Tick(kNow + BootWatch::kQuietAfterKeys - 1s);
  CHECK(watch.facts().boot == kConfiguring);
  watch.Tick(kNow + BootWatch::kQuietAfterKeys);
  watch.ReadConsole("more\n", kNow + 1min);
  CHECK(watch.facts() == LoginFacts{kComplete, "", Key('A')});
}

TEST_CASE("BootWatch: a boot ends at the prompt if cloud-init has died of a full disk") {
  BootWatch watch({}, kNow);
  watch.ReadConsole("Cloud-init v. 25.1 running 'init' at noon\nbox login: \n", kNow);
  CHECK(watch.facts().boot == kConfiguring);
  watch.ReadConsole("cloud-init[402]: OSError: [Errno 28] No space left on device\n", kNow);
  CHECK(watch.facts().boot == kComplete);
}

TEST_CASE("BootWatch: another agent tells only that the boot is complete") {
  BootWatch watch({}, kNow);
  watch.Hear({{"command", "is-system-running-response"}, {"result", false}}, kNow);
  CHECK(watch.facts().boot == kUnknown);
  watch.Hear({{"command", "is-system-running-response"}, {"result", true}, {"login_user", "x"}},
             kNow);
  CHECK(watch.facts() == LoginFacts{kComplete});
}

TEST_CASE("BootWatch: hostile words of an agent are not recorded") {
  BootWatch watch({}, kNow);
  watch.Hear(Own("is-system-running-response",
                 {{"login_user", "-oProxyCommand=x"}, {"host_keys", "@revoked * ssh-rsa `id`"}}),
             kNow);
  CHECK(watch.facts() == LoginFacts{kConfiguring, "", "", true});
}

constexpr const char* kPanic = "[ 9.1] ---[ end Kernel panic - not syncing: sysrq ]---\r\n";

TEST_CASE("BootWatch: a panic lasts until the next sign of life") {
  BootWatch watch({}, kNow);
  watch.Hear(Done(), kNow);
  watch.ReadConsole(kPanic, kNow);
  watch.ReadConsole("[   99.1] random: crng init done\r\n", kNow);
  watch.ExpectStop(kNow);
  watch.Tick(kNow + 1h);
  CHECK(watch.facts().boot == kPanicked);
  SECTION("of the agent") { watch.Hear({{"command", "pong"}}, kNow); }
  SECTION("of the console") { watch.ReadConsole("box:~# ", kNow); }
  CHECK(watch.facts().boot == kComplete);
}

TEST_CASE("BootWatch: a kernel that reboots after a panic has not halted") {
  BootWatch watch({}, kNow);
  watch.ReadConsole("Kernel panic - not syncing: sysrq\r\nRebooting in 5 seconds..\r\n", kNow);
  watch.Tick(kNow + 1h);
  CHECK(watch.facts().boot == kUnknown);
}

TEST_CASE("BootWatch: the third panic without a complete boot is a verdict, until one completes") {
  BootWatch watch({}, kNow);
  const auto panic = [&watch] {
    watch.ReadConsole("[ 9.1] Kernel panic - not syncing: sysrq\r\nRebooting in 5 seconds..\r\n",
                      kNow);
    watch.Hear({{"command", "agent-start"}}, kNow);
    watch.Tick(kNow);
    return watch.facts().boot;
  };
  for (int round = 0; round < 2; ++round) {
    CHECK(panic() == kUnknown);
    CHECK(panic() == kUnknown);
    CHECK(panic() == kPanicked);
    watch.ReadConsole("GRUB\n", kNow);
    CHECK(watch.facts().boot == kPanicked);
    if (round == 0) watch.Hear(Done(), kNow);
    if (round == 1) watch.ReadConsole("box login: \n", kNow);
    watch.Tick(kNow);
    CHECK(watch.facts().boot == kComplete);
  }
}

TEST_CASE("BootWatch: cloud-init has failed if it has an error, or has ignored the user data") {
  BootWatch watch({}, kNow);
  const auto error_after = [&watch](const json& fields) {
    json packet = Done();
    packet.update(fields);
    watch.Hear(packet, kNow);
    return watch.facts().error;
  };
  const std::string harmless =
      "cloud-config failed schema validation!\n"
      "Failed at merging in cloud config part from part-001: empty cloud config";
  CHECK(error_after({{"warnings", harmless}}).empty());
  CHECK(error_after({{"warnings", harmless + "\nFailed loading yaml blob. Line 2\nmore"}}) ==
        "Failed loading yaml blob. Line 2");
  CHECK(error_after({{"errors", "one\n\x1b[2Jtwo"}}) == "one  [2Jtwo");
  CHECK(error_after({{"errors", std::string(1 << 20, 'x')}}).size() == 1000);
  CHECK(error_after({{"result", false}, {"message", "degraded"}}) == "see the console output");
  watch.Reset();
  CHECK(watch.facts().error.empty());
}

TEST_CASE("BootWatch: the console has the error of cloud-init, if the agent has none") {
  BootWatch watch({}, kNow);
  watch.ReadConsole(
      "Cloud-init v. 25.1 running 'init' at noon\r\n"
      "noon - schema.py[WARNING]: cloud-config failed schema validation!\r\n"
      "noon - cc_scripts_user.py[WARNING]: Failed to run module scripts_user\r\n" +
          KeyList('A'),
      kNow);
  CHECK(watch.facts() ==
        LoginFacts{kComplete, "", Key('A'), false, "Failed to run module scripts_user"});
  watch.Hear(Done(), kNow);
  CHECK(watch.facts().error == "Failed to run module scripts_user");
  watch.ReadConsole("reboot: Restarting system\nbox login: ", kNow);
  CHECK(watch.facts().error.empty());
}

TEST_CASE("BootWatch: a boot is silent if an earlier one was not, and only running time counts") {
  BootWatch watch({}, kNow);
  watch.ReadConsole("box login: ", kNow);
  SECTION("after a reset") { watch.Reset(); }
  SECTION("after its own reboot") { watch.ReadConsole("\nreboot: Restarting system\n", kNow); }
  watch.Tick(kNow + 1h, /*is_running=*/false);
  CHECK(watch.facts().boot == kUnknown);
  watch.Tick(kNow + 1h + BootWatch::kSilence);
  CHECK(watch.facts().boot == kSilent);
  watch.ReadConsole("GRUB\n", kNow + 2h);
  watch.Tick(kNow + 3h);
  CHECK(watch.facts().boot == kUnknown);
}

TEST_CASE("BootWatch: the words of a reboot count only if the agent has restarted") {
  const bool restarts = GENERATE(false, true);
  BootWatch watch({kComplete}, kNow);
  watch.ReadConsole("reboot: Restarting system\n", kNow);
  if (restarts) watch.Hear({{"command", "agent-start"}}, kNow);
  watch.Hear({{"command", "pong"}}, kNow);
  CHECK(watch.facts().boot == (restarts ? kUnknown : kComplete));
}

TEST_CASE("BootWatch: a guest without a serial console is never called silent") {
  BootWatch watch({}, kNow);
  watch.Hear(Done(), kNow);
  watch.Reset();
  watch.Tick(kNow + 1h);
  CHECK(watch.facts().boot == kUnknown);
}

}  // namespace
}  // namespace sf::reconcile
