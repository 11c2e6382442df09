// SPDX-License-Identifier: Apache-2.0
#pragma once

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

template <class Record>
const NamespaceId& OwnerOf(const Record& record) {
  if constexpr (requires { record.spec; }) {
    return record.spec.name_space;
  } else {
    return record.name_space;
  }
}

/// The caller's records in `table` with the UUID, name or NAMESPACE/NAME {ref}. If the body names a
/// namespace, only those in it. Never those of others, so that nobody learns of them. A bare name
/// never means the record of a child.
template <class Filter, class Table>
auto FindAllOwn(const Call& call, const Table& table) -> decltype(table.List(Filter())) {
  const Caller& caller = call.caller;
  const std::string& ref = call.names.at(0);
  const auto only = TRY(ReadRequest<Scope>(call.body)).name_space;
  if (only && !caller.Owns(NamespaceId(*only))) return {};
  auto filter = ByReference<Filter>(ref);
  if (only) {
    filter.name_space.emplace(*only);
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
  if (!found.empty() || slash == std::string::npos) return found;
  const NamespaceId owner(ref.substr(0, slash));
  if (!caller.Owns(owner) || only.value_or(owner.value) != owner.value) return found;
  filter.name_space = owner;
  filter.name = WithoutBlankEnd(ref.substr(slash + 1));
  return ListRows(call, table, filter);
}

/// The only such record; otherwise kNotFound or kInvalid.
template <class Filter, class Table>
auto FindOwn(const Call& call, const Table& table, std::string_view kind)
    -> decltype(OnlyOne(*table.List(Filter()), kind, kind)) {
  return OnlyOne(TRY(FindAllOwn<Filter>(call, table)), kind, call.names.at(0));
}

}  // namespace sf::api
