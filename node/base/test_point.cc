// SPDX-License-Identifier: Apache-2.0
#include "node/base/test_point.h"

namespace sf {

void TestPoint(std::string_view /*operation*/, std::string_view /*step*/) {}

void RacePoint() {}

bool TestDropsHint() { return false; }

int TestSpeedup() { return 1; }

std::optional<double> TestTime() { return std::nullopt; }

}  // namespace sf
