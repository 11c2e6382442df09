// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "compute/agent_channel.h"
#include "compute/console.h"
#include "node/base/event_loop.h"
#include "node/base/periodic_job.h"
#include "node/base/worker_pool.h"
#include "node/reconcile/agents/agent_operation_job.h"
#include "node/reconcile/agents/agent_run.h"
#include "node/reconcile/agents/agent_talk.h"
#include "node/reconcile/agents/boot_watch.h"
#include "node/reconcile/agents/guest_flush.h"
#include "node/reconcile/plan.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// An instance here that was built.
struct AgentGuest {
  InstanceId id;
  std::filesystem::path socket = {};  ///< Empty if it has no port for an agent.
  std::filesystem::path console_log = {};
  AgentTalk::Power power = AgentTalk::Power::kOff;
  AgentFacts known = {};  ///< according to its row
  LoginFacts known_login = {};
  /// Only its domain is left. Its connection stays for a last flush.
  bool is_ending = false;
};

/// The guests that a pass has found.
std::vector<AgentGuest> AgentGuests(const Desired& desired, const Actual& actual,
                                    const std::filesystem::path& instances_folder);

/// This node's connections to the agents in its guests. Records their state, and has them execute
/// operations: for each guest one after the other, in order. Also records how far each guest has
/// booted and how to log in, from its agent or its console.
///
/// All guests share one thread, with a loop that blocks only for files of operations. Workers use
/// the database. So a guest that sends much cannot delay gossip or the API, and other guests only
/// by its turn.
///
/// Thread: any. Invariant: of each operation at most one run, ever.
class Agents {
 public:
  /// Maximum number of workers that copy files for operations at the same time.
  static constexpr std::size_t kWorkers = 4;

  struct Options {
    WorkerPool& workers;
    store::Store& store;
    store::CurrentPicture& rows;
    images::BlobFiles& blobs;
    BlobShelf& shelf;
    AgentOperationJob::Settings settings;
  };

  explicit Agents(Options options);
  /// Once the workers have stopped.
  ~Agents();
  Agents(const Agents&) = delete;
  Agents& operator=(const Agents&) = delete;

  /// Sets the complete list of guests.
  void Follow(std::vector<AgentGuest> guests);
  /// A power call has ended the boot of a guest: at once (kUnknown), or by a request (kStopping).
  void EndBoot(const InstanceId& id, BootState next);
  /// Has the guest write its caches to its disks, and blocks for about GuestFlush::kTimeout at
  /// most. kNotReady: it has no agent to ask. Call it on a worker.
  Result<void> Flush(const InstanceId& id);
  /// There may be a new operation.
  void Wake() { looking_.Wake(); }
  PeriodicJob& job() { return looking_; }
  /// Begins nothing new, and ends waits for other nodes.
  void Stop() {
    looking_.Stop();
    stop_.request_stop();
  }

 private:
  using Clock = std::chrono::steady_clock;

  /// The data of one guest. Only the loop uses it.
  struct Session {
    explicit Session(const AgentGuest& guest);

    const InstanceId id;
    const std::filesystem::path socket;
    AgentTalk::Power power = AgentTalk::Power::kRunning;
    AgentTalk talk;
    BootWatch boot;
    GuestFlush flush;
    bool is_ending = false;
    compute::ConsoleTail console;
    std::unique_ptr<compute::AgentChannel> channel;
    AgentFacts recorded;  ///< what its row says
    LoginFacts recorded_login;
    bool has_reported_panic;             ///< since its last reset
    bool recording = false;              ///< a worker is writing it
    Clock::time_point record_from;       ///< not before this
    std::optional<AgentOperation> next;  ///< waits for the agent's sign of life
    AgentOperationId operation = {};     ///< that is begun, runs or is being ended
    std::unique_ptr<AgentRun> run;
    Clock::time_point run_began;
  };

  void OnGuests(const std::vector<AgentGuest>& guests);
  void Sweep();
  void Connect(Session& session);
  void Say(Session& session);
  static void ContinueFlush(Session& session);
  void OnPacket(Session& session, const Result<nlohmann::json>& packet);
  void OnClosed(Session& session);
  void OnReset(Session& session);
  void Record(Session& session);
  void ReportPanic(Session& session);

  Result<std::vector<AgentOperation>> Look();  // worker
  void OnLooked(const Result<std::vector<AgentOperation>>& operations);
  /// The first operation of a guest that has not ended.
  void OnNext(const AgentOperation& operation);
  void Begin(Session& session, const AgentOperation& operation);
  void OnBegun(const AgentOperation& operation, Result<std::unique_ptr<AgentRun>> run);
  void Continue(Session& session);
  static void SendKill(Session& session);
  void EndRun(Session& session);
  void OnEnded(const InstanceId& id, const AgentOperationId& operation);
  /// Runs `job`, which may take long, on one of few workers. False: not now.
  bool Submit(const InstanceId& id, std::function<void()> job);
  /// The same for a job that only writes to the database.
  bool SubmitShort(std::function<void()> job);
  Session* Find(const InstanceId& id);

  WorkerPool& workers_;
  store::Store& store_;
  store::CurrentPicture& rows_;
  const NodeId self_;
  const std::chrono::seconds deadline_;
  AgentOperationJob job_;
  std::stop_source stop_;
  EventLoop loop_;
  std::map<InstanceId, std::unique_ptr<Session>> sessions_;
  PeriodicJob looking_;  ///< for operations
  std::thread thread_;
};

}  // namespace sf::reconcile
