// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace sf {

/// Returns the 20 bytes of the SHA-1 digest (FIPS 180-4). The handshake of WebSocket needs it, and
/// sf must not depend on one version of OpenSSL for that. Do not use it for security.
std::string Sha1(std::string_view bytes);

}  // namespace sf
