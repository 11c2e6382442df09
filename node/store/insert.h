// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/ranges.h>

#include <string_view>
#include <utility>
#include <vector>

#include "node/store/sql/database.h"

namespace sf::store {

/// Builds an INSERT for a wide table, with each value beside the name of its column.
class Insert {
 public:
  explicit Insert(std::string_view table) : table_(table) {}

  template <class Value>
  Insert& Set(std::string_view column, const Value& value) {
    values_.push_back(Session::Bind(value));
    return Add(column, "?");
  }
  /// An empty text becomes NULL.
  Insert& SetUnlessEmpty(std::string_view column, std::string text) {
    values_.emplace_back(std::move(text));
    return Add(column, "NULLIF(?, '')");
  }
  Insert& SetToNow(std::string_view column) { return Add(column, "UNIX_TIMESTAMP(NOW(6))"); }

  Result<void> Run(Session& session) const {
    TRY(session.ExecuteBound(fmt::format("INSERT INTO {} ({}) VALUES ({})", table_,
                                         fmt::join(columns_, ", "), fmt::join(expressions_, ", ")),
                             values_));
    return {};
  }

 private:
  Insert& Add(std::string_view column, std::string_view expression) {
    columns_.push_back(column);
    expressions_.push_back(expression);
    return *this;
  }

  std::string_view table_;
  std::vector<std::string_view> columns_;
  std::vector<std::string_view> expressions_;
  std::vector<Parameter> values_;
};

}  // namespace sf::store
