// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf::compute {

/// Encodes `packet`: "*SFv001*", its length as eight digits in brackets, and JSON.
std::string ToAgentBytes(const nlohmann::json& packet);

/// Finds the packets in data from a guest, which may be anything. A packet is an object. Only its
/// top-level texts, numbers, booleans and nulls are kept: nested values could use many times the
/// memory of their encoding, and nothing needs them.
///
/// Invariant: holds at most one packet of the maximum size and the data fed last.
class AgentPacketReader {
 public:
  static constexpr std::size_t kMaxPacket = std::size_t{8} << 20;
  static constexpr std::size_t kMaxFields = 64;

  /// Call this when Next() has nothing left.
  void Feed(std::string_view bytes);
  /// kTooLarge: a packet above the limit has begun, and is skipped. kCorrupt: a packet is not a
  /// JSON object. Data between packets is skipped silently, and so is a packet that breaks off.
  std::optional<Result<nlohmann::json>> Next();

  std::size_t held() const { return buffer_.size() - at_; }

 private:
  bool FindHead();
  bool SkipBrokenPacket();
  std::string_view Rest() const { return std::string_view(buffer_).substr(at_); }

  std::string buffer_;
  std::size_t at_ = 0;               ///< the start of the data that was not examined yet
  std::optional<std::size_t> body_;  ///< length of the packet whose head was found
  std::size_t searched_ = 0;         ///< bytes of that packet in which no other one begins
  std::size_t skip_ = 0;             ///< bytes still to come of a packet that is too long
};

}  // namespace sf::compute
