// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/store/sql/database.h"

namespace sf::store {

struct SettingsReport {
  std::string text;    ///< the relevant settings
  std::string advice;  ///< what to change; empty if all is well
};

/// Compares the limits of the database server with what all nodes of the cluster need together.
/// With several hosts in `options`, also checks that the server belongs to a Galera cluster.
/// A member of one must flush each commit.
SettingsReport CheckServerSettings(Database& database, const DatabaseOptions& options);

}  // namespace sf::store
