// SPDX-License-Identifier: Apache-2.0
#include "node/store/expiry_pause.h"

namespace sf::store {

Result<void> PauseExpiry(Database& database, std::chrono::seconds time) {
  TRY(
      database.Execute("INSERT INTO cluster (name, value) VALUES ('expiry_pause', ?)"
                       " ON DUPLICATE KEY UPDATE"
                       " value = GREATEST(CAST(value AS SIGNED), CAST(VALUES(value) AS SIGNED))",
                       time.count()));
  return {};
}

Result<void> LimitExpiryPause(Database& database, std::chrono::seconds time) {
  TRY(database.Execute(
      "UPDATE cluster SET value = ? WHERE name = 'expiry_pause' AND CAST(value AS SIGNED) > ?",
      time.count(), time.count()));
  return {};
}

Result<void> ShortenExpiryPause(Database& database, std::chrono::seconds elapsed) {
  TRY(
      database.Execute("UPDATE cluster SET value = CAST(value AS SIGNED) - CAST(? AS SIGNED) WHERE "
                       "name = 'expiry_pause'",
                       elapsed.count()));
  TRY(database.Execute(
      "DELETE FROM cluster WHERE name = 'expiry_pause' AND CAST(value AS SIGNED) <= 0"));
  return {};
}

Result<std::chrono::seconds> ReadExpiryPause(Database& database) {
  const auto rows =
      TRY(database.Query("SELECT CAST(value AS SIGNED) FROM cluster WHERE name = 'expiry_pause'"));
  return std::chrono::seconds(rows.empty() ? 0 : rows[0].Integer(0));
}

Result<void> NoteClockConfirmed(Database& database) {
  TRY(database.Execute(
      "INSERT INTO cluster (name, value) VALUES ('clock_confirmed_at', UNIX_TIMESTAMP())"
      " ON DUPLICATE KEY UPDATE value = VALUES(value)"));
  return {};
}

Result<bool> WasClockConfirmed(Database& database, std::chrono::seconds age) {
  const auto rows = TRY(database.Query(
      "SELECT 1 FROM cluster WHERE name = 'clock_confirmed_at' AND ABS(CAST(value AS SIGNED)"
      " - (SELECT MAX(heartbeat) FROM nodes WHERE state <> 'deleted')) < ?",
      age.count()));
  return !rows.empty();
}

Result<Silence> ReadSilence(Database& database, const NodeId& node) {
  const auto rows = TRY(
      database.Query("SELECT CAST(UNIX_TIMESTAMP() - MAX(IF(name = ?, heartbeat, NULL)) AS SIGNED),"
                     " CAST(UNIX_TIMESTAMP() - MAX(heartbeat) AS SIGNED), UNIX_TIMESTAMP()"
                     " FROM nodes WHERE heartbeat > 0 AND state <> 'deleted'",
                     node));
  const auto seconds = [&](std::size_t column) {
    return std::chrono::seconds(rows.at(0).Integer(column));
  };
  return Silence{seconds(0), seconds(1), seconds(2)};
}

}  // namespace sf::store
