// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace sf {

/// The name of every child has a dot.
inline bool MayBeChild(const std::string& name_space) {
  return name_space.find('.') != std::string::npos;
}

/// Returns how a suggested command must name an object. For a parent, the bare name would mean its
/// own object, and never that of a child.
inline std::string ReferenceTo(const std::string& name_space, const std::string& name) {
  return MayBeChild(name_space) ? name_space + "/" + name : name;
}

}  // namespace sf
