// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace sf {

/// Returns `text` with "[redacted]" in place of everything that may be a secret:
///   * the rest of a line after a label such as "password=", or after the start of an SQL statement
///   * the user, password, path and query of a URL
///   * long words that look random, as all keys and tokens that we generate do
///   * `password`, which a person may have chosen
/// It also removes harmless text of these forms, such as checksums. UUIDs stay.
std::string Redacted(std::string_view text, std::string_view password = {});

}  // namespace sf
