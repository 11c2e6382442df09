// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace sf {

/// Returns the SHA-256 of a file with certificates, as sha256sum prints it. A node shows it, and
/// `sf login --fingerprint` compares it with the answer of GET /authority.
std::string FingerprintOf(std::string_view authorities);

}  // namespace sf
