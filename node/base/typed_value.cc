// SPDX-License-Identifier: Apache-2.0
#include "node/base/typed_value.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "node/base/number.h"
#include "node/base/text.h"

namespace sf {
namespace {

constexpr double kLargestExact = 1ULL << 53;  // Up to here, a double has every integer.

/// Capital letters are no units, because M may mean months.
std::optional<double> SecondsIn(std::string_view unit) {
  constexpr std::pair<std::string_view, double> kUnits[] = {{" s sec secs second seconds ", 1},
                                                            {" m min mins minute minutes ", 60},
                                                            {" h hr hrs hour hours ", 3600},
                                                            {" d day days ", 24 * 3600},
                                                            {" w week weeks ", 7 * 24 * 3600}};
  if (unit.contains(' ')) return std::nullopt;
  for (const auto& [names, seconds] : kUnits) {
    if (names.contains(fmt::format(" {} ", unit))) return seconds;
  }
  return std::nullopt;
}

/// Returns whether the words differ only by a prefix that reverses the meaning, like delete and
/// undelete, or import and export.
bool AreOpposites(std::string_view one, std::string_view other) {
  const auto reverses = [](std::string_view negative, std::string_view positive) {
    for (const std::string_view against : {"un", "de", "dis", "no", "ex"}) {
      if (!negative.starts_with(against)) continue;
      for (const std::string_view in_favour : {"", "im", "in", "en"}) {
        if (positive == fmt::format("{}{}", in_favour, negative.substr(against.size())))
          return true;
      }
    }
    return false;
  };
  return reverses(one, other) || reverses(other, one);
}

}  // namespace

std::optional<std::uint64_t> ToSize(std::string_view text, std::uint64_t unit) {
  constexpr std::string_view kLetters = "bkmgt";
  text = Trimmed(text);
  const std::size_t digits = std::min(text.find_first_not_of("0123456789."), text.size());
  const auto number = ToNumber<double>(text.substr(0, digits));
  if (!number) return std::nullopt;
  double factor = static_cast<double>(unit);
  if (const std::string suffix = Lowered(Trimmed(text.substr(digits))); !suffix.empty()) {
    const std::size_t power = kLetters.find(suffix[0]);
    const std::string_view rest = std::string_view(suffix).substr(1);
    if (power == std::string_view::npos ||
        !(rest.empty() || rest == "b" || rest == "i" || rest == "ib")) {
      return std::nullopt;
    }
    factor = std::pow(1024.0, static_cast<double>(power));
  }
  const double units = *number * factor / static_cast<double>(unit);
  if (units != std::floor(units) || units > kLargestExact) return std::nullopt;
  return static_cast<std::uint64_t>(units);
}

std::optional<std::int64_t> ToSeconds(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789.";
  constexpr double kRoundingError = 1e-6;  // A double cannot hold 1.1 exactly.
  text = Trimmed(text);
  if (text.find_first_not_of(kDigits) == std::string_view::npos)
    return ToNumber<std::int32_t>(text);
  double seconds = 0;
  while (!text.empty()) {
    const std::size_t digits = std::min(text.find_first_not_of(kDigits), text.size());
    const std::size_t end = std::min(text.find_first_of(kDigits, digits), text.size());
    const auto count = ToNumber<double>(text.substr(0, digits));
    const auto unit = SecondsIn(Trimmed(text.substr(digits, end - digits)));
    if (!count || !unit) return std::nullopt;
    seconds += *count * *unit;
    text.remove_prefix(end);
  }
  if (seconds > kLargestExact || std::abs(seconds - std::round(seconds)) > kRoundingError)
    return std::nullopt;
  return std::llround(seconds);
}

std::optional<bool> ToFlag(std::string_view text) {
  const std::string word = Lowered(Trimmed(text));
  if (word == "true" || word == "yes" || word == "on" || word == "1") return true;
  if (word == "false" || word == "no" || word == "off" || word == "0") return false;
  return std::nullopt;
}

std::size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<std::size_t> row(b.size() + 1), above = row, two_above = row;
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 0; i < a.size(); ++i) {
    two_above.swap(above);
    above.swap(row);
    row[0] = i + 1;
    for (std::size_t j = 0; j < b.size(); ++j) {
      row[j + 1] = std::min({above[j] + (a[i] == b[j] ? 0 : 1), row[j] + 1, above[j + 1] + 1});
      if (i > 0 && j > 0 && a[i] == b[j - 1] && a[i - 1] == b[j])
        row[j + 1] = std::min(row[j + 1], two_above[j - 1] + 1);
    }
  }
  return row.back();
}

std::string NearestWord(const std::vector<std::string>& candidates, std::string_view word) {
  const auto letters_of = [](std::string_view text) {
    return text.substr(std::min(text.find_first_not_of('-'), text.size()));
  };
  word = letters_of(word);
  constexpr std::size_t kShortest = 3;
  const std::size_t most_mistakes = std::min<std::size_t>(word.size() / kShortest, 2);
  std::string nearest;
  std::size_t least = SIZE_MAX;
  for (const std::string& candidate : candidates) {
    const std::size_t distance = EditDistance(word, letters_of(candidate));
    const bool is_shortened = letters_of(candidate).starts_with(word) &&
                              (word.size() >= kShortest || distance < word.size());
    if (distance >= least || (distance > most_mistakes && !is_shortened)) continue;
    if (AreOpposites(word, letters_of(candidate))) continue;
    least = distance;
    nearest = candidate;
  }
  return nearest;
}

}  // namespace sf
