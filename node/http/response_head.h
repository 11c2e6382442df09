// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/http/message.h"

namespace sf::http {

/// Returns the status line, the headers in their order, and the empty line. A header with a line
/// end or a null byte is left out, so that no value can add headers or begin the body. The function
/// is pure.
std::string FormatResponseHead(int status, const Headers& headers);

}  // namespace sf::http
