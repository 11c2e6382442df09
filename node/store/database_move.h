// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/base/result.h"
#include "node/store/sql/database.h"

// How a cluster's database moves to another server while the nodes run. All its tables are renamed
// at once, so that no node can change a row that is copied already: calls get kUnavailable. Dump()
// reads tables with these names, too. At the end a table says where the database is now.
namespace sf::store {

inline constexpr std::string_view kAside = "moved_";  ///< begins the names of renamed tables

/// Renames the tables. Does nothing if that was done already, by a move that was interrupted.
Result<void> SetTablesAside(Database& database);
/// Undoes it, if the database cannot move.
Result<void> PutTablesBack(Database& database);

Result<void> LeaveNewAddress(Database& database, const std::string& url,
                             const std::string& authority);
/// An error if the database has not moved, or does not answer.
Result<std::string> NewAddress(Database& database);
std::string NewAuthority(Database& database);  ///< of its certificates; empty: unknown

/// kUnavailable if the tables are set aside: nobody may create new ones.
Result<void> CheckNotAside(Session& session);

}  // namespace sf::store
