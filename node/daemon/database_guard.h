// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <set>
#include <string>

#include "node/base/periodic_job.h"
#include "node/cluster/cluster_view.h"
#include "node/options/config.h"
#include "node/store/cache/current_picture.h"

// A closed database admits only nodes, and the netblocks that the operator names. Each node has the
// list on its disk, so that the rules hold from the start of the database, before any daemon runs.
namespace sf {

/// Returns the path of the file with the list. A host without that file has no rules.
std::filesystem::path DatabaseClientsPath(const Config& config);

/// Parses the netblocks in the setting store::kDatabaseClients, or in that file.
std::set<Netblock> ParseDatabaseClients(std::string list);

/// Returns the netblocks of the setting, all nodes, and the living members. Gossip is sealed, so a
/// member has proved that it is a node. That lets a node back in whose address has changed, or
/// which a backup lacks.
std::set<Netblock> AdmittedClients(const store::Picture& rows, const ClusterView& view);

/// Writes the list, and loads the rules.
Result<void> AdmitOnly(const Config& config, const std::set<Netblock>& clients);
/// Loads the rules from the list on the disk, if there is one.
Result<void> GuardDatabase(const Config& config);
/// Removes the list and the rules.
Result<void> RemoveDatabaseGuard(const Config& config);

/// Keeps the list and the rules of this host up to date. It never waits for the database.
///
/// Thread: loop, except for Wake().
class DatabaseGuard {
 public:
  DatabaseGuard(const Config& config, EventLoop& loop, WorkerPool& workers,
                const store::CurrentPicture& rows, ReadCluster cluster);

  void Wake() { job_.Wake(); }
  PeriodicJob& job() { return job_; }
  void Tick() { job_.Tick(); }
  void Stop() { job_.Stop(); }

 private:
  Result<void> Keep();  // It runs on a worker.

  const Config& config_;
  const store::CurrentPicture& rows_;
  const ReadCluster cluster_;
  std::set<Netblock> loaded_;  // Only the worker uses it.
  LastError error_;
  PeriodicJob job_;
};

}  // namespace sf
