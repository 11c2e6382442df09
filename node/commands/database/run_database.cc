// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/run_database.h"

#include <unistd.h>

#include <algorithm>
#include <thread>

#include "compute/capacity.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/base/periodic_job.h"
#include "node/base/text.h"
#include "node/commands/database/local_copy.h"
#include "node/commands/database/new_address.h"
#include "node/commands/database/own_database.h"
#include "node/commands/database/position.h"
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
constexpr ChildLimits kRecoveryLimits{.deadline = 24h, .address_space = std::uint64_t{64} << 30};

std::vector<std::string> ServerCommand() {
  return {kServer, std::string("--defaults-file=") + kDatabaseSettings,
          std::string("--socket=") + kDatabaseSocket};
}

/// After a crash, only the redo log knows the position.
Result<DatabasePosition> RecoverPosition(const LocalCopy& copy) {
  const fs::path log = copy.folder / "recovery.log";
  std::vector<std::string> command = ServerCommand();
  // With an open port, the other copies would take this one for running, and try to join it.
  command.insert(command.end(),
                 {"--wsrep-recover", "--skip-networking", "--wsrep-cluster-address=gcomm://",
                  "--log-error=" + log.string()});
  std::error_code ignored;
  fs::remove(log, ignored);
  TRY(RunChild(command, kRecoveryLimits));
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

/// Galera erases the history in its state while it changes a table or catches up. An operator
/// deletes the whole state to have the copy made again.
Result<DatabasePosition> FindPosition(const LocalCopy& copy, const std::string& state) {
  const DatabasePosition none{kNoHistory, -1};
  DatabasePosition position{ValueOf(state, "uuid", ':'),
                            ToNumber<std::int64_t>(ValueOf(state, "seqno", ':')).value_or(-1)};
  if (position.history.empty() || !Exists(copy.folder / "ibdata1")) return none;
  if (position.history == kNoHistory) {
    position = RecoverPosition(copy).value_or(none);
  } else if (position.change < 0) {
    position = TRY(RecoverPosition(copy));
  }
  position.ended = Trimmed(ReadWhole(copy.EndedPath()).value_or(""));
  return position;
}

void AwaitDisk(const LocalCopy& copy) {
  LastError last;
  for (auto disk = copy.CheckDisk(); !disk; disk = copy.CheckDisk()) {
    if (last.Changes(disk.error().message))
      log::Warn("the database waits: {}", disk.error().message);
    std::this_thread::sleep_for(1s);
  }
}

std::string Describe(const std::vector<DatabasePeer>& peers) {
  std::string text;
  for (const DatabasePeer& peer : peers) {
    text += fmt::format("{}{} {}", text.empty() ? "" : ", ", peer.ip,
                        peer.runs         ? "runs"
                        : peer.stopped_at ? fmt::format("has change {}", peer.stopped_at->change)
                                          : "does not answer");
  }
  return text;
}

/// Each attempt to join costs the others a pause of their writes. So a copy that has failed waits
/// longer each time, and until it has room for a whole copy. Returns an empty text if the copy need
/// not wait.
std::string WhyNotJoin(const LocalCopy& copy, bool needs_all, Clock::duration waited) {
  const std::size_t failures = ReadWhole(kJoinAttempts).value_or("").size();
  if (failures == 0 && !needs_all) return {};
  const std::uint64_t needed =
      std::max(kSmallestCopyBytes, compute::AllocatedBytes(copy.folder).value_or(0));
  if (const auto disk = CheckReplicaDisk(copy.folder, needed); !disk) return disk.error().message;
  const auto pause = std::min<std::chrono::seconds>(5s * failures * failures, 10min);
  if (waited >= pause) return {};
  return fmt::format("it could not join the others, and tries again in {} s", pause.count());
}

/// Returns when this copy may begin, or may join the others. Returns kWait if the copy was
/// replaced.
Result<DatabaseStart> AwaitOthers(const LocalCopy& copy, const DatabasePosition& position,
                                  const std::string& state) {
  PositionServer server;
  TRY(server.Start(copy.ip, position));
  // The others had stopped before this one, so it need not wait for them.
  const bool was_last = ValueOf(state, "safe_to_bootstrap", ':') == "1" && position.change >= 0;
  const auto is_silent_or_behind = [&](const DatabasePeer& peer) {
    return !peer.stopped_at || IsBehind(*peer.stopped_at, position);
  };
  LastError last;
  for (const auto begun = Clock::now(); !copy.IsReplaced(); std::this_thread::sleep_for(1s)) {
    const auto peers = TRY(AskDatabasePeers(copy.Others()));
    const DatabaseStart how = HowToStart(copy.ip, position, peers);
    std::string why;
    if (!copy.IsListed()) {
      why = "another host has taken the place of this one";
    } else if (how == DatabaseStart::kJoin) {
      why = WhyNotJoin(copy, position.change < 0, Clock::now() - begun);
      if (why.empty()) return how;
    } else if (how == DatabaseStart::kBegin ||
               (was_last && std::ranges::all_of(peers, is_silent_or_behind))) {
      return DatabaseStart::kBegin;
    } else {
      why = Describe(peers) + "; if one will not return: sudo sf-node database recover";
    }
    if (last.Changes(why)) log::Warn("the database waits: {} change={}", why, position.change);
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
std::vector<std::string> GaleraOptions(const LocalCopy& copy) {
  std::string members = fmt::format("gcomm://{}:{}", copy.ip, kReplicationPort);
  std::string donors;  // A comma at the end allows any other donor.
  for (const std::string& ip : copy.Others()) {
    members += fmt::format(",{}:{}", ip, kReplicationPort);
    donors.insert(0, ip + ",");
  }
  return {"--wsrep-cluster-address=" + members, "--wsrep-node-name=" + copy.ip,
          "--wsrep-sst-donor=" + donors,
          // MariaDB 11 would refuse changes of wsrep_provider_options.
          "--loose-plugin-wsrep-provider=OFF"};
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
  if (copy.has_galera) std::ranges::copy(GaleraOptions(copy), std::back_inserter(command));
  std::ranges::copy(options, std::back_inserter(command));
  WatchServer(copy, copy.has_galera && std::ranges::count(options, kBegin) == 0, ended);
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

}  // namespace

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
  if (!copy.has_galera) return BecomeServer(copy, {});
  // An unfinished transfer of a whole copy leaves this folder.
  TRY(RemoveAll(copy.folder / ".new"));
  const std::string state = ReadWhole(copy.StatePath()).value_or("");
  auto found = FindPosition(copy, state);
  // A recovery writes. On a bad disk, the service would repeat it every second.
  if (!found) AwaitDisk(copy);
  const DatabasePosition position = TRY(std::move(found));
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
  TRY(RemoveAll(copy.StatePath()));
  for (const fs::path& file : ListFolder(copy.folder)) TRY(RemoveAll(file));
  return {};
}

}  // namespace sf
