// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/run_database.h"

#include <unistd.h>

#include <algorithm>
#include <thread>

#include "node/base/file.h"
#include "node/base/fixed_texts.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/commands/database/close_database.h"
#include "node/commands/database/local_copy.h"
#include "node/commands/database/new_address.h"
#include "node/commands/database/own_database.h"
#include "node/commands/database/position.h"
#include "node/commands/database/provider_options.h"
#include "node/commands/database/slow_disk.h"
#include "node/commands/database/watcher.h"
#include "node/daemon/replica_service.h"
#include "node/daemon/storage_checks.h"
#include "node/http/authority.h"
#include "node/process/child_process.h"

namespace sf {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr const char* kServer = "/usr/sbin/mariadbd";
constexpr const char* kBegin = "--wsrep-new-cluster";
/// MariaDB writes a temporary tablespace of 12 MB at its start.
constexpr std::uint64_t kStartBytes = 16 << 20;
constexpr ChildLimits kRecoveryLimits{.deadline = 24h, .address_space = std::uint64_t{64} << 30};

std::vector<std::string> ServerCommand() {
  return {kServer, std::string("--defaults-file=") + kDatabaseSettings,
          std::string("--socket=") + kDatabaseSocket};
}

/// After a crash, only the redo log knows the position.
Result<DatabasePosition> RecoverPosition() {
  const fs::path log = "/run/sf-database/recovery.log";  // The disk may be full.
  std::vector<std::string> command = ServerCommand();
  // With an open port, the other copies would take this one for running, and try to join it.
  command.insert(command.end(),
                 {"--wsrep-recover", "--skip-networking", "--wsrep-cluster-address=gcomm://",
                  "--log-error=" + log.string()});
  std::error_code ignored;
  fs::remove(log, ignored);
  const auto recovered = RunChild(command, kRecoveryLimits);
  if (!recovered)
    return Fail(Code::kInternal, "the recovery has failed; see {}: {}", log.string(),
                recovered.error().message);
  const std::string said = TRY(ReadWhole(log));
  fs::remove(log, ignored);
  constexpr std::string_view kFound = "WSREP: Recovered position:";
  const std::size_t at = said.rfind(kFound);
  if (at == std::string::npos) {
    return Fail(Code::kInternal, "MariaDB does not know the last change: {}", said);
  }
  const std::string_view rest = std::string_view(said).substr(at + kFound.size());
  return ParseDatabasePosition(rest.substr(0, rest.find('\n')));
}

/// Galera erases the history in its state while it changes a table or catches up. The file may also
/// be empty or unreadable.
bool HasHistory(const std::string& state) {
  const std::string history = ValueOf(state, "uuid", ':');
  return IsUuid(history) && history != kNoHistory;
}

/// A replica records the position of a change that it has failed to store before the others vote on
/// it, and Galera erases its history only after the vote. So one that has crashed among others on a
/// full disk loses its history here, and will take a full transfer unless it starts the database.
std::string ReadState(const LocalCopy& copy) {
  std::string state = ReadWhole(copy.StatePath()).value_or("");
  const bool crashed_among_others = ValueOf(state, "seqno", ':') == "-1" &&
                                    ValueOf(state, "safe_to_bootstrap", ':') != "1" &&
                                    !copy.Others().empty();
  if (!crashed_among_others || copy.CheckSpace()) return state;
  const auto erase = [&]() -> Result<void> {
    File file = TRY(File::OpenForWriting(copy.StatePath()));  // A new file would need space.
    TRY(file.Resize(0));
    return file.Sync();
  };
  log::IfFailed("erasing the replica's history", erase());
  return {};
}

/// An operator deletes the state file to have the copy made again.
Result<DatabasePosition> FindPosition(const LocalCopy& copy, const std::string& state) {
  DatabasePosition position{ValueOf(state, "uuid", ':'),
                            ToNumber<std::int64_t>(ValueOf(state, "seqno", ':')).value_or(-1)};
  if (!Exists(copy.StatePath()) || !Exists(copy.folder / "ibdata1"))
    return DatabasePosition{kNoHistory, -1};
  if (!HasHistory(state) || position.change < 0) position = TRY(RecoverPosition());
  position.ended = Trimmed(ReadWhole(copy.EndedPath()).value_or(""));
  position.precedence = PrecedenceOf(!HasHistory(state), copy.Hosts().front() == copy.ip);
  return position;
}

/// Returns the position, or fails after a wait, so that the service tries again. Meanwhile, the
/// others learn that it is unknown: with a guess, they could begin without the last changes.
Result<DatabasePosition> AwaitPosition(const LocalCopy& copy, const std::string& state) {
  auto found = FindPosition(copy, state);
  if (found) return found;
  // Without a history it gets a full transfer in any case, so its files may be damaged.
  if (!HasHistory(state) && copy.CheckDisk() && std::ranges::any_of(copy.Others(), DatabaseRuns)) {
    return DatabasePosition{kNoHistory, -1};
  }
  PositionServer server;
  server.Report(ReplicaState::kNoPosition);
  TRY(server.Start(copy.ip));
  do {
    const auto disk = copy.CheckDisk();
    ReportProblem("the database waits: " + (disk ? found.error() : disk.error()).message);
    std::this_thread::sleep_for(5s);
  } while (!copy.CheckDisk());
  return found;
}

/// A start on a full disk would fail, and erase the position that the others need. Returns an empty
/// text if the replica need not wait.
std::string WhyNotStart(const LocalCopy& copy, bool needs_transfer_space = false) {
  const auto disk =
      needs_transfer_space ? CheckReplicaDisk(copy.folder, copy.SpaceToRejoin()) : copy.CheckDisk();
  if (disk) return {};
  copy.reserve().Release();
  return disk.error().message;
}

/// Each attempt to join costs the others a pause of their writes. So a copy that has failed waits
/// longer each time, and until it has room for a whole copy. Returns an empty text if the copy need
/// not wait.
std::string WhyNotJoin(const LocalCopy& copy, const std::vector<DatabasePeer>& peers,
                       bool needs_all, Clock::duration waited) {
  const std::size_t failures = ReadWhole(kJoinAttempts).value_or("").size();
  if (auto why = WhyNotStart(copy, needs_all || failures > 0); !why.empty()) return why;
  const auto pause = std::min<std::chrono::seconds>(5s * failures * failures, 3min);
  if (waited < pause)
    return fmt::format("it could not join the others, and tries again in {} s", pause.count());
  if (std::ranges::count(peers, ReplicaState::kSynced, &DatabasePeer::state) < 2) return {};
  DiskProbe probe = copy.NewProbe();
  const bool is_slow = probe.Write() && HoldsUpOthers(probe.latency(), HighestWriteLatency(peers));
  return is_slow ? "its disk is slow, and would hold up the others" : "";
}

/// Returns when this copy may begin, or may join the others. Returns kWait if the copy was
/// replaced.
Result<DatabaseStart> AwaitOthers(const LocalCopy& copy, const DatabasePosition& position,
                                  const std::string& state) {
  PositionServer server;
  server.Report(position);
  TRY(server.Start(copy.ip));
  // The others had stopped before this one, so it need not wait for them.
  const bool was_last = ValueOf(state, "safe_to_bootstrap", ':') == "1" && position.change >= 0;
  const bool needs_all = position.change < 0 || !HasHistory(state);
  const auto is_silent_or_behind = [&](const DatabasePeer& peer) {
    return !peer.stopped_at || IsBehind(*peer.stopped_at, position);
  };
  for (const auto begun = Clock::now(); !copy.IsReplaced(); std::this_thread::sleep_for(1s)) {
    const auto peers = TRY(AskDatabasePeers(copy.Others()));
    const DatabaseStart how = HowToStart(copy.ip, position, peers);
    std::string why;
    if (!copy.IsListed()) {
      why = "another host has taken the place of this one";
    } else if (how == DatabaseStart::kJoin) {
      why = WhyNotJoin(copy, peers, needs_all, Clock::now() - begun);
      if (why.empty()) return how;
    } else if (how == DatabaseStart::kBegin ||
               (was_last && std::ranges::all_of(peers, is_silent_or_behind))) {
      // The only replica starts if it can at all, so that the operator can delete something.
      if (!peers.empty() || !CheckReplicaDisk(copy.folder, kStartBytes)) why = WhyNotStart(copy);
      if (why.empty()) return DatabaseStart::kBegin;
    } else {
      ReportProblem(fmt::format("{}{}; {}", kWaitsForOthers, position.change,
                                DescribeWait(copy.ip, position, peers)));
      continue;
    }
    ReportProblem("the database waits: " + why);
  }
  return DatabaseStart::kWait;
}

/// Galera refuses to begin with a copy that was not the last one to stop.
Result<void> MarkAsLast(const LocalCopy& copy, const DatabasePosition& position) {
  TRY(RemoveAll(copy.folder / "gvwstate.dat"));
  return WriteWhole(copy.StatePath(),
                    fmt::format("# GALERA saved state\nversion: 2.1\nuuid:    {}\nseqno:   {}\n"
                                "safe_to_bootstrap: 1\n",
                                position.history, position.change),
                    Readable::kByOwner, Durability::kLasting);
}

/// The members of Galera's last majority form it again when they meet. That is only safe if no copy
/// was outside of it, because that one may have been recovered since.
Result<void> ForgetPartialMajority(const LocalCopy& copy) {
  const fs::path path = copy.folder / "gvwstate.dat";
  const std::string view = ReadWhole(path).value_or("");
  std::size_t members = 0;
  for (std::size_t at = 0; (at = view.find("member:", at)) != std::string::npos; ++at) ++members;
  return members < copy.Hosts().size() ? RemoveAll(path) : Result<void>();
}

/// All nodes write to the first host, so the last one should give whole copies.
Result<void> AddGaleraOptions(const LocalCopy& copy, std::vector<std::string>& command) {
  const std::string settings = TRY(RunChild(
      {"my_print_defaults", std::string("--defaults-file=") + kDatabaseSettings, "--mysqld"}, {}));
  std::string members = fmt::format("gcomm://{}:{}", copy.ip, kReplicationPort);
  std::string donors;  // A comma at the end allows any other donor.
  for (const std::string& ip : copy.Others()) {
    members += fmt::format(",{}:{}", ip, kReplicationPort);
    donors.insert(0, ip + ",");
  }
  command.insert(command.end(), {"--wsrep-cluster-address=" + members,
                                 "--wsrep-node-name=" + copy.ip, "--wsrep-sst-donor=" + donors,
                                 "--wsrep-provider-options=" + MergeProviderOptions(settings),
                                 kRequiredFlushOption,
                                 // MariaDB 11 would refuse changes of wsrep_provider_options.
                                 "--loose-plugin-wsrep-provider=OFF"});
  return {};
}

/// Makes a certificate for the address of this copy, at each start. It lasts as long as the key
/// that signs it, which is on this host as well. So it never ends while the copy runs, or is off.
Result<void> OfferTls(const LocalCopy& copy, std::vector<std::string>& command) {
  const auto identity = ReadWhole(kDatabaseIdentity);
  if (!identity) return {};
  const std::string path = "/run/sf-database/server.pem";
  const auto own = TRY(http::IssueCertificate({*identity, *identity}, "copy.invalid", copy.ip, {},
                                              http::Lifetime::kOfAuthority));
  TRY(WriteWhole(path, own.key + own.certificate, Readable::kByOwner, Durability::kOrdinary));
  command.insert(command.end(), {"--ssl-cert=" + path, "--ssl-key=" + path});
  return {};
}

/// Returns only if it fails.
Result<void> BecomeServer(const LocalCopy& copy, const std::vector<std::string>& options,
                          const std::string& ended = {}) {
  std::vector<std::string> command = ServerCommand();
  TRY(OfferTls(copy, command));
  if (copy.has_galera) TRY(AddGaleraOptions(copy, command));
  std::ranges::copy(options, std::back_inserter(command));
  ReportProblem("");
  WatchServer(copy, copy.has_galera && !std::ranges::contains(options, kBegin), ended);
  std::vector<char*> arguments(command.size() + 1);
  std::ranges::transform(command, arguments.begin(), [](std::string& word) { return word.data(); });
  ::execv(kServer, arguments.data());
  return FailErrno("run", kServer);
}

/// Galera compares copies only by their history and the number of their last change. So a copy
/// that goes on without the last changes needs a new history: the others then take a whole copy.
Result<void> BeginNewHistory(const LocalCopy& copy, const DatabasePosition& position) {
  TRY(RemoveAll(kBeginAnyway));
  for (const char* name : {"gvwstate.dat", "galera.cache", "grastate.dat"})
    TRY(RemoveAll(copy.folder / name));
  return BecomeServer(copy, {kBegin}, position.history == kNoHistory ? "" : position.history);
}

Result<void> PrepareDatabaseStart() {
  TRY(InstallNextIdentity());
  log::IfFailed("creating the reserve", TRY(LocalCopy::Read()).reserve().Prepare());
  return GuardLocalCopy();
}

/// Returns without an error if this host no longer has a copy.
Result<void> RunDatabase() {
  const LocalCopy copy = TRY(LocalCopy::Read());
  const bool was_mounted = Exists(copy.folder);
  AwaitMount(copy.folder);
  if (!Exists(copy.folder))
    return Fail(Code::kNotFound, "{} is missing: mount its disk", copy.folder.string());
  // The list of its clients is on that disk, and the service loads it before each start.
  if (!was_mounted)
    return Fail(Code::kNotReady, "its disk is there now, so the database starts again");
  TRY(CheckReplicaAddress());
  if (!copy.CheckDisk()) copy.reserve().Release();
  if (!copy.has_galera) return BecomeServer(copy, {});
  // An unfinished transfer of a whole copy leaves this folder.
  TRY(RemoveAll(copy.folder / ".new"));
  const std::string state = ReadState(copy);
  const DatabasePosition position = TRY(AwaitPosition(copy, state));
  const bool is_first = position.change < 0 && copy.Others().empty();
  if ((is_first || Exists(kBeginAnyway)) && Exists(copy.folder / "ibdata1"))
    return BeginNewHistory(copy, position);

  const std::string from = "--wsrep-start-position=" + ToText(position);
  const DatabaseStart how = TRY(AwaitOthers(copy, position, state));
  if (how == DatabaseStart::kBegin) {
    TRY(MarkAsLast(copy, position));
    return BecomeServer(copy, {from, kBegin});
  }
  if (how == DatabaseStart::kJoin) {
    TRY(ForgetPartialMajority(copy));
    TRY(NoteJoinAttempt());
    const bool trusted = ValueOf(state, "uuid", ':') == position.history;
    return BecomeServer(copy, trusted ? std::vector{from} : std::vector<std::string>());
  }
  log::Warn("another host has taken the place of this copy of the database, which is removed");
  copy.reserve().Release();
  TRY(RemoveAll(copy.StatePath()));
  for (const fs::path& file : ListFolder(copy.folder)) TRY(RemoveAll(file));
  return {};
}

}  // namespace

Command GuardDatabaseCommand() {
  return {.name = "guard-database",
          .description = "Load the packet filter of the replica; for the service sf-database.",
          .listing = Command::Listing::kInternal,
          .needs = Needs::kNothing,
          .run = [](const Invocation&) { return PrepareDatabaseStart(); }};
}

Command RunDatabaseCommand() {
  constexpr int kReplaced = 3;  // see sf-database.service
  return {.name = "run-database",
          .description = "Run this host's replica; for the service sf-database.",
          .listing = Command::Listing::kInternal,
          .needs = Needs::kNothing,
          .run = [](const Invocation&) { return RunDatabase(); },
          .exit_status = [](const Result<void>& done) { return done ? kReplaced : 1; }};
}

}  // namespace sf
