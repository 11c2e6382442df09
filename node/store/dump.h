// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>

#include "node/base/result.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// The origin of a dump.
struct DumpHead {
  int schema = 0;  ///< its last step
  std::string cluster_id;
  std::string taken_at;  ///< by the database's clock, in UTC
};

/// A part of a dump. Each table begins with an object, {"table": its name, "columns": their names}.
/// Its rows follow as arrays, with a string or null for each column. Bytes are in hexadecimal.
using DumpPart = nlohmann::json;

/// Calls `begin`, then `take` with each part, and so passes on all rows as of one moment. Only
/// daemons that start have to wait meanwhile. Keeps at most a hundred rows in memory. kNotFound if
/// the database has no cluster.
///
/// This does not use mariadb-dump, whose output is an SQL program. If that fails in the middle,
/// half a database is left, because each CREATE TABLE commits. Here, values are only values, the
/// tables come from our own schema, and no daemon uses half a database. Also, no client of a
/// matching version is needed, and no other program gets the password.
Result<void> Dump(Database& database, const std::function<Result<void>(const DumpHead&)>& begin,
                  const std::function<Result<void>(const DumpPart&)>& take);

/// Returns the next part, or nothing at the end. The names in the parts must have been checked.
using DumpSource = std::function<Result<std::optional<DumpPart>>()>;

/// Creates the tables up to step `schema`, and fills them in small transactions. No daemon can use
/// the database before the last one is committed. If it fails, no table is left. kConflict, without
/// any change, if the database is in use, or if it has tables and `drop_tables` is false.
Result<void> Load(Database& database, int schema, bool drop_tables, const DumpSource& next);

}  // namespace sf::store
