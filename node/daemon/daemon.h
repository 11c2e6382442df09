// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "node/base/log.h"
#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/daemon/parts.h"
#include "node/reconcile/instances/due_instances.h"
#include "node/store/nodes/shared_secrets.h"

namespace sf {

namespace world {
class Host;
}

/// The daemon creates all parts in the order of their dependencies, connects them, and stops them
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
  friend class world::Host;  // tests/world starts the jobs itself, instead of calling Run().

  explicit Daemon(Ground ground) : core_(std::move(ground)) {}

  static constexpr std::chrono::seconds kMaintenancePeriod{60};

  void AddMetrics();
  Result<void> RecoverFiles();
  Result<void> AwaitRegistration();
  Result<void> Register();
  Result<void> RegisterLate();  // It runs on a worker.
  Result<void> JoinCluster();
  /// Ends the daemon with this error. Any thread may call it.
  void Abort(const Error& error);
  /// Returns the error with which the daemon ends. If this node was deleted, it first stops the
  /// guests and sets their disks aside. No worker may run.
  Error EndWith(Error error);
  void FollowChanges();
  void SaveOnStop();
  void Schedule();
  void AddJobs();
  void AddKeepers();
  void AddDatabaseJobs();
  void AddHealthJobs();
  void Tick();  ///< It is called every second.
  enum class Ending { kStop, kRestart };
  void Stop(Ending ending = Ending::kStop);
  void LeaveCluster(Ending ending);
  void WakeJobs();  ///< It is called when the cached rows have changed.
  void WakeNode(const NodeId& node);
  void Report(const reconcile::Desired& desired, const reconcile::Actual& actual);
  void TellServices();
  Result<void> DeclareLost();                     // It runs on a worker.
  NodeRecord Describe();                          // It runs on a worker.
  Result<void> Heartbeat();                       // It runs on a worker.
  void FollowRows(const store::FreshRows& rows);  // It runs on a worker.
  void FollowDatabase();                          // It runs on a worker.
  void FollowKeys(const std::string& key_ring);   // It runs on a worker.
  Result<void> RefreshCertificates();             // It runs on a worker.
  Result<void> TellLocalCommands();
  void FollowUplink();                // It runs on a worker.
  void ReadUsage();                   // It runs on a worker.
  Result<void> Maintain();            // It runs on a worker.
  Result<void> TendFiles();           // It runs on a worker.
  Result<void> BackUpDaily();         // It runs on a worker.
  Result<void> RequestDueSnapshot();  // It runs on a worker.
  Result<void> BringBooksUpToDate();  // It runs on a worker.
  Result<void> SaveRows();

  bool IsRotationUnfinished() const;

  // These run on a worker.
  PeriodicJob::Finish FollowSecrets();
  Result<void> TakeSecrets();
  void TakeTokenSecret(const store::SharedSecret& secret);
  Result<void> TakeAuthority(const store::SharedSecret& authority);

  Core core_;
  JobScheduler& jobs_ = core_.jobs;
  const api::Wake wake_ = [this](const NodeId& node) { WakeNode(node); };
  FileParts files_{core_, wake_};
  NetworkParts networks_{core_, wake_};
  GuestParts guests_{core_, files_, networks_, wake_, std::bind_front(&Daemon::Report, this)};
  ApiParts front_{core_, files_, networks_, guests_, wake_};

  /// It has the key of RefreshCertificates(), because both write the same files.
  PeriodicJob secrets_job_{core_.loop, core_.workers, "certificates", /*period_ticks=*/60,
                           [this] { return FollowSecrets(); }};
  LastError secrets_error_;
  /// A heartbeat wakes it, having found that the database is that of this cluster.
  PeriodicJob* files_job_ = nullptr;
  PeriodicJob* saving_job_ = nullptr;  ///< It saves the cached rows.
  /// WakeJobs() has seen these rows last. Only the loop uses them.
  store::CurrentPicture::Rows seen_rows_ = std::make_shared<const store::Picture>();
  Published<std::string> rotation_;  ///< See store::SharedSecrets.
  std::atomic<bool> accepts_old_secrets_ = false;
  /// Only the job that writes heartbeats uses it.
  std::string token_secret_ = core_.first.secrets.token_secret;

  std::atomic<double> ram_ratio_ = 0;  ///< See RamRatio().
  std::atomic<std::int64_t> overhead_mb_ = 0;
  reconcile::LeaseWatch leases_;  ///< Only the job that writes heartbeats uses it.
  /// Maps the members of groups to their versions. Only the loop uses it.
  std::map<InstanceId, std::int64_t> members_;
  /// It is true once the database knows this node.
  std::atomic<bool> registered_ = !core_.first.remembered;
  std::atomic<std::uint64_t> serving_term_ = 0;  ///< It is 0 unless this is the network node.
  store::PictureFile saved_rows_{core_.config.storage_path};  ///< Only its job uses it.
  const std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
  /// Only BringBooksUpToDate() uses it.
  std::chrono::steady_clock::time_point books_due_ = started_;
  bool stopping_ = false;
  std::optional<Error> fatal_;  ///< It says why the daemon had to stop, unless a signal stopped it.
};

}  // namespace sf
