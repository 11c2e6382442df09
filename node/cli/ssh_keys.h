// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf::cli {

/// A key of the user.
struct SshKey {
  std::string identity;  ///< The file for ssh -i.
  std::string text;      ///< The public key.

  /// Whether this key is among `authorized_keys`, which has one a line.
  bool IsIn(std::string_view authorized_keys) const;
  /// Whether ssh can use it without a passphrase, a touch or an ssh-agent.
  bool IsUnprotected() const;
};

/// `file` has the public key, or the private one if the public one lies beside it. kInvalid if
/// there is no key.
Result<SshKey> ReadSshKey(const std::string& file);

/// The keys in $HOME/.ssh whose private half is there, or in the ssh-agent. Those that ssh uses by
/// default come first. New instances get the first one, and a login offers those that an instance
/// has.
std::vector<SshKey> OwnKeys();
/// The first of them. Makes one if there is none.
Result<SshKey> EnsureOwnKey();
/// Those of them that are in `authorized_keys`.
std::vector<SshKey> OwnKeysIn(std::string_view authorized_keys);

/// A new Ed25519 key, in the formats of OpenSSH.
struct KeyPair {
  std::string secret;
  std::string text;  ///< The public key.
};
KeyPair MakeKeyPair(std::string_view comment);

}  // namespace sf::cli
