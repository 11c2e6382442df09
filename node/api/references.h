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

/// The caller's records in `table` with the UUID, name or NAMESPACE/NAME {ref}. If the body names a
/// namespace, only those in it. Never those of others, so that nobody learns of them.
template <class Filter, class Table>
auto FindAllOwn(const Call& call, const Table& table) -> decltype(table.List(Filter())) {
  auto filter = ByReference<Filter>(call.names.at(0));
  if (!call.caller.IsAdmin()) filter.name_space = call.caller.name_space;
  if (const auto only = TRY(ReadRequest<Scope>(call.body)).name_space) {
    const NamespaceId name_space(*only);
    if (!call.caller.Owns(name_space)) return {};
    filter.name_space = name_space;
  }
  auto found = TRY(ListRows(call, table, filter));
  const std::string& ref = call.names.at(0);
  const std::size_t slash = ref.find('/');
  if (!found.empty() || slash == std::string::npos) return found;
  const NamespaceId owner(ref.substr(0, slash));
  if (filter.name_space.value_or(owner) != owner) return found;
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
