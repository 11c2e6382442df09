// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

namespace sf::compute {

/// Names those of /, /var and /var/log that are low on space or inodes, or returns an empty text.
/// libvirt writes there at each start of a domain.
std::string DescribeFullSystemDisks();

}  // namespace sf::compute
