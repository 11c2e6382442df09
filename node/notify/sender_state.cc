// SPDX-License-Identifier: Apache-2.0
#include "node/notify/sender_state.h"

#include <nlohmann/json.hpp>

#include "node/base/file.h"
#include "node/base/json_text.h"

// Other releases read these names.
namespace sf::health {
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Alert, name, subject, cause, is_notice, aspect)
}  // namespace sf::health

namespace sf::notify {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Incident, alert, present_for, absent_for, is_hidden,
                                                relapses, outage_ages, is_confirmed)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(ChannelLog, sent_at, reminded_at, reported)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Ledger, checked_at, incidents, channels)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Failure, error, last_at, pause, since)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(SenderState, ledger, failures, pauses_heartbeat)

constexpr const char* kStateFile = "notifications.json";

std::string EncodeState(const SenderState& state) { return JsonText(state); }

SenderState DecodeState(const std::string& text) {
  if (text.empty()) return {};
  try {
    return nlohmann::json::parse(text).get<SenderState>();
  } catch (const nlohmann::json::exception&) {
    return {};
  }
}

Result<void> SaveState(const std::filesystem::path& storage, const SenderState& state) {
  if (state.ledger.channels.empty()) return RemoveAll(storage / kStateFile);
  return WriteWhole(storage / kStateFile, EncodeState(state), Readable::kByOwner,
                    Durability::kOrdinary);
}

SenderState LoadState(const std::filesystem::path& storage) {
  return DecodeState(ReadWhole(storage / kStateFile).value_or(""));
}

}  // namespace sf::notify
