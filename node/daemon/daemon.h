// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "node/base/log.h"
#include "node/daemon/parts.h"
#include "node/reconcile/due_instances.h"

namespace sf {

/// The daemon. Creates all parts in the order of their dependencies, connects them, and stops them
/// in reverse. It has four kinds of thread: the loop (the caller of Run()), the HTTP threads, the
/// workers, and one for the agents in guests (Agents).
class Daemon {
 public:
  /// Reads or creates what all nodes share (schema, cluster ID, token secret) and this host's
  /// folders. While the database is away, it uses the data on the disk, or waits.
  static Result<std::unique_ptr<Daemon>> Build(const Config& config);

  ~Daemon();

  /// Serves until SIGTERM or SIGINT, then finishes what is running. Instances continue to run.
  Result<void> Run();

 private:
  explicit Daemon(Ground ground) : core_(std::move(ground)) {}

  static constexpr std::chrono::seconds kHeartbeatPeriod{10};
  static constexpr std::chrono::seconds kMaintenancePeriod{60};

  void AddMetrics();
  Result<void> RecoverFiles();
  Result<void> AwaitRegistration();
  Result<void> Register();
  void RegisterLate();  // worker
  void RememberRows();  // worker
  Result<void> JoinCluster();
  void Schedule();
  void Tick();  ///< every second
  void Stop();
  /// Rows have changed that may concern this node.
  void Wake() {
    core_.rows.NoteChange();
    guests_.reconciler.Wake();
    guests_.agents.Wake();
    networks_.meshes.Wake();
    networks_.services.Wake();
    front_.groups.Wake();
  }
  void WakeNode(const NodeId& node);
  void Report(const reconcile::Desired& desired, const reconcile::Actual& actual);
  void TellServices();
  void DeclareLost(std::uint64_t term);          // worker
  NodeRecord Describe();                         // worker
  void Heartbeat();                              // worker
  void LookAtRows();                             // worker
  void FollowDatabase();                         // worker
  void FollowKeys(const std::string& key_ring);  // worker
  void RefreshCertificates();                    // worker
  Result<void> TellLocalCommands();
  void ReadUsage();           // worker
  void Maintain();            // worker
  void TendFiles();           // worker
  void BringBooksUpToDate();  // worker

  Core core_;
  const api::Wake wake_ = [this](const NodeId& node) { WakeNode(node); };
  FileParts files_{core_, wake_};
  NetworkParts networks_{core_, wake_};
  GuestParts guests_{core_, files_, networks_, std::bind_front(&Daemon::Report, this)};
  ApiParts front_{core_, files_, networks_, guests_, wake_};

  std::atomic<double> ram_ratio_ = 0;  ///< see RamRatio()
  std::atomic<std::int64_t> overhead_mb_ = 0;
  reconcile::LeaseWatch leases_;                ///< of the job that writes heartbeats
  std::map<InstanceId, std::int64_t> members_;  ///< of groups, with their versions; of the loop
  bool registered_ = !core_.first.remembered;   ///< the database knows this node; of the loop
  bool registering_ = false;                    ///< the registration is running; of the loop
  bool following_ = false;                      ///< the same for FollowDatabase()
  std::uint64_t remembered_ = 0;  ///< the picture that is on the disk; of the job that writes it
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  int maintained_ = 0;  ///< so often; of the job that does it
  bool stopping_ = false;
  std::string fatal_;  ///< why it had to stop, if not by a signal
};

}  // namespace sf
