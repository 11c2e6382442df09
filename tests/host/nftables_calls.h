// SPDX-License-Identifier: Apache-2.0
#pragma once

namespace sf::test {

/// How often this thread has passed commands to libnftables.
int NftablesCalls();

}  // namespace sf::test
