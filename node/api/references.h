// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/ranges.h>

#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/api/body.h"
#include "node/api/rows.h"
#include "node/control/references.h"
#include "node/types/scope.h"

namespace sf::api {

using control::ByReference;
using control::OnlyOne;
using control::Prefer;

template <class Record>
const NamespaceId& OwnerOf(const Record& record) {
  if constexpr (requires { record.spec; }) {
    return record.spec.name_space;
  } else {
    return record.name_space;
  }
}

/// An administrator may have meant the record of a tenant. Returns a hint with its full name, to
/// append to a "not found", or an empty text.
template <class Filter, class Table>
std::string HintAtNamesakes(const Call& call, const Table& table, const std::string& ref) {
  constexpr std::size_t kMaxShown = 3;
  const auto filter = ByReference<Filter>(ref);
  if (filter.uuid || call.caller.DefaultScope()) return "";
  const auto found = ListRows(call, table, filter);
  if (!found || found->empty()) return "";
  std::set<std::string> names;
  for (const auto& record : *found) {
    if (names.size() < kMaxShown) names.insert(fmt::format("{}/{}", OwnerOf(record), ref));
  }
  return fmt::format("; did you mean {}?", fmt::join(names, " or "));
}

/// Returns the caller's records in `table` with the UUID, name or NAMESPACE/NAME {ref}, or
/// kNotFound. If the body names a namespace, it looks only there. It never returns the records of
/// others, so that nobody learns of them.
///
/// A bare name means the caller's own namespace. If that has no such record, an administrator who
/// only looks also finds those of tenants.
template <class Filter, class Table>
auto FindAllOwn(const Call& call, const Table& table, std::string_view kind)
    -> decltype(table.List(Filter())) {
  const Caller& caller = call.caller;
  const std::string& ref = call.names.at(0);
  const auto not_found = [&](const std::string& hint = "") {
    return Fail(Code::kNotFound, "{} {:.255} not found{}", kind, ref, hint);
  };
  const auto only = TRY(ReadRequest<Scope>(call.body)).name_space;
  if (only && !caller.Owns(NamespaceId(*only))) return not_found();
  auto filter = ByReference<Filter>(ref);
  if (only) {
    filter.name_space.emplace(*only);
  } else if (!filter.uuid && !call.only_looks) {
    filter.name_space = caller.name_space;
  } else if (!filter.uuid || caller.children.empty()) {
    filter.name_space = caller.DefaultScope();
  }
  const std::size_t slash = ref.find('/');
  // A miss would wait for the database, and its failure would end the search for NAMESPACE/NAME.
  const bool only_cached =
      slash != std::string::npos && call.rows.stale && AreInPicture(call, filter);
  auto found = only_cached ? store::Records(call.rows.picture->List(filter))
                           : TRY(ListRows(call, table, filter));
  std::erase_if(found, [&](const auto& record) { return !caller.Owns(OwnerOf(record)); });
  Prefer(found, [&](const auto& record) { return OwnerOf(record) == caller.name_space; });
  if (!found.empty()) return found;
  if (slash == std::string::npos)
    return not_found(filter.name_space ? HintAtNamesakes<Filter>(call, table, ref) : "");

  const NamespaceId owner(ref.substr(0, slash));
  if (!caller.Owns(owner) || only.value_or(owner.value) != owner.value) return not_found();
  filter.name_space = owner;
  filter.name = WithoutBlankEnd(ref.substr(slash + 1));
  found = TRY(ListRows(call, table, filter));
  if (found.empty()) return not_found();
  return found;
}

}  // namespace sf::api
