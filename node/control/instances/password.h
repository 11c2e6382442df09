// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/model/instance.h"

namespace sf::control {

/// Holds a password for the login user of a guest. Its text is shown once, and only its hash is
/// stored.
struct Password {
  std::string text;
  /// It uses SHA-512 crypt, which the C libraries of all Linux guests can check.
  std::string hash;
};

/// Makes a random password of 77 bits, which people can read and type: "k7mp-x3td-9hvb-q2nw".
Result<Password> MakePassword();

/// Gives a new instance a password, and returns its text.
Result<std::string> GivePassword(InstanceSpec& spec);

}  // namespace sf::control
