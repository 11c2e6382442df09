// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace sf::images {

/// Converts the user data or the SSH keys of an instance to UTF-8. They are stored as they came,
/// and must always give the same config drive. So unlike ToUtf8(), this refuses nothing: it also
/// converts damaged UTF-16, and UTF-16 that has no byte-order mark but begins with ASCII.
std::string DecodeStoredText(std::string_view bytes);

struct UserData {
  std::string text;                  ///< as the guest can read it
  std::vector<std::string> changes;  ///< what was repaired
  std::string warning;               ///< what may still be wrong; usually empty
};

/// Repairs user data from other systems if the intention is certain: byte-order marks, UTF-16, and
/// scripts with Windows line ends or an empty first line. Text that may be wrong is not changed.
UserData MendUserData(std::string_view bytes);

}  // namespace sf::images
