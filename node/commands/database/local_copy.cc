// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/local_copy.h"

#include <sys/prctl.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <thread>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/cluster/database_hosts.h"
#include "node/commands/database/own_database.h"
#include "node/commands/database/position.h"
#include "node/daemon/storage_checks.h"
#include "node/process/child_process.h"

namespace sf {
namespace {

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr auto kWatchPeriod = 4s;
/// A server may be without the other copies for this long.
constexpr auto kAloneFor = 15s;
constexpr auto kEndsWithin = 30s;
/// InnoDB grows its system tablespace in steps of this size, so a write may fail with less space.
constexpr std::uint64_t kGrowthStepBytes = 64 << 20;
/// A server that is not ready refuses most other statements.
constexpr const char* kStatus = "SHOW GLOBAL STATUS LIKE 'wsrep_cluster_status'";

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
  if (others.size() < 2 || !std::ranges::all_of(others, DatabaseRuns)) return false;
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

/// Returns why the server has to end. After an error of its own, such as a full disk, Galera leaves
/// the others for good. And copies that were restarted cannot join a minority.
std::string FollowServer(const LocalCopy& copy) {
  int weight = 0;
  bool was_ready = false;
  for (auto well = Clock::now(); !copy.IsReplaced(); std::this_thread::sleep_for(kWatchPeriod)) {
    const auto status = AskLocalCopy(kStatus);
    if (status && ValueOf(*status, "wsrep_cluster_status", '\t') != "Primary") {
      if (Clock::now() - well > kAloneFor) return "it is cut off from the majority";
      continue;
    }
    well = Clock::now();
    if (!was_ready && AskLocalCopy("DO 1")) {
      was_ready = true;
      (void)RemoveAll(kJoinAttempts);
      UpgradeTables(copy);
    }
    if (const auto disk = copy.CheckDisk(); !disk && CanOthersGoOn(copy)) {
      // The next start then waits for much more space, so that the replica does not come and go.
      log::IfFailed("noting the failure", NoteJoinAttempt());
      return "two others can go on, and its disk takes no writes: " + disk.error().message;
    }
    const int wanted = copy.Weight();
    if (wanted == weight) continue;
    const auto options = AskLocalCopy("SELECT @@wsrep_provider_options").value_or("");
    if (options.find(fmt::format("pc.weight = {};", wanted)) != std::string::npos ||
        AskLocalCopy(fmt::format("SET GLOBAL wsrep_provider_options = 'pc.weight={}'", wanted))) {
      weight = wanted;
    }
  }
  return "another host has taken its place";
}

}  // namespace

Result<void> NoteJoinAttempt() {
  return WriteWhole(kJoinAttempts, ReadWhole(kJoinAttempts).value_or("") + ".", Readable::kByAll,
                    Durability::kOrdinary);
}

std::string ValueOf(const std::string& text, const std::string& name, char separator) {
  const std::string key = "\n" + name + separator;
  const std::size_t at = ("\n" + text).find(key);
  if (at == std::string::npos) return {};
  const std::size_t begin = at + key.size() - 1;
  return std::string(Trimmed(std::string_view(text).substr(begin, text.find('\n', begin) - begin)));
}

Result<LocalCopy> LocalCopy::Read() {
  const std::string settings = TRY(ReadWhole(kDatabaseSettings));
  return LocalCopy{ValueOf(settings, "datadir", '='), ValueOf(settings, "bind-address", '='),
                   ValueOf(settings, "wsrep_on", '=') == "ON"};
}

std::vector<std::string> LocalCopy::Hosts() const {
  const auto text = ReadWhole(DatabaseHostsPath(folder.parent_path()));
  const auto hosts = ParseSqlHosts(Trimmed(text.value_or("")));
  if (!hosts) return {ip};  // `setup` starts the database before it writes the list.
  std::vector<std::string> ips;
  for (const SqlUrl::Host& host : *hosts) ips.push_back(host.name);
  return ips;
}

std::vector<std::string> LocalCopy::Others() const {
  auto others = Hosts();
  std::erase(others, ip);
  return others;
}

bool LocalCopy::IsListed() const { return std::ranges::count(Hosts(), ip) > 0; }

bool LocalCopy::IsReplaced() const {
  return !IsListed() && std::ranges::all_of(Hosts(), DatabaseRuns);
}

Result<void> LocalCopy::CheckDisk() const { return CheckReplicaDisk(folder, kGrowthStepBytes); }

int LocalCopy::Weight() const { return Hosts().front() == ip ? kWeightOfFirst : kWeightOfOthers; }

Result<std::string> AskLocalCopy(const std::string& statement) {
  return RunChild({"mariadb", "--no-defaults", std::string("--socket=") + kDatabaseSocket,
                   "--connect-timeout=5", "--skip-ssl", "--skip-column-names", "-e", statement},
                  {.deadline = 30s});
}

void WatchServer(const LocalCopy& copy, bool joins, const std::string& ended) {
  const pid_t server = ::getpid();
  if (::fork() != 0) return;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (AwaitServer(copy, joins)) {
    if (!ended.empty()) {
      log::IfFailed(
          "noting the ended history",
          WriteWhole(copy.EndedPath(), ReadWhole(copy.EndedPath()).value_or("") + ended + " ",
                     Readable::kByOwner, Durability::kLasting));
    }
    if (!copy.has_galera) {
      UpgradeTables(copy);
      ::_exit(0);
    }
    log::Warn("this copy of the database stops, because {}", FollowServer(copy));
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
