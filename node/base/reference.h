// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/request_scope.h"

namespace sf {

/// The name of every child has a dot.
inline bool MayBeChild(const std::string& name_space) { return name_space.contains('.'); }

/// Returns how a suggested command must name an object. For a parent or an administrator, the bare
/// name would mean an object of their own namespace.
inline std::string ReferenceTo(const std::string& name_space, const std::string& name) {
  const std::string& reader = ActorScope::Current().name_space;
  const bool is_foreign = !reader.empty() && reader != name_space;
  return is_foreign || MayBeChild(name_space) ? name_space + "/" + name : name;
}

}  // namespace sf
