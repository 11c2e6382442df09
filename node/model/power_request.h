// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>

#include "node/types/enum_names.h"

namespace sf {

enum class PowerRequest : std::uint8_t {
  kPowerOn,
  kPowerOff,
  kShutDown,  ///< asks the guest
  kReboot,    ///< asks the guest
  kReset,
  kPause,
  kUnpause,
};

/// These are the names in POST /instances/{ref}/NAME.
constexpr auto NamesOf(PowerRequest /*any*/) {
  return std::to_array<Named<PowerRequest>>({{PowerRequest::kPowerOn, "poweron"},
                                             {PowerRequest::kPowerOff, "poweroff"},
                                             {PowerRequest::kShutDown, "poweroffsoft"},
                                             {PowerRequest::kReboot, "rebootsoft"},
                                             {PowerRequest::kReset, "reboothard"},
                                             {PowerRequest::kPause, "pause"},
                                             {PowerRequest::kUnpause, "unpause"}});
}

/// Such a request only presses the power button, which the guest may miss or ignore.
constexpr bool AsksGuest(PowerRequest request) {
  return request == PowerRequest::kShutDown || request == PowerRequest::kReboot;
}

}  // namespace sf
