// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/commands/database/local_copy.h"

namespace sf {

/// Starts a process that looks after mariadbd, which this process is about to become. It upgrades
/// the system tables, keeps the weight and the reserve right, and desyncs a slow replica. It ends a
/// server that cannot come back by itself, or whose disk fails the others' writes, so that the
/// service decides anew. `ended` is the history that this start gives up, if any.
void WatchServer(const LocalCopy& copy, bool joins, const std::string& ended);

}  // namespace sf
