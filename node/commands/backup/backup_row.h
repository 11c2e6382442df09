// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <nlohmann/json.hpp>
#include <string>

namespace sf {

/// A row of a backup, by the names of its columns. An older schema lacks some: those read as empty,
/// and are not written.
class BackupRow {
 public:
  /// `table` is the line with the name and the columns. Both must outlive this object.
  BackupRow(const nlohmann::json& table, nlohmann::json& cells) : table_(table), cells_(cells) {}

  bool IsOf(const char* table) const { return table_.at("table") == table; }

  std::string Get(const char* column) const {
    const nlohmann::json* const cell = CellOf(column);
    return cell != nullptr && cell->is_string() ? cell->get<std::string>() : "";
  }

  void Set(const char* column, const std::string& value) {
    if (nlohmann::json* const cell = CellOf(column)) *cell = value;
  }

 private:
  nlohmann::json* CellOf(const char* column) const {
    const nlohmann::json& columns = table_.at("columns");
    for (std::size_t i = 0; i < columns.size(); ++i) {
      if (columns[i] == column) return &cells_[i];
    }
    return nullptr;
  }

  const nlohmann::json& table_;
  nlohmann::json& cells_;
};

}  // namespace sf
