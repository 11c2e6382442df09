// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf::http {

/// Returns whether the value of an Accept-Encoding header names gzip, with a weight above 0.
bool AcceptsGzip(std::string_view accept_encoding);

/// Returns `bytes` in the format of gzip.
Result<std::string> Gzip(std::string_view bytes);

}  // namespace sf::http
