// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/watcher.h"

#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <future>
#include <thread>

#include "node/base/file.h"
#include "node/base/fixed_texts.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/cluster/replica_directory.h"
#include "node/commands/database/own_database.h"
#include "node/commands/database/position.h"
#include "node/commands/database/slow_disk.h"
#include "node/daemon/replica_service.h"
#include "node/process/child_process.h"

namespace sf {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr auto kWatchPeriod = 4s;
constexpr auto kProbePeriod = 10s;
/// A server may be without the other copies for this long.
constexpr auto kAloneFor = 15s;
constexpr auto kEndsWithin = 30s;
/// A server that is not ready refuses most other statements.
constexpr const char* kStatus = "SHOW GLOBAL STATUS LIKE 'wsrep%'";

/// Returns false if the copies that the server is to join have stopped. It would wait for them for
/// ever.
bool AwaitServer(const LocalCopy& copy, bool joins) {
  for (auto seen = Clock::now(); !AskLocalCopy(kStatus); std::this_thread::sleep_for(500ms)) {
    if (!joins || std::ranges::any_of(copy.Others(), DatabaseRuns)) seen = Clock::now();
    if (Clock::now() - seen > kAloneFor) return false;
  }
  return true;
}

/// Does nothing unless MariaDB was upgraded to a new release series.
void UpgradeTables(const LocalCopy& copy) {
  // mariadb-upgrade must write the file with the version, which mariadb-install-db made as root.
  for (const auto& file : ListFolder(copy.folder)) {
    if (!file.string().ends_with("_upgrade_info") || ::access(file.c_str(), W_OK) == 0) continue;
    log::IfFailed(
        "taking the file with the version",
        WriteWhole(file, ReadWhole(file).value_or(""), Readable::kByAll, Durability::kLasting));
  }
  log::IfFailed("mariadb-upgrade",
                RunChild({"mariadb-upgrade", "--no-defaults", "--user=sf-database",
                          std::string("--socket=") + kDatabaseSocket, "--skip-ssl",
                          "--upgrade-system-tables", "--skip-write-binlog"},
                         {.deadline = 24h}));
}

/// Whether two other replicas are ready and have space. A full disk here may fail all heartbeats,
/// so their age counts from the newest one.
bool CanOthersGoOn(const LocalCopy& copy) {
  const auto others = copy.Others();
  if (others.size() < 2) return false;
  const auto peers = AskDatabasePeers(others);
  const auto is_ready = [](const DatabasePeer& peer) {
    return peer.runs &&
           (peer.state == ReplicaState::kSynced || peer.state == ReplicaState::kUnknown);
  };
  if (!peers || !std::ranges::all_of(*peers, is_ready)) return false;
  const std::string found =
      AskLocalCopy(
          "SHOW GLOBAL STATUS LIKE 'wsrep_cluster_size';"
          " SELECT ip, 'has space' FROM shakenfist.nodes WHERE replica_has_space"
          " AND heartbeat > (SELECT MAX(heartbeat) - 30 FROM shakenfist.nodes)")
          .value_or("");
  const auto has_space = [&](const std::string& ip) { return !ValueOf(found, ip, '\t').empty(); };
  return ValueOf(found, "wsrep_cluster_size", '\t') == std::to_string(others.size() + 1) &&
         std::ranges::all_of(others, has_space);
}

template <class T>
bool IsRunning(const std::future<T>& work) {
  return work.valid() && work.wait_for(0s) != std::future_status::ready;
}

/// Looks after a server that has started. Work that waits for the disk runs on other threads.
class ReplicaWatcher {
 public:
  explicit ReplicaWatcher(const LocalCopy& copy) : copy_(copy) {}

  /// Returns why the server has to end.
  std::string Run();

 private:
  // These two fail if the server has to end.
  Result<void> FollowGalera(const Result<void>& space);
  Result<void> FollowDiskSpeed(bool is_synced, std::int64_t backlog);
  void SetDesynced(bool desynced);
  void KeepWeight();

  const LocalCopy& copy_;
  PositionServer server_;
  Clock::time_point had_quorum_ = Clock::now();
  bool was_ready_ = false;
  int weight_ = 0;

  DiskProbe probe_ = copy_.NewProbe();
  std::future<Result<void>> probing_;
  Clock::time_point probed_;
  DiskSpeed speed_{Clock::now()};
  bool is_desynced_ = false;
  std::future<Result<std::string>> switching_;
};

std::string ReplicaWatcher::Run() {
  log::IfFailed("preparing the directory", MakeRenamesDurable(copy_.folder));
  server_.Report(ReplicaState::kBehind);
  if (copy_.has_galera) log::IfFailed("answering the other replicas", server_.Start(copy_.ip));
  for (;; std::this_thread::sleep_for(kWatchPeriod)) {
    const Result<void> space = copy_.CheckSpace();
    const Result<void> goes_on = copy_.has_galera ? FollowGalera(space) : Result<void>();
    if (!space) {
      copy_.reserve().Release();
      ReportProblem("the database may fail to write: " + space.error().message);
    } else {
      if (!copy_.reserve().IsHeld()) copy_.reserve().Hold(copy_.SpaceToRejoin());
      ReportProblem(is_desynced_ ? kDesyncedProblem : "");
    }
    if (goes_on) continue;
    server_.Report(ReplicaState::kBehind);
    return goes_on.error().message;
  }
}

// After an error of its own, such as a full disk, Galera leaves the others for good. And replicas
// that were restarted cannot join a minority.
Result<void> ReplicaWatcher::FollowGalera(const Result<void>& space) {
  if (copy_.IsReplaced()) return Fail(Code::kConflict, "another host has taken its place");
  const auto status = AskLocalCopy(kStatus);
  const auto value = [&](const char* name) { return ValueOf(status.value_or(""), name, '\t'); };
  const bool is_synced = value("wsrep_local_state_comment") == "Synced";
  server_.Report(is_desynced_ ? ReplicaState::kDesynced
                 : !space     ? ReplicaState::kFull
                 : is_synced  ? ReplicaState::kSynced
                              : ReplicaState::kBehind,
                 std::chrono::duration_cast<std::chrono::milliseconds>(probe_.latency()));
  if (status && value("wsrep_cluster_status") != "Primary") {
    if (Clock::now() - had_quorum_ <= kAloneFor) return {};
    return Fail(Code::kUnavailable, "it has lost quorum");
  }
  had_quorum_ = Clock::now();
  if (!was_ready_ && AskLocalCopy("DO 1")) {
    was_ready_ = true;
    (void)RemoveAll(kJoinAttempts);
    UpgradeTables(copy_);
  }
  if (!space && CanOthersGoOn(copy_)) {
    // The next start then waits for much more space, so that the replica does not come and go.
    log::IfFailed("noting the failure", NoteJoinAttempt());
    return Fail(Code::kNoCapacity, "two others can go on, and its disk takes no writes: {}",
                space.error().message);
  }
  if (const auto backlog = ToNumber<std::int64_t>(value("wsrep_local_recv_queue")))
    TRY(FollowDiskSpeed(is_synced, *backlog));
  KeepWeight();
  return {};
}

Result<void> ReplicaWatcher::FollowDiskSpeed(bool is_synced, std::int64_t backlog) {
  const auto hosts = copy_.Hosts();
  if (hosts.size() < kDatabaseCopies && !is_desynced_) return {};
  if (!IsRunning(probing_) && Clock::now() - probed_ > kProbePeriod) {
    probed_ = Clock::now();
    probing_ = std::async(std::launch::async, &DiskProbe::Write, &probe_);
  }
  const Clock::duration latency = probe_.latency();
  // A fast disk needs no comparison.
  std::vector<DatabasePeer> peers;
  if (is_desynced_ || speed_.is_slow() || HoldsUpOthers(latency, {}))
    peers = AskDatabasePeers(copy_.Others()).value_or(std::vector<DatabasePeer>());
  speed_.Note(latency, HighestWriteLatency(peers), Clock::now());
  if (switching_.valid() && !IsRunning(switching_)) {
    const auto switched = switching_.get();
    log::IfFailed("setting wsrep_desync", switched);
    if (!switched) is_desynced_ = !is_desynced_;
  }
  if (!speed_.is_slow() && !is_desynced_) return {};

  SlowDiskFacts facts{.is_slow = speed_.is_slow(),
                      .is_synced = is_synced,
                      .is_desynced = is_desynced_,
                      .backlog = backlog};
  for (const DatabasePeer& peer : peers) {
    if (peer.state == ReplicaState::kSynced) ++facts.synced_others;
    if (std::ranges::find(hosts, peer.ip) < std::ranges::find(hosts, copy_.ip))
      facts.earlier_is_desynced |= peer.state == ReplicaState::kDesynced;
  }
  const SlowDiskStep step = ChooseSlowDiskStep(facts);
  if (step == SlowDiskStep::kStop)
    return Fail(Code::kUnavailable, "its slow disk is too far behind, by {} changes", backlog);
  if (step != SlowDiskStep::kNone) SetDesynced(step == SlowDiskStep::kDesync);
  return {};
}

// The statement takes effect at once, but returns only when the earlier changes are applied. Galera
// counts these statements, so one must not time out and be repeated.
void ReplicaWatcher::SetDesynced(bool desynced) {
  if (switching_.valid()) return;
  is_desynced_ = desynced;
  const std::string statement = fmt::format("SET GLOBAL wsrep_desync = {}", desynced);
  switching_ = std::async(std::launch::async, [statement] { return AskLocalCopy(statement, 24h); });
}

void ReplicaWatcher::KeepWeight() {
  const int wanted = copy_.Weight();
  if (wanted == weight_) return;
  const auto options = AskLocalCopy("SELECT @@wsrep_provider_options").value_or("");
  if (options.contains(fmt::format("pc.weight = {};", wanted)) ||
      AskLocalCopy(fmt::format("SET GLOBAL wsrep_provider_options = 'pc.weight={}'", wanted))) {
    weight_ = wanted;
  }
}

}  // namespace

void WatchServer(const LocalCopy& copy, bool joins, const std::string& ended) {
  const pid_t server = ::getpid();
  if (::fork() != 0) return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ReplicaWatcher watcher(copy);  // It is never destroyed, because that would wait for its threads.
  if (AwaitServer(copy, joins)) {
    if (!ended.empty()) {
      log::IfFailed(
          "noting the ended history",
          WriteWhole(copy.EndedPath(), ReadWhole(copy.EndedPath()).value_or("") + ended + " ",
                     Readable::kByOwner, Durability::kLasting));
    }
    if (!copy.has_galera) UpgradeTables(copy);
    ReportProblem("this database replica is stopping, because " + watcher.Run());
    ::kill(server, SIGTERM);
    std::this_thread::sleep_for(kEndsWithin);
  } else {
    log::Warn("no other copy of the database runs any more");
    (void)RemoveAll(kJoinAttempts);
  }
  ::kill(server, SIGKILL);
  ::_exit(0);
}

}  // namespace sf
