// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sstream>

#include "node/model/scope.h"
#include "node/store/networks/interface_store.h"
#include "node/store/records.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Calls `visit` with each column of `record` and its member. Those of a nested record count, too.
template <class Record, class Visit>
void ForEachColumn(Record& record, const Visit& visit) {
  ListFields(record, [&]<class Member, class... Column>(const char* name, Member& member,
                                                        Column... column) {
    if constexpr ((std::is_same_v<Column, NoColumn> || ...)) {
      return;
    } else if constexpr (HasFields<Member>) {
      ForEachColumn(member, visit);
    } else {
      ((name = column), ...);
      visit(std::string_view(name), member);
    }
  });
}

/// Returns the list of columns for a SELECT. `table` is the table's name in the statement.
template <class Record>
std::string ColumnsOf(std::string_view table) {
  std::string list;
  Record record;
  ForEachColumn(record, [&](std::string_view column, auto&) {
    if (!list.empty()) list += ", ";
    if (!column.contains('(')) list.append(table).append(".");
    list += column;
  });
  return list;
}

template <class Record>
std::size_t WidthOf() {
  std::size_t width = 0;
  Record record;
  ForEachColumn(record, [&](std::string_view, auto&) { ++width; });
  return width;
}

template <class T>
Result<void> ReadColumn(const Row& row, std::size_t at, T& member) {
  const std::string& text = row.Text(at);
  if constexpr (HasText<T>) {
    TRY(FromText(text, member));
  } else if constexpr (kIsA<T, std::optional>) {
    if (!row.IsNull(at)) TRY(ReadColumn(row, at, member.emplace()));
  } else if constexpr (std::is_integral_v<T>) {
    member = static_cast<T>(row.Integer(at));
  } else if constexpr (std::is_floating_point_v<T>) {
    member = row.Real(at);
  } else if constexpr (std::is_same_v<T, nlohmann::json>) {
    member = text.empty() ? T() : T::parse(text, nullptr, /*allow_exceptions=*/false);
  } else if constexpr (HasFields<T>) {
    TRY(DecodeInto(nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false), member,
                   "a column"));
  } else if constexpr (std::is_same_v<T, InstanceSpec>) {
    member = TRY(ParseInstanceSpecJson(text));
  } else if constexpr (std::is_same_v<T, std::vector<PublishedPort>>) {
    member = ParsePublished(text);
  } else if constexpr (kIsA<T, std::vector>) {
    std::istringstream words(text);
    for (typename T::value_type word; words >> word;) member.push_back(word);
  } else {
    member = T(text);
  }
  return {};
}

/// Reads the record whose ColumnsOf() begin at column `at`.
template <class Record>
Result<Record> ReadRecord(const Row& row, std::size_t at = 0) {
  Record record;
  Result<void> read;
  ForEachColumn(record, [&](std::string_view, auto& member) {
    if (read) read = ReadColumn(row, at++, member);
  });
  if (!read) return std::unexpected(read.error());
  return record;
}

/// Returns the records of SELECT … FROM `from`, in which their table is called `table`.
template <class Record>
Result<std::vector<Record>> SelectRecords(Session& session, std::string_view table,
                                          std::string_view from,
                                          const std::vector<Parameter>& values) {
  const std::string sql = fmt::format("SELECT {} FROM {}", ColumnsOf<Record>(table), from);
  std::vector<Record> records;
  for (const Row& row : TRY(session.QueryBound(sql, values)))
    records.push_back(TRY(ReadRecord<Record>(row)));
  return records;
}

template <class Record>
Result<std::vector<Record>> SelectRecords(Database& database, std::string_view table,
                                          std::string_view from,
                                          const std::vector<Parameter>& values) {
  return database.OnOneConnection<std::vector<Record>>(
      [&](Session& session) { return SelectRecords<Record>(session, table, from, values); });
}

/// SQL for "`column` is in `scope`". Appends the IDs to the statement's `values`.
template <class Id>
std::string InScope(std::string_view column, const ScopeOf<Id>& scope,
                    std::vector<Parameter>& values) {
  if (scope.is_all()) return "TRUE";
  return scope.is_none() ? "FALSE" : AnyOf(column, scope.ids(), values);
}

/// Builds a WHERE condition from a filter.
struct Where {
  std::string sql = "1";
  std::vector<Parameter> values;

  void And(std::string_view condition) { sql.append(" AND ").append(condition); }
  /// Adds `condition`, which has one `?`, if there is a value.
  template <class T>
  void And(std::string_view condition, const std::optional<T>& value) {
    if (!value) return;
    And(condition);
    values.emplace_back(fmt::to_string(*value));
  }
  template <class Id>
  void AndIn(std::string_view column, const ScopeOf<Id>& scope) {
    And(InScope(column, scope, values));
  }
};

}  // namespace sf::store
