// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <string_view>

#include "node/model/instance.h"
#include "node/types/console_signs.h"

namespace sf::reconcile {

/// Follows the boots of one guest, and learns its user and its host keys. The agent of the config
/// drive takes precedence over the console. The user and the keys stay known across boots.
///
/// This is the only place that judges a boot. A verdict of kSilent or kPanicked lasts until the
/// guest's next sign of life, or after kMaxPanics until a boot completes. A guest that has never
/// used its console gets neither.
///
/// The class is pure. All input comes from guests and is not trusted.
class BootWatch {
 public:
  using Time = std::chrono::steady_clock::time_point;

  /// A guest that has not stopped after this time is taken to have ignored the request.
  static constexpr std::chrono::seconds kStopPatience{60};
  /// A guest that has printed its host keys, and nothing for this time, counts as booted.
  static constexpr std::chrono::seconds kQuietAfterKeys{30};

  /// A guest that reboots after each panic is called panicked after so many.
  static constexpr int kMaxPanics = 3;

  /// A machine that has run for this time without a sign is called silent.
  static constexpr std::chrono::seconds kSilence{30};

  BootWatch(LoginFacts known, Time now);

  void ReadConsole(std::string_view text, Time now);
  /// Call this if the console has output that is not read.
  void AssumeConsole() { uses_console_ = true; }
  /// Takes any packet of any agent.
  void Hear(const nlohmann::json& packet, Time now);
  /// Call this when the machine was switched off or reset.
  void Reset();
  /// Call this when the guest was asked to shut down or to reboot.
  void ExpectStop(Time now);
  /// Call this every second.
  void Tick(Time now, bool is_running = true);

  LoginFacts facts() const;

 private:
  void HearOwnAgent(const nlohmann::json& packet, Time now);
  void NoteOwnReboot();
  void NoteSignOfLife();

  LoginFacts facts_;  ///< without the verdict
  std::optional<BootState> verdict_;
  bool uses_console_ = false;
  /// The state before the console showed a reboot. It returns if the same agent still answers.
  std::optional<BootState> if_not_rebooted_;
  /// How long this boot has run without a sign. It is unset once there was one.
  std::optional<Time::duration> silent_for_;
  Time last_tick_;
  ConsoleSigns signs_;
  /// It is true once the config drive's agent has answered in this boot.
  bool has_own_agent_ = false;
  Time last_text_;
  Time stop_expected_;
  BootState if_not_stopped_ = BootState::kUnknown;
};

}  // namespace sf::reconcile
