// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "node/http/message.h"

namespace sf::http {

/// Describes a part of a body.
struct ByteRange {
  std::uint64_t offset = 0;
  std::uint64_t bytes = 0;  ///< It is 0 if the range is outside of the body.
};

/// Returns the part that Range asks for, of a body with `size` and the ETag `tag`. Returns nothing
/// if the whole body has to be sent: If-Range has another tag, or the header has several ranges or
/// no valid one.
std::optional<ByteRange> RangeOf(const Request& request, std::uint64_t size, std::string_view tag);

}  // namespace sf::http
