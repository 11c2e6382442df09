// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/view_parts.h"

#include <fmt/ranges.h>

#include <algorithm>

namespace sf::cli {

std::string WithCommas(const std::vector<std::string>& words) {
  return fmt::to_string(fmt::join(words, ", "));
}

std::string MemoryInWords(std::int64_t megabytes) {
  constexpr std::int64_t kStep = 1024;
  if (megabytes % (kStep / 2) != 0 || megabytes < kStep) return fmt::format("{} MiB", megabytes);
  return fmt::format("{} GiB", static_cast<double>(megabytes) / kStep);
}

std::string ReachInWords(const nlohmann::json& list) {
  const auto names = ReadAnswer<std::vector<std::string>>(list);
  if (!names) return "everything";
  return names->empty() ? "nothing" : WithCommas(*names);
}

std::string Section(std::string_view title, const std::vector<Cells>& rows, Style style) {
  return rows.empty() ? "" : fmt::format("\n{}\n{}", title, RenderTable(rows.front(), rows, style));
}

std::string RenderFilledColumns(Cells blank, std::vector<Cells> rows, Style style,
                                Titles optional) {
  for (const std::string_view title : optional) {
    const auto cell = std::ranges::find(blank, title, &Cell::title);
    const auto column = cell - blank.begin();
    const auto is_blank = [&](const Cells& row) {
      return row.begin()[column].value == cell->value;
    };
    if (!std::ranges::all_of(rows, is_blank)) continue;
    blank.erase(cell);
    for (Cells& row : rows) row.erase(row.begin() + column);
  }
  return RenderTable(blank, rows, style);
}

}  // namespace sf::cli
