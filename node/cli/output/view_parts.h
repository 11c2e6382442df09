// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <initializer_list>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/cli/output/output.h"
#include "node/types/namespace.h"

// The views for terminals share these parts.
namespace sf::cli {

std::string WithCommas(const std::vector<std::string>& words);
std::string MemoryInWords(std::int64_t megabytes);
/// Returns "8 CPUs, 4 GB of memory", for the resources of the default quota.
std::string AmountsInWords(const Limits& amounts);
/// Null instead of a list allows everything.
std::string ReachInWords(const nlohmann::json& list);

/// Returns a table to show below a record, unless it is empty.
std::string Section(std::string_view title, const std::vector<Cells>& rows, Style style);

using Titles = std::initializer_list<std::string_view>;

/// Leaves out each `optional` column in which all `rows` have the value of `blank`.
std::string RenderFilledColumns(Cells blank, std::vector<Cells> rows, Style style, Titles optional);

/// The columns with the `optional` titles are left out if they are empty.
template <class Object, class Describe>
std::string TableOf(const std::vector<Object>& objects, Style style, Describe describe,
                    Titles optional = {}) {
  std::vector<Cells> rows;
  rows.reserve(objects.size());
  for (const Object& object : objects) rows.push_back(describe(object));
  return RenderFilledColumns(describe(Object()), std::move(rows), style, optional);
}

}  // namespace sf::cli
