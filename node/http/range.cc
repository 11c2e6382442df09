// SPDX-License-Identifier: Apache-2.0
#include "node/http/range.h"

#include <algorithm>

#include "node/base/number.h"

namespace sf::http {

// The forms are "bytes=FIRST-LAST", "bytes=FIRST-" and "bytes=-COUNT" (RFC 9110, section 14.1.2).
std::optional<ByteRange> RangeOf(const Request& request, std::uint64_t size, std::string_view tag) {
  constexpr std::string_view kUnit = "bytes=";
  const std::string_view condition = request.Header("If-Range");
  if (!condition.empty() && condition != tag) return std::nullopt;
  std::string_view text = request.Header("Range");
  if (!EqualIgnoringCase(text.substr(0, kUnit.size()), kUnit)) return std::nullopt;
  text.remove_prefix(kUnit.size());
  const std::size_t dash = text.find('-');
  if (dash == std::string_view::npos) return std::nullopt;
  const std::string_view before = text.substr(0, dash);
  const std::string_view after = text.substr(dash + 1);

  if (before.empty()) {
    const auto count = ToNumber<std::uint64_t>(after);
    if (!count) return std::nullopt;
    const std::uint64_t bytes = std::min(*count, size);
    return ByteRange{size - bytes, bytes};
  }
  const auto first = ToNumber<std::uint64_t>(before);
  const auto last = after.empty() ? std::optional(UINT64_MAX) : ToNumber<std::uint64_t>(after);
  if (!first || !last || *last < *first) return std::nullopt;
  if (*first >= size) return ByteRange{size, 0};
  return ByteRange{*first, std::min(*last, size - 1) - *first + 1};
}

}  // namespace sf::http
