// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gossip/seal.h"
#include "node/base/result.h"

namespace sf {

/// The cluster's keys. This node encrypts with the first, and decrypts with any. Never empty, and
/// never longer than kMaxKeys.
using KeyRing = std::vector<gossip::Seal::Key>;

/// The present key, the next one, and one that an interrupted rotation has left.
constexpr std::size_t kMaxKeys = 3;

/// Keys of 64 hexadecimal digits each, separated by blanks, commas or line ends, with comments that
/// begin with #. Errors never quote the text.
Result<KeyRing> ParseKeyRing(std::string_view text);
std::string ToString(const KeyRing& ring);

/// Also kInvalid if others than its owner can read the file.
Result<KeyRing> ReadKeyFile(const std::string& path);

KeyRing MakeKeyRing();

/// Identifies a ring, including the order of its keys, without revealing them.
std::string Fingerprint(const KeyRing& ring);

/// The rings that all nodes have to use, one after the other, so that at each moment every node can
/// decrypt the packets of every other: first the new key is added, then it is put first, then it is
/// alone. Can be repeated from any point where an earlier rotation stopped, once all nodes use
/// `present`.
std::vector<KeyRing> RotationSteps(const KeyRing& present, const gossip::Seal::Key& fresh);

}  // namespace sf
