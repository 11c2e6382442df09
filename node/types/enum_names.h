// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

namespace sf {

// An enum that appears in the API or in the database lists its names once, beside its type:
//
//     constexpr auto NamesOf(Colour) {
//       return std::array<Named<Colour>, 1>{{{Colour::kRed, "red"}}};
//     }

template <class Enum>
struct Named {
  Enum value;
  std::string_view name;
};

template <class Enum>
concept HasNames = requires(Enum value) { NamesOf(value); };

template <HasNames Enum>
constexpr std::string_view ToString(Enum value) {
  for (const auto& each : NamesOf(value)) {
    if (each.value == value) return each.name;
  }
  return "unknown";
}

template <HasNames Enum>
constexpr std::optional<Enum> FromName(std::string_view name) {
  for (const auto& each : NamesOf(Enum())) {
    if (each.name == name) return each.value;
  }
  return std::nullopt;
}

}  // namespace sf
