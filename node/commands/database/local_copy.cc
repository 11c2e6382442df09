// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/local_copy.h"

#include <algorithm>

#include "compute/capacity.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/storage_id.h"
#include "node/commands/database/own_database.h"
#include "node/commands/database/position.h"
#include "node/daemon/replica_service.h"
#include "node/daemon/storage_checks.h"
#include "node/process/child_process.h"

namespace sf {

void ReportProblem(const std::string& problem) {
  if (ReadWhole(kReplicaProblem).value_or("") == problem) return;
  if (problem.empty()) return log::IfFailed("ending the problem", RemoveAll(kReplicaProblem));
  log::Warn("{}", problem);
  (void)WriteWhole(kReplicaProblem, problem, Readable::kByOwner, Durability::kOrdinary);
}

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

bool LocalCopy::IsListed() const { return std::ranges::contains(Hosts(), ip); }

bool LocalCopy::IsReplaced() const {
  // The other replicas close their port to the machine of a deleted node.
  return !IsListed() && (Exists(folder.parent_path() / kRefusalFile) ||
                         std::ranges::all_of(Hosts(), DatabaseRuns));
}

Result<void> LocalCopy::CheckDisk(std::uint64_t extra_bytes) const {
  // InnoDB grows its system tablespace in steps of this size, so a write may fail with less space.
  constexpr std::uint64_t kGrowthStepBytes = 64 << 20;
  return CheckReplicaDisk(folder, kGrowthStepBytes + extra_bytes);
}

Result<void> LocalCopy::CheckSpace() const {
  return CheckDisk(reserve().IsHeld() ? 0 : DiskReserve::kBytes);
}

std::uint64_t LocalCopy::SpaceToRejoin() const {
  return std::max(kSmallestCopyBytes, compute::AllocatedBytes(folder).value_or(0));
}

int LocalCopy::Weight() const { return Hosts().front() == ip ? kWeightOfFirst : kWeightOfOthers; }

Result<std::string> AskLocalCopy(const std::string& statement, std::chrono::seconds deadline) {
  return RunChild({"mariadb", "--no-defaults", std::string("--socket=") + kDatabaseSocket,
                   "--connect-timeout=5", "--skip-ssl", "--skip-column-names", "-e", statement},
                  {.deadline = deadline});
}

}  // namespace sf
