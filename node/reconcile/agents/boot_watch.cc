// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/boot_watch.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <string>
#include <utility>
#include <vector>

#include "node/base/json_text.h"
#include "node/base/text.h"

namespace sf::reconcile {
namespace {

using nlohmann::json;

constexpr std::size_t kLongestKeyList = 32 << 10;

bool SaysBooted(const json& packet) {
  return packet.value("result", json()) == true || TextAt(packet, "message") == "degraded";
}

/// Makes a guest's message one short line.
std::string AsErrorLine(std::string_view message) {
  constexpr std::size_t kMaxBytes = 1000;
  std::string line(Trimmed(message.substr(0, kMaxBytes)));
  std::ranges::replace_if(line, [](unsigned char c) { return std::iscntrl(c) != 0; }, ' ');
  return line;
}

/// The console fills in for an older cloud-init, which records no warnings, and for our agent of
/// 0.6.0, which sends no texts.
std::string ErrorIn(const json& packet, const ConsoleSigns& console) {
  std::string error = TextAt(packet, "errors");
  if (error.empty()) error = FindCloudInitFailure(TextAt(packet, "warnings"));
  if (error.empty()) error = console.error();
  if (error.empty() && TextAt(packet, "message") == "degraded") error = "see the console output";
  return AsErrorLine(error);
}

void Learn(LoginFacts& facts, const std::string& user, const std::vector<std::string>& host_keys) {
  if (IsLoginUser(user)) facts.user = user;
  if (!host_keys.empty()) facts.host_keys = fmt::to_string(fmt::join(host_keys, "\n"));
}

}  // namespace

BootWatch::BootWatch(LoginFacts known, Time now)
    : facts_(std::move(known)), last_tick_(now), last_text_(now), stop_expected_(now) {
  // The console gives a verdict again, if it still holds.
  if (!facts_.boot || facts_.boot == BootState::kSilent || facts_.boot == BootState::kPanicked)
    facts_.boot = BootState::kUnknown;
}

LoginFacts BootWatch::facts() const {
  LoginFacts facts = facts_;
  if (verdict_) facts.boot = verdict_;
  if (signs_.panics() >= kMaxPanics && facts_.boot != BootState::kComplete)
    facts.boot = BootState::kPanicked;
  return facts;
}

void BootWatch::ReadConsole(std::string_view text, Time now) {
  if (text.empty()) return;
  uses_console_ = true;
  last_text_ = now;
  BootState before = signs_.boot();
  const int reboots = signs_.reboots();
  signs_.Read(text);
  NoteSignOfLife();
  if (signs_.ends_with_panic()) verdict_ = BootState::kPanicked;
  if (signs_.ends_with_reboot()) silent_for_.emplace();
  if (signs_.reboots() != reboots) {
    NoteOwnReboot();
    before = BootState::kUnknown;
  }
  if (has_own_agent_) return;
  Learn(facts_, signs_.user(), signs_.host_keys());
  if (!signs_.error().empty()) facts_.error = AsErrorLine(signs_.error());
  if (signs_.boot() == before) return;
  facts_.boot = signs_.boot();
  if (!signs_.host_keys().empty()) facts_.from_agent = false;
}

void BootWatch::NoteOwnReboot() {
  if (facts_.boot == BootState::kComplete) if_not_rebooted_ = facts_.boot;
  has_own_agent_ = false;
  facts_.error.clear();
  if_not_stopped_ = BootState::kUnknown;
  if (facts_.boot != BootState::kStopping) facts_.boot = BootState::kUnknown;
}

void BootWatch::NoteSignOfLife() {
  verdict_.reset();
  silent_for_.reset();
}

void BootWatch::Hear(const json& packet, Time now) {
  NoteSignOfLife();
  // A new agent begins with agent-start.
  const auto before = std::exchange(if_not_rebooted_, std::nullopt);
  if (before && facts_.boot == BootState::kUnknown && TextAt(packet, "command") == "pong")
    facts_.boot = before;
  if (packet.value("config_drive_agent", json()) == true) return HearOwnAgent(packet, now);
  const std::string command = TextAt(packet, "command");
  if (command == "agent-start") {
    has_own_agent_ = false;
    if (facts_.boot == BootState::kStopping) facts_.boot = BootState::kUnknown;
  } else if (command == "is-system-running-response" && facts_.boot != BootState::kStopping &&
             SaysBooted(packet)) {
    facts_.boot = BootState::kComplete;
  }
}

void BootWatch::HearOwnAgent(const json& packet, Time now) {
  const std::string command = TextAt(packet, "command");
  if (command == "agent-stop") {
    ExpectStop(now);
    has_own_agent_ = false;
    if_not_stopped_ = BootState::kUnknown;
    return;
  }
  // Until it has stopped, the guest still reports the old boot.
  if (facts_.boot == BootState::kStopping && command != "agent-start") return;
  has_own_agent_ = facts_.from_agent = true;
  facts_.boot = SaysBooted(packet) ? BootState::kComplete : BootState::kConfiguring;
  facts_.error = ErrorIn(packet, signs_);
  Learn(facts_, TextAt(packet, "login_user"),
        FindHostKeys(TextAt(packet, "host_keys").substr(0, kLongestKeyList)));
}

void BootWatch::Reset() {
  facts_.boot = BootState::kUnknown;
  facts_.error.clear();
  signs_ = {};
  has_own_agent_ = false;
  verdict_.reset();
  if_not_rebooted_.reset();
  silent_for_.emplace();
}

void BootWatch::ExpectStop(Time now) {
  if (facts_.boot != BootState::kStopping)
    if_not_stopped_ = facts_.boot.value_or(BootState::kUnknown);
  facts_.boot = BootState::kStopping;
  stop_expected_ = now;
  signs_ = {};
}

void BootWatch::Tick(Time now, bool is_running) {
  const auto passed = now - std::exchange(last_tick_, now);
  if (facts_.boot == BootState::kComplete) signs_.ForgetPanics();
  if (silent_for_ && is_running) *silent_for_ += passed;
  if (uses_console_ && silent_for_ >= kSilence) verdict_ = BootState::kSilent;
  if (facts_.boot == BootState::kStopping && now - stop_expected_ >= kStopPatience)
    facts_.boot = if_not_stopped_;
  if (facts_.boot == BootState::kConfiguring && !has_own_agent_ && !signs_.host_keys().empty() &&
      signs_.boot() == BootState::kConfiguring && now - last_text_ >= kQuietAfterKeys) {
    facts_.boot = BootState::kComplete;
  }
}

}  // namespace sf::reconcile
