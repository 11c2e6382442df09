// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "node/base/result.h"
#include "node/notify/ledger.h"

namespace sf::notify {

struct Failure {
  std::string error = {};
  Seconds last_at = 0;
  Seconds pause = 0;  ///< until this node retries
  Seconds since = 0;  ///< when the first of these attempts failed
};

/// A node's state as a sender. Other nodes get it with its health report. It has no secrets.
struct SenderState {
  Ledger ledger = {};
  std::map<std::string, Failure> failures = {};  ///< of this node, by Channel::id
  bool pauses_heartbeat = false;
};

std::string EncodeState(const SenderState& state);
/// An unreadable text gives an empty state, which at worst repeats a message.
SenderState DecodeState(const std::string& text);

/// The state outlives a restart in a file below `storage`. One without channels needs no file.
Result<void> SaveState(const std::filesystem::path& storage, const SenderState& state);
SenderState LoadState(const std::filesystem::path& storage);

}  // namespace sf::notify
