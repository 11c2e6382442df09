// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>

namespace sf::world {

/// Runs `code` on a stack of its own, until it returns or calls Abandon(). Calls may be nested.
void RunAbandonable(const std::function<void()>& code);

/// Leaves the innermost RunAbandonable(). No destructor runs, as when a process is killed.
[[noreturn]] void Abandon();

}  // namespace sf::world
