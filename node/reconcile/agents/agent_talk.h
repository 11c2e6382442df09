// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/model/instance.h"

namespace sf::reconcile {

/// The state of the agent in one guest, and the packets to send to it. Asks the agent whether its
/// system has started until it has, and later from time to time whether it still answers. Only one
/// question is open at a time, so a guest that never answers is asked once.
///
/// Pure. All input comes from guests and is not trusted.
class AgentTalk {
 public:
  using Time = std::chrono::steady_clock::time_point;
  /// The state of its domain, as far as the agent is concerned.
  enum class Power { kRunning, kPaused, kOff };

  static constexpr std::chrono::seconds kAskWhileStarting{5};
  static constexpr std::chrono::seconds kAskWhileReady{15};
  static constexpr std::chrono::seconds kPatience{30};
  static constexpr std::chrono::milliseconds kJustHeard{100};

  /// Begins with the known state, which is valid until the agent answers or fails to.
  explicit AgentTalk(AgentFacts known) : facts_(std::move(known)) {}

  void Connected(Time now);
  void Disconnected();
  /// The machine was reset. The connection stays, and the agent reports when it starts again.
  void Reset();
  void SetPower(Power power, Time now);
  /// True if the packet was about the agent itself. Otherwise it answers a request of an operation.
  /// `unix_now`: seconds since the epoch.
  bool Hear(const nlohmann::json& packet, Time now, double unix_now);
  /// Call every second. A `busy` agent may not answer, so its silence means nothing.
  void Tick(Time now, bool busy);
  /// Whether the agent has just been heard. If not, it is asked: a guest can reboot unnoticed, and
  /// its next agent would then run a command whose operation has failed.
  bool ConfirmAlive(Time now);
  /// The packets to send. Each is returned once.
  std::vector<nlohmann::json> TakeReplies() { return std::exchange(replies_, {}); }

  const AgentFacts& facts() const { return facts_; }
  /// Whether the agent has reported that itself, on this connection.
  bool ready() const { return heard_ && facts_.ready(); }
  /// Whether a request is worth a wait. An agent also answers while its system still boots.
  bool MayAnswer() const;

 private:
  void Ask(const char* command, Time now);
  void HearStart(const nlohmann::json& packet, double unix_now);
  void HearSystem(const nlohmann::json& packet);
  void HearBootTime(const nlohmann::json& packet);

  AgentFacts facts_;
  Power power_ = Power::kRunning;
  bool connected_ = false;
  bool heard_ = false;         ///< anything, since it was connected
  std::optional<Time> asked_;  ///< a question that is open
  Time last_ = {};             ///< when something was last asked, or heard
  Time last_heard_ = {};
  std::vector<nlohmann::json> replies_;
};

}  // namespace sf::reconcile
