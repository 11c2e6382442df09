// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf::images {

/// The public keys in `text`, one per line, read like an authorized_keys file: without comments and
/// empty lines. kInvalid: the message says what `text` is instead, such as a private key, and
/// contains no part of it.
Result<std::vector<std::string>> ReadSshKeys(std::string_view text);

/// Returns the base64 in a `line` of an authorized_keys file, or nothing if it has no key. That
/// identifies the key, whatever its options and its comment are.
std::string_view SshKeyData(std::string_view line);

struct NamedSshKey {
  std::string data;  ///< as from SshKeyData()
  std::string name;  ///< its type, the end of its data, and its comment
};

/// Returns all keys in `text`, also several in one line.
std::vector<NamedSshKey> FindSshKeys(std::string_view text);

}  // namespace sf::images
