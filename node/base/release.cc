// SPDX-License-Identifier: Apache-2.0
// This is the only file that is compiled again after each commit.
#include "node/base/release.h"

#include <array>
#include <sstream>

namespace sf {

std::string ThisRelease() { return SF_RELEASE; }

std::string ThisVersion() { return ThisRelease().substr(0, ThisRelease().find('+')); }

bool IsOlderRelease(std::string_view release, std::string_view other) {
  const auto numbers_of = [](std::string_view text) {
    std::array<int, 3> numbers = {};
    std::istringstream parts{std::string(text)};
    for (int& number : numbers) (parts >> number).ignore();
    return numbers;
  };
  return numbers_of(release) < numbers_of(other);
}

}  // namespace sf
