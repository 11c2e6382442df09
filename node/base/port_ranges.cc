// SPDX-License-Identifier: Apache-2.0
#include "node/base/port_ranges.h"

#include <algorithm>
#include <sstream>

#include "node/base/number.h"

namespace sf {

std::optional<PortRange> PortRange::Parse(std::string_view text) {
  const std::size_t dash = text.find('-');
  const auto first = ToNumber<int>(text.substr(0, dash));
  const auto last = dash == std::string_view::npos ? first : ToNumber<int>(text.substr(dash + 1));
  if (!first || !last || *first < 1 || *last < *first || *last > kLastPort) return std::nullopt;
  return PortRange(*first, *last);
}

std::string ToString(PortRange range) {
  if (range.is_single()) return std::to_string(range.first);
  return fmt::format("{}-{}", range.first, range.last);
}

Result<PortRanges> PortRanges::Parse(std::string_view text) {
  constexpr std::size_t kMostRanges = 100;
  std::string spaced(text == "none" ? "" : text);
  std::ranges::replace(spaced, ',', ' ');
  std::istringstream words(spaced);
  std::vector<PortRange> given;
  for (std::string word; words >> word;) {
    const auto range = PortRange::Parse(word);
    if (!range) {
      return Fail(Code::kInvalid,
                  "invalid port '{:.20}': expected 1 to {}, or a range like 20000-29999", word,
                  kLastPort);
    }
    given.push_back(*range);
  }
  std::ranges::sort(given, {}, &PortRange::first);
  PortRanges ports;
  for (const PortRange& range : given) {
    if (ports.empty() || range.first > ports.ranges_.back().last + 1)
      ports.ranges_.push_back(range);
    ports.ranges_.back().last = std::max(ports.ranges_.back().last, range.last);
  }
  if (ports.ranges_.size() > kMostRanges)
    return Fail(Code::kInvalid, "too many ports and ranges (the maximum is {})", kMostRanges);
  return ports;
}

bool PortRanges::Contains(PortRange ports) const {
  return std::ranges::any_of(ranges_, [ports](PortRange range) { return range.Contains(ports); });
}

std::optional<int> PortRanges::FirstIn(int first, int last) const {
  for (const PortRange& range : ranges_) {
    if (range.first <= last && range.last >= first) return std::max(first, range.first);
  }
  return std::nullopt;
}

std::string PortRanges::Text() const {
  std::string text;
  for (const PortRange range : ranges_) text.append(text.empty() ? "" : ",") += ToString(range);
  return text;
}

}  // namespace sf
