// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf::cli {

/// By default, an SSH server hangs up after this many wrong keys.
inline constexpr std::size_t kMaxAuthTries = 6;

/// Describes one of the user's SSH keys.
struct SshKey {
  std::string identity;  ///< ssh -i takes this file.
  std::string text;      ///< This is the public key.

  /// Returns whether this key is in `authorized_keys`, which has one key per line.
  bool IsIn(std::string_view authorized_keys) const;
  /// Returns whether ssh can use it without a passphrase, a touch or an ssh-agent.
  bool IsUnprotected() const;
};

/// `file` has the public key, or the private one if the public one lies beside it. Returns kInvalid
/// if there is no key.
Result<SshKey> ReadSshKey(const std::string& file);

/// Returns the keys in $HOME/.ssh whose private half is there, or in the ssh-agent. Those that ssh
/// uses by default come first. New instances get the first one, and a login offers those that an
/// instance has.
std::vector<SshKey> OwnKeys();
/// Returns the first of OwnKeys(), and makes a key if there is none.
Result<SshKey> EnsureOwnKey();
/// Returns those of OwnKeys() that are in `authorized_keys`.
std::vector<SshKey> OwnKeysIn(std::string_view authorized_keys);

/// Returns the keys of the ssh-agent that are in `authorized_keys`. Their files end with sf.
std::vector<SshKey> AgentKeysIn(std::string_view authorized_keys);
std::size_t CountAgentKeys();

/// Holds a new Ed25519 key, in the formats of OpenSSH.
struct KeyPair {
  std::string secret;
  std::string text;  ///< This is the public key.
};
KeyPair MakeKeyPair(std::string_view comment);

}  // namespace sf::cli
