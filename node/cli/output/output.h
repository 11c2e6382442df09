// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>
#include "node/cli/args/field_path.h"
#include "node/cli/client.h"
#include "node/types/interface.h"

namespace sf::cli {

enum class Format {
  kPlain,         ///< text as it is, null as "-", lists joined by commas, objects as JSON
  kTime,          ///< seconds since 1970, shown in UTC; on a terminal, in its time zone
  kAddresses,     ///< of interfaces: "10.0.0.20 (192.168.20.3)"; on a terminal, with what is open
  kAdmitted,      ///< AdmittedAt(); left out with --simple, and if no interface floats
  kPublished,     ///< published ports with their sources; only on a terminal, and if there are any
  kPorts,         ///< the first port of a published entry; a range shows as "100-200"
  kReach,         ///< a list of destinations; null shows as "all", and an empty one as "none"
  kNodeState,     ///< on a terminal: "up, network node, drained"
  kBytes,         ///< "1.1 GiB"; for scripts, the number
  kAge,           ///< seconds since 1970, shown as "3 days"; for scripts, as kTime
  kActor,         ///< who caused an event
  kOptional,      ///< as kPlain, but left out if no object has the field, so that old scripts work
  kOptionalTime,  ///< as kTime, and left out likewise
};

/// A field of an object: its title, and where it is in the answer.
struct Column {
  std::string_view title;
  FieldPath field;
  Format format = Format::kPlain;
  std::string_view on_terminal = {};  ///< a better title, which scripts do not see
};

/// A list inside an object, shown as a table below it.
struct Part {
  std::string_view title;
  FieldPath field;
  std::vector<Column> columns;
};

struct Style;

/// Shows an answer on a terminal, and may look up more for that. Unlike the form for a pipe, this
/// one may change between releases.
using TerminalView = Result<std::string> (*)(ApiClient&, const std::string& answer, Style);

/// How an answer is shown to people.
struct View {
  enum class Kind { kNothing, kText, kJson, kLines, kTable, kRecord };
  Kind kind = Kind::kNothing;
  std::vector<Column> columns = {};
  std::vector<Part> parts = {};
  TerminalView on_terminal = nullptr;
};

inline View OnTerminal(TerminalView for_people, View otherwise) {
  otherwise.on_terminal = for_people;
  return otherwise;
}

inline View Nothing() { return {}; }
/// The unchanged text, or with --json a string: a console is not JSON, even if it looks like it.
inline View RawText() { return {View::Kind::kText}; }
/// As with --json, for an answer whose names are not known beforehand.
inline View Json() { return {View::Kind::kJson}; }
/// A list of texts, or the `stdout` of a program, in lines.
inline View Lines() { return {View::Kind::kLines}; }
inline View Table(std::vector<Column> columns) { return {View::Kind::kTable, std::move(columns)}; }
inline View Record(std::vector<Column> columns, std::vector<Part> parts = {}) {
  return {View::Kind::kRecord, std::move(columns), std::move(parts)};
}

/// How an answer is printed. Without a terminal, it is for scripts, so its format must not change.
struct Style {
  enum Kind { kPretty, kSimple, kJson };

  // NOLINTNEXTLINE(google-explicit-constructor): a kind alone is the style of a pipe.
  constexpr Style(Kind kind_) : kind(kind_) {}
  friend constexpr bool operator==(const Style& style, Kind other) { return style.kind == other; }

  Kind kind;
  std::size_t columns = 0;  ///< of the terminal; 0: there is none
  bool uuids = false;       ///< show them in the terminal's tables, too
};

/// The output for `answer`. With kJson, it is exactly the server's text; on a terminal, indented.
/// Control characters are replaced, except in raw text.
std::string Render(const View& view, Style style, const std::string& answer);

/// Holds a value to show, with its title.
struct Cell {
  template <class T>
  Cell(std::string_view its_title, const T& its_value, Format its_format = Format::kPlain)
      : title(its_title), value(ToApi(its_value)), format(its_format) {}

  std::string title;
  nlohmann::json value;
  Format format;
};
using Cells = std::vector<Cell>;

/// Only the titles of `heading` are shown.
std::string RenderTable(const Cells& heading, const std::vector<Cells>& rows, Style style);

/// Shows each cell that is not empty in a line.
std::string RenderFilled(Cells cells, Style style);

/// A table whose rows come in several parts. Its columns keep their places, unless a cell is wider
/// than all before it.
class GrowingTable {
 public:
  /// `widths` are those that the first columns have at least. The last column has none.
  GrowingTable(std::vector<Column> columns, std::vector<std::size_t> widths)
      : columns_(std::move(columns)), widths_(std::move(widths)) {}

  /// The first call also returns the titles.
  std::string Render(Style style, const nlohmann::json& objects);

 private:
  std::vector<Column> columns_;
  std::vector<std::size_t> widths_;
  bool is_first_ = true;
};

/// Returns the word that publishes `port`: "443:8443/tcp" or "100-200".
std::string PortAsTyped(const PublishedPort& port);

/// Says what is open at the floating address of `nic`, and to whom: "ports 22,443 from anybody".
std::string AdmittedAt(const InterfaceView& nic);

/// "1.1 GiB"
std::string BytesInWords(double bytes);
/// The time since `moment`, which is in seconds since 1970: "3 days".
std::string AgeInWords(double moment);
/// "40 s", "2 h 5 min" or "3 d". It is rounded to minutes, or from a day on to hours.
std::string DurationInWords(std::int64_t seconds);
/// The same for the time until `moment`, which is in seconds since 1970.
std::string TimeLeftInWords(double moment);
/// Shows that moment in the user's time zone.
std::string LocalTime(double moment);

/// Replaces line ends and other control characters, which could move a terminal's cursor.
std::string Printable(std::string text);

}  // namespace sf::cli
