// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/database_uptimes.h"

#include <chrono>

#include "node/cluster/database_hosts.h"
#include "node/store/sql/database.h"

namespace sf {

void ReadDatabaseUptimes(Config config, health::RestartCounter& counter) {
  RecallDatabaseHosts(config);
  store::DatabaseOptions options = ToDatabaseOptions(config);
  options.connections = 1;
  for (const SqlUrl::Host& host : config.sql.hosts) {
    options.hosts = {{host.name, host.port}};
    const auto rows = store::Database(options).Query("SHOW GLOBAL STATUS LIKE 'Uptime'");
    if (!rows || rows->empty()) continue;
    counter.Note(fmt::format("{}:{}", host.name, host.port),
                 std::chrono::seconds(rows->front().Integer(1)), std::chrono::steady_clock::now());
  }
}

}  // namespace sf
