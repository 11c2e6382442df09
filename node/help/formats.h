// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "node/help/page.h"

namespace sf::help {

/// Wraps at `columns`. Examples stay whole, so that they can be copied.
std::string ToText(const Page& page, std::size_t columns);

/// For both, `pages` begins with the program itself, and `section` is that of man(1).
std::string ToMarkdown(const std::vector<Page>& pages, int section);
std::string ToManPage(const std::vector<Page>& pages, int section);

}  // namespace sf::help
