// SPDX-License-Identifier: Apache-2.0
#include "node/base/port_ranges.h"

#include <algorithm>
#include <sstream>

#include "node/base/number.h"

namespace sf {

Result<PortRanges> PortRanges::Parse(std::string_view text) {
  constexpr int kHighestPort = 65535;
  constexpr std::size_t kMostRanges = 100;
  std::string spaced(text == "none" ? "" : text);
  std::ranges::replace(spaced, ',', ' ');
  std::istringstream words(spaced);
  std::vector<Range> given;
  for (std::string word; words >> word;) {
    const std::size_t dash = word.find('-');
    const auto first = ToNumber<int>(word.substr(0, dash));
    const auto last = dash == std::string::npos ? first : ToNumber<int>(word.substr(dash + 1));
    if (!first || !last || *first < 1 || *last < *first || *last > kHighestPort) {
      return Fail(Code::kInvalid,
                  "invalid port '{:.20}': expected 1 to {}, or a range like 20000-29999", word,
                  kHighestPort);
    }
    given.push_back({*first, *last});
  }
  std::ranges::sort(given, {}, &Range::first);
  PortRanges ports;
  for (const Range& range : given) {
    if (ports.empty() || range.first > ports.ranges_.back().last + 1)
      ports.ranges_.push_back(range);
    ports.ranges_.back().last = std::max(ports.ranges_.back().last, range.last);
  }
  if (ports.ranges_.size() > kMostRanges)
    return Fail(Code::kInvalid, "too many ports and ranges (the maximum is {})", kMostRanges);
  return ports;
}

std::optional<int> PortRanges::FirstIn(int first, int last) const {
  for (const Range& range : ranges_) {
    if (range.first <= last && range.last >= first) return std::max(first, range.first);
  }
  return std::nullopt;
}

std::string PortRanges::Text() const {
  std::string text;
  for (const auto& [first, last] : ranges_) {
    text += fmt::format("{}{}", text.empty() ? "" : ",", first);
    if (last != first) text += fmt::format("-{}", last);
  }
  return text;
}

}  // namespace sf
