// SPDX-License-Identifier: Apache-2.0
#include "node/base/table.h"

#include <algorithm>
#include <string_view>

#include "node/base/text_encoding.h"

namespace sf {
namespace {

/// The bytes of a first line of at most `width` columns, which ends at a blank if it has one.
std::size_t FirstLine(std::string_view text, std::size_t width) {
  std::size_t end = 0;
  for (std::size_t used = 0, size = 0; end < text.size(); end += size) {
    size = FirstCharacter(text.substr(end)).value_or(Utf8Character{0, 1}).size;
    used += DisplayWidth(text.substr(end, size));
    if (used > width) break;
  }
  if (end == text.size()) return end;
  const std::size_t blank = text.substr(0, end + 1).rfind(' ');
  return blank == std::string_view::npos || blank == 0 ? end : blank;
}

/// Breaks `text` into lines of at most `width` columns, and indents all but the first one.
std::string WrappedCell(std::string_view text, std::size_t width, std::size_t indent) {
  std::string lines;
  while (DisplayWidth(text) > width) {
    const std::size_t end = FirstLine(text, width);
    lines += text.substr(0, end);
    lines += "\n" + std::string(indent, ' ');
    text.remove_prefix(end);
    if (text.starts_with(' ')) text.remove_prefix(1);
  }
  return lines.append(text);
}

}  // namespace

std::string Padded(const std::string& text, std::size_t width) {
  return text + std::string(width - std::min(width, DisplayWidth(text)), ' ');
}

std::string Aligned(const std::vector<TableRow>& rows, std::size_t columns) {
  constexpr std::size_t kNarrow = 20;
  std::vector<std::size_t> widths(rows.front().size());
  for (const TableRow& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i)
      widths[i] = std::max(widths[i], DisplayWidth(row[i]));
  }
  std::size_t indent = 0;
  for (std::size_t i = 0; i + 1 < widths.size(); ++i) indent += widths[i] + 2;
  const bool wraps = columns >= indent + kNarrow;
  std::string text;
  for (const TableRow& row : rows) {
    for (std::size_t i = 0; i + 1 < row.size(); ++i) text += Padded(row[i], widths[i]) + "  ";
    text += (wraps ? WrappedCell(row.back(), columns - indent, indent) : row.back()) + "\n";
  }
  return text;
}

}  // namespace sf
