// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "node/options/command.h"

namespace sf {

/// `sf-node report`: prints the output of the commands that a maintainer would ask for, without
/// secrets, in under 1 MB. Each command runs in a process of its own with a time limit, so one that
/// hangs or crashes costs only its own part.
Command ReportCommand();

/// Leaves out whole lines in the middle of `text`, until it has at most `max_bytes`. It keeps more
/// of the end than of the beginning, because a log has its news there.
std::string Abridged(std::string_view text, std::size_t max_bytes);

}  // namespace sf
