// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/store/sql/database.h"

namespace sf::store {

struct SettingsReport {
  std::string text;    ///< the relevant settings
  std::string advice;  ///< what to change; empty if all is well
};

/// The advice for a member of a Galera cluster with these values of `version` and
/// `innodb_flush_log_at_trx_commit`. It is empty if the server flushes each commit.
std::string AdviseOnFlush(const std::string& version, const std::string& flush);

/// Compares the limits of the database server with what all nodes of the cluster need together.
/// With several hosts in `options`, also checks that the server belongs to a Galera cluster.
/// A member of one must flush each commit.
SettingsReport CheckServerSettings(Database& database, const DatabaseOptions& options);

}  // namespace sf::store
