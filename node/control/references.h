// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/line_end.h"
#include "node/base/result.h"
#include "node/base/uuid.h"

namespace sf::control {

/// If any of `found` fits, removes the others.
template <class Record, class Fits>
void Prefer(std::vector<Record>& found, const Fits& fits) {
  if (std::ranges::any_of(found, fits)) std::erase_if(found, std::not_fn(fits));
}

/// Returns the only one of `found`, which are all records for `ref`. Returns kNotFound if there is
/// none, and kInvalid if the name is not unique.
template <class Record>
Result<Record> OnlyOne(std::vector<Record> found, std::string_view kind, std::string_view ref) {
  if (found.empty()) return Fail(Code::kNotFound, "{} {:.255} not found", kind, ref);
  if (found.size() > 1) {
    return Fail(
        Code::kInvalid,
        "{} {}s are named {:.255}; use a UUID, or NAMESPACE/NAME if their namespaces differ",
        found.size(), kind, ref);
  }
  return std::move(found.front());
}

/// Returns a filter for the records with the UUID or name `ref`.
template <class Filter>
Filter ByReference(const std::string& ref) {
  Filter filter;
  if (IsUuid(ref)) {
    filter.uuid.emplace(ref);
  } else {
    filter.name = WithoutBlankEnd(ref);
  }
  return filter;
}

}  // namespace sf::control
