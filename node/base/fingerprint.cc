// SPDX-License-Identifier: Apache-2.0
#include "node/base/fingerprint.h"

#include <sodium.h>

#include <array>

#include "node/base/text.h"

namespace sf {

std::string FingerprintOf(std::string_view authorities) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> digest = {};
  crypto_hash_sha256(digest.data(), reinterpret_cast<const unsigned char*>(authorities.data()),
                     authorities.size());
  return ToHex(digest);
}

}  // namespace sf
