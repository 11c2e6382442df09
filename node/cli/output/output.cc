// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/output.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/base/table.h"
#include "node/base/terminal_text.h"
#include "node/base/text_encoding.h"
#include "node/types/event.h"
#include "node/types/interface.h"
#include "node/types/json_fields.h"
#include "node/types/network.h"
#include "node/types/network_request.h"
#include "node/types/node.h"

namespace sf::cli {
namespace {

using nlohmann::json;

using Row = TableRow;

std::string Plain(const json& value) {
  if (value.is_null()) return "-";
  if (value.is_string()) {
    const auto& text = value.get_ref<const std::string&>();
    return text.empty() ? "-" : text;
  }
  if (value.is_number_float()) return fmt::format("{:.1f}", value.get<double>());
  if (value.is_structured() && value.empty()) return "-";
  if (!value.is_array()) return value.dump(-1, ' ', false, json::error_handler_t::replace);
  std::string joined;
  for (const json& entry : value) joined += (joined.empty() ? "" : ",") + Plain(entry);
  return joined;
}

/// An unexpected value shows as an empty one.
template <class T>
T OrEmpty(const json& value) {
  return ReadAnswer<T>(value).value_or(T());
}

std::string SourcesText(const Sources& from) {
  return from.is_all() ? "anybody" : Plain(from.netblocks());
}

/// "443:8443 from anybody; 22 (public) from 192.0.2.0/24"
std::string PublishedText(const std::vector<PublishedPort>& ports) {
  std::string text;
  for (const PublishedPort& port : ports) {
    text += fmt::format("{}{}{} from {}", text.empty() ? "" : "; ", PortAsTyped(port),
                        port.is_public ? " (public)" : "", SourcesText(port.from));
  }
  return text;
}

std::string Addresses(const std::vector<InterfaceView>& interfaces, Style style) {
  std::string text;
  for (const InterfaceView& interface : interfaces) {
    if (!text.empty()) text += ", ";
    text += interface.ipv4.value_or("-");
    if (interface.floating) {
      text += fmt::format(" ({}{})", *interface.floating,
                          style.columns > 0 ? ": " + AdmittedAt(interface) : "");
    }
    if (style.columns > 0 && !interface.published.empty())
      text += fmt::format(" (published: {})", PublishedText(interface.published));
    if (interface.ipv6) text += ", " + *interface.ipv6;
  }
  return text.empty() ? "-" : text;
}

std::string Time(std::time_t time, bool local) {
  // fmt::localtime throws if the system has no time zone.
  std::tm parts{};
  if (!local || ::localtime_r(&time, &parts) == nullptr) {
    return fmt::format("{:%Y-%m-%d %H:%M:%S}", fmt::gmtime(time));
  }
  return fmt::format("{:%Y-%m-%d %H:%M:%S} {}", parts, parts.tm_zone);
}

/// "cpus=4 visitor=(read_only=true)"
std::string InWords(const json& object) {
  std::string text;
  for (const auto& [key, value] : object.items()) {
    if (!value.is_null())
      text += fmt::format("{}{}={}", text.empty() ? "" : " ", key,
                          value.is_object() ? "(" + InWords(value) + ")" : Plain(value));
  }
  return text.empty() ? "-" : text;
}

std::string NodeState(const NodeView& node) {
  return (node.state == "created" ? "up" : node.state) +
         (node.is_network_node ? ", network node" : "") + (node.drained ? ", drained" : "");
}

std::string ActorOf(const ActorView& by) {
  if (by.key.empty()) return Plain(by.part + by.name_space);
  return fmt::format("{}/{} from {}", by.name_space, by.key, by.address);
}

std::string TextOf(const Cell& cell, Style style) {
  const json& value = cell.value;
  switch (cell.format) {
    case Format::kBytes:
      if (!value.is_number() || style == Style::kSimple) break;
      return BytesInWords(value.get<double>());
    case Format::kAge:
      if (value.is_number() && style != Style::kSimple) return AgeInWords(value.get<double>());
      [[fallthrough]];
    case Format::kOptionalTime:
    case Format::kTime:
      if (!value.is_number()) break;
      return Time(static_cast<std::time_t>(value.get<double>()), style.columns > 0);
    case Format::kAddresses:
      return Printable(Addresses(OrEmpty<std::vector<InterfaceView>>(value), style));
    case Format::kActor: return Printable(ActorOf(OrEmpty<ActorView>(value)));
    case Format::kPublished:
      return Printable(Plain(PublishedText(OrEmpty<std::vector<PublishedPort>>(value))));
    case Format::kReach:
      if (!value.empty()) break;
      return value.is_null() ? "all" : "none";
    case Format::kPorts:
    case Format::kNodeState:
    case Format::kAdmitted:
    case Format::kOptional:
    case Format::kPlain: break;
  }
  return Printable(style.columns > 0 && value.is_object() ? InWords(value) : Plain(value));
}

/// A spreadsheet must not run what a tenant has written, so an apostrophe marks it as text.
std::string AsCsvField(std::string field) {
  if (LooksLikeFormula(field) && field != "-" && !ToNumber<double>(field)) field.insert(0, "'");
  if (field.find_first_of(",\"") == std::string::npos) return field;
  std::string quoted = "\"";
  for (const char c : field) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + '"';
}

/// Comma-separated values (RFC 4180).
std::string Separated(const std::vector<Row>& rows) {
  std::string text;
  for (const Row& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) text += (i > 0 ? "," : "") + AsCsvField(row[i]);
    text += '\n';
  }
  return text;
}

/// For scripts, columns have the names of the API's fields.
std::string TitleOf(const Column& column, Style style) {
  if (style.columns > 0 && !column.on_terminal.empty()) return std::string(column.on_terminal);
  return style == Style::kSimple ? column.field.text() : std::string(column.title);
}

json ValueAt(const json& object, const FieldPath& field) {
  const json::json_pointer pointer("/" + field.text());
  return object.contains(pointer) ? object.at(pointer) : json();
}

/// The values come from the node's own answer, so a state of a newer release shows as it is.
Cells CellsOf(const std::vector<Column>& columns, const json& object, Style style) {
  Cells cells;
  for (const Column& column : columns) {
    Cell& cell =
        cells.emplace_back(TitleOf(column, style), ValueAt(object, column.field), column.format);
    if (column.format == Format::kNodeState && style.columns > 0)
      cell.value = NodeState(OrEmpty<NodeView>(object));
    if (column.format == Format::kAdmitted && !cell.value.is_null())
      cell.value = AdmittedAt(OrEmpty<InterfaceView>(object));
    if (column.format == Format::kPorts && object.contains("last_port"))
      cell.value = ToString(OrEmpty<PublishedPort>(object).range());
    if (column.format == Format::kReach && object.contains("provide_nat")) {
      const auto network = OrEmpty<NetworkView>(object);
      if (!network.provide_nat && !network.bridge) cell.value = json::array();
    }
  }
  return cells;
}

/// On a terminal, UUIDs are hidden if there are names, or follow them if requested.
Cells WithUuidInPlace(Cells cells, Style style) {
  const auto is_name = [](const Cell& cell) {
    return cell.title == "NAME" || cell.title == "SOURCE";
  };
  const auto uuid = std::ranges::find(cells, "UUID", &Cell::title);
  if (style.columns == 0 || uuid == cells.end() || std::ranges::none_of(cells, is_name))
    return cells;
  std::rotate(uuid, uuid + 1, cells.end());
  if (!style.uuids) cells.pop_back();
  return cells;
}

/// The first row has the titles.
std::vector<Row> RowsOf(const Cells& heading, const std::vector<Cells>& objects, Style style) {
  std::vector<Row> rows(1);
  for (const Cell& cell : WithUuidInPlace(heading, style)) rows.front().push_back(cell.title);
  for (const Cells& cells : objects) {
    Row& row = rows.emplace_back();
    for (const Cell& cell : WithUuidInPlace(cells, style)) row.push_back(TextOf(cell, style));
  }
  return rows;
}

std::vector<Row> RowsOf(const std::vector<Column>& columns, const json& objects, Style style) {
  std::vector<Cells> cells;
  for (const json& object : objects) cells.push_back(CellsOf(columns, object, style));
  return RowsOf(CellsOf(columns, json(), style), cells, style);
}

std::string RenderRows(const std::vector<Row>& rows, Style style) {
  return style == Style::kSimple ? Separated(rows) : Aligned(rows, style.columns);
}

std::string RenderCells(const Cells& cells, Style style) {
  std::vector<Row> rows;
  std::string simple;
  for (const Cell& cell : cells) {
    rows.push_back({cell.title + ":", TextOf(cell, style)});
    simple += rows.back()[0] + rows.back()[1] + "\n";
  }
  return style == Style::kSimple || rows.empty() ? simple : Aligned(rows);
}

std::vector<Column> ColumnsFor(std::vector<Column> columns, const json& objects, Style style) {
  std::erase_if(columns, [&](const Column& column) {
    if (column.format == Format::kPublished) {
      const auto has_none = [&](const json& one) { return ValueAt(one, column.field).empty(); };
      return style.columns == 0 || std::ranges::all_of(objects, has_none);
    }
    const bool is_for_people = column.format == Format::kAdmitted;
    if (is_for_people && style == Style::kSimple) return true;
    const auto lacks_it = [&](const json& one) { return ValueAt(one, column.field).is_null(); };
    const bool is_optional =
        column.format == Format::kOptional || column.format == Format::kOptionalTime;
    return (is_for_people || is_optional) && std::ranges::all_of(objects, lacks_it);
  });
  return columns;
}

std::string RenderObjects(const std::vector<Column>& columns, const json& objects, Style style) {
  return RenderRows(RowsOf(ColumnsFor(columns, objects, style), objects, style), style);
}

std::string RenderRecord(const View& view, const json& object, Style style) {
  const auto columns = ColumnsFor(view.columns, json::array({object}), style);
  std::string text = RenderCells(CellsOf(columns, object, style), style);
  for (const Part& part : view.parts) {
    const json objects = ValueAt(object, part.field);
    if (!objects.is_array() || objects.empty()) continue;
    text += style == Style::kSimple ? "\n" : fmt::format("\n{}\n", part.title);
    text += RenderObjects(part.columns, objects, style);
  }
  return text;
}

std::string RenderLines(const json& answer) {
  const json lines = answer.is_object() ? ValueAt(answer, &PingView::output) : answer;
  if (lines.is_string()) return Printable(Plain(lines)) + "\n";
  std::string text;
  if (!lines.is_array()) return text;
  for (const json& line : lines) text += Printable(Plain(line)) + "\n";
  return text;
}

/// The same JSON, with escapes for the characters that a terminal would obey.
std::string WithControlsEscaped(std::string text) {
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t length = UnicodeControlLength(std::string_view(text).substr(at));
    if (length == 0) continue;
    const std::string quoted = json(text.substr(at, length)).dump(-1, ' ', /*ensure_ascii=*/true);
    text.replace(at, length, quoted.substr(1, quoted.size() - 2));
  }
  return text;
}

}  // namespace

std::string RenderTable(const Cells& heading, const std::vector<Cells>& rows, Style style) {
  return RenderRows(RowsOf(heading, rows, style), style);
}

std::string RenderFilled(Cells cells, Style style) {
  std::erase_if(cells, [style](const Cell& cell) { return TextOf(cell, style) == "-"; });
  return RenderCells(cells, style);
}

std::string GrowingTable::Render(Style style, const json& objects) {
  std::vector<Row> rows = RowsOf(columns_, objects, style);
  const bool has_titles = std::exchange(is_first_, false);
  for (std::size_t i = 0; i < widths_.size() && style != Style::kSimple; ++i) {
    for (const Row& row : rows) widths_[i] = std::max(widths_[i], DisplayWidth(row[i]));
    for (Row& row : rows) row[i] = Padded(row[i], widths_[i]);
  }
  if (!has_titles) rows.erase(rows.begin());
  return rows.empty() ? "" : RenderRows(rows, style);
}

std::string PortAsTyped(const PublishedPort& port) {
  return fmt::format("{}{}{}", ToString(port.range()),
                     port.to == port.port ? "" : fmt::format(":{}", port.to),
                     SuffixOf(port.protocol));
}

std::string AdmittedAt(const InterfaceView& nic) {
  if (nic.open_ports.empty()) return "all ports from " + SourcesText(nic.from);
  const std::string ports = Plain(nic.open_ports);
  return fmt::format("{} {} from {}",
                     ports.find_first_of(",-") == std::string::npos ? "port" : "ports", ports,
                     SourcesText(nic.from));
}

std::string BytesInWords(double bytes) {
  constexpr double kStep = 1024;
  if (bytes < kStep) return fmt::format("{:.0f} B", bytes);
  const char* unit = "KMGT";
  for (bytes /= kStep; bytes >= kStep && unit[1] != 0; bytes /= kStep) ++unit;
  return fmt::format("{:.{}f} {}iB", bytes, bytes < 10 ? 1 : 0, *unit);
}

std::string AgeInWords(double moment) {
  constexpr std::pair<std::time_t, const char*> kUnits[] = {
      {24 * 3600, "day"}, {3600, "hour"}, {60, "minute"}, {1, "second"}};
  const std::time_t age = std::time(nullptr) - static_cast<std::time_t>(moment);
  for (const auto& [seconds, unit] : kUnits) {
    if (age >= seconds)
      return fmt::format("{} {}{}", age / seconds, unit, age >= 2 * seconds ? "s" : "");
  }
  return "0 seconds";
}

std::string DurationInWords(std::int64_t seconds) {
  constexpr std::int64_t kMinute = 60, kHour = 3600, kDay = 24 * kHour;
  if (seconds < kMinute) return fmt::format("{} s", std::max<std::int64_t>(seconds, 0));
  const std::int64_t step = seconds < kDay ? kMinute : kHour;
  const std::int64_t rounded = (seconds + step / 2) / step * step;
  std::string text;
  for (const auto& [count, unit] : {std::pair(rounded / kDay, "d"),
                                    {rounded % kDay / kHour, "h"},
                                    {rounded % kHour / kMinute, "min"}}) {
    if (count > 0) text += fmt::format("{}{} {}", text.empty() ? "" : " ", count, unit);
  }
  return text;
}

std::string TimeLeftInWords(double moment) {
  return DurationInWords(static_cast<std::time_t>(moment) - std::time(nullptr));
}

std::string LocalTime(double moment) {
  return Time(static_cast<std::time_t>(moment), /*local=*/true);
}

std::string Printable(std::string text) {
  std::replace_if(
      text.begin(), text.end(), [](unsigned char c) { return c < 0x20 || c == 0x7f; }, ' ');
  for (std::size_t at = 0; at < text.size(); ++at) {
    const std::size_t length = UnicodeControlLength(std::string_view(text).substr(at));
    if (length > 0) text.replace(at, length, " ");
  }
  return text;
}

std::string Render(const View& view, Style style, const std::string& answer) {
  if (style == Style::kJson && view.kind == View::Kind::kText)
    return WithControlsEscaped(JsonText(answer)) + "\n";
  const json parsed = json::parse(answer, nullptr, false);
  if (style == Style::kJson || view.kind == View::Kind::kJson) {
    if (style.columns > 0 && !parsed.is_discarded()) {
      return WithControlsEscaped(parsed.dump(2, ' ', false, json::error_handler_t::replace)) + "\n";
    }
    return answer.ends_with('\n') ? answer : answer + "\n";
  }

  switch (view.kind) {
    case View::Kind::kNothing:
    case View::Kind::kJson: return "";
    case View::Kind::kText: return style.columns > 0 ? WithoutTerminalQueries(answer) : answer;
    case View::Kind::kLines: return RenderLines(parsed);
    case View::Kind::kTable:
      return RenderObjects(view.columns, parsed.is_array() ? parsed : json::array(), style);
    case View::Kind::kRecord: return parsed.is_object() ? RenderRecord(view, parsed, style) : "";
  }
  return "";
}

}  // namespace sf::cli
