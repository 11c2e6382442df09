// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>

namespace sf::endpoints {

/// The path of a request may begin with this segment, which changes nothing. An older node answers
/// it with 404, so a client adds it to a request whose `isolated`, `from` or `internet` that node
/// would ignore or misread.
inline constexpr std::string_view kRevision2 = "v2";

}  // namespace sf::endpoints
