// SPDX-License-Identifier: Apache-2.0
// sf-node: reads the options and runs the subcommand.
#include <malloc.h>

#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "node/cluster/database_hosts.h"
#include "node/commands/commands.h"
#include "node/daemon/certificates.h"
#include "node/daemon/storage_checks.h"
#include "node/options/command_line.h"
#include "node/options/late_network.h"

namespace sf {
namespace {

constexpr int kUsageError = 2;

/// By default, glibc keeps a heap for each of our about forty threads, as large as its largest job
/// needed, and after a few large blocks keeps those as well: 20 MB of unused memory.
///
/// libnftables allocates and frees several blocks of 128 KiB for each command. The thresholds keep
/// these in the heap, because new pages from the kernel would double the cost of a command.
void KeepHeapsSmall() {
  mallopt(M_ARENA_MAX, 2);
  mallopt(M_MMAP_THRESHOLD, 256 << 10);
  mallopt(M_TRIM_THRESHOLD, 2 << 20);
}

Result<Invocation> ReadOptions(const CommandLine& line) {
  const auto read = [&line] {
    return ReadInvocation(line.flags, line.command.needs, ReadEnvironment(), ReadHostFacts());
  };
  Invocation invocation = TRY(read());
  if (line.command.waits_for_host) {
    log::SetUp(invocation.config.log_level, invocation.config.log_format);
    AwaitMount(invocation.config.storage_path);  // It has the node's last address.
    invocation = TRY(AwaitAddress(std::move(invocation), read));
  }
  // A report reads the disk only in its parts, which have time limits.
  if (line.command.needs != Needs::kWhatIsReadable) {
    RecallDatabaseHosts(invocation.config);
    RecallCertificate(invocation.config);
  }
  return invocation;
}

int ReportError(const Error& error, int status) {
  std::fprintf(stderr, "sf-node: %s\n", error.message.c_str());
  return status;
}

int Main(const std::vector<std::string>& arguments) {
  const auto line = ReadCommandLine(NodeCommands(), arguments, ReadEnvironment());
  if (!line) return ReportError(line.error(), kUsageError);
  if (!line->help.empty()) {
    fmt::print("{}", line->help);
    return 0;
  }
  const auto invocation = ReadOptions(*line);
  if (!invocation) return ReportError(invocation.error(), kUsageError);
  log::SetUp(invocation->config.log_level, invocation->config.log_format);
  const auto done = line->command.run(*invocation);
  const int status = line->command.exit_status(done);
  return done ? status : ReportError(done.error(), status);
}

}  // namespace
}  // namespace sf

int main(int argc, char** argv) {
  sf::KeepHeapsSmall();
  return sf::Main({argv + 1, argv + argc});
}
