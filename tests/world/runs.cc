// SPDX-License-Identifier: Apache-2.0
#include "tests/world/runs.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <ranges>

#include "node/base/check.h"
#include "node/base/file.h"
#include "node/base/text.h"
#include "node/process/child_process.h"
#include "templates/render.h"
#include "tests/host/private_mariadb.h"
#include "tests/world/chooser.h"

namespace sf::world {
namespace {

constexpr int kStepsOfSeed = 40;
constexpr unsigned kMaxSecondsOfRun = 300;

/// Returns the next step, or an empty text after the last one.
using NextStep = std::function<std::string(World&)>;

/// Gives this process a network with the addresses of the nodes, and starts the database in it.
int DatabasePort() {
  static const int port = [] {
    SF_CHECK(::unshare(CLONE_NEWNET | CLONE_NEWNS) == 0);
    SF_CHECK(::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0);
    SF_CHECK(RunChild(
        {"sh", "-ec",
         "ip link set lo up; for n in 1 2 3; do ip address add 192.0.2.$n/24 dev lo; done"},
        {}));
    SF_CHECK(Templates::Load({}));
    return test::SharedMariaDb().port();
  }();
  return port;
}

std::string MakeEmptyDatabase(int port) {
  store::Database server(
      {.hosts = {{"127.0.0.1", port}}, .user = "sf", .password = "sfpass", .database = "mysql"});
  SF_CHECK(server.OnOneConnection<void>([](store::Session& session) -> Result<void> {
    // Making the tables takes a good part of a run.
    TRY(session.ExecuteScript("SET GLOBAL innodb_file_per_table = 0, innodb_stats_persistent = 0"));
    TRY(session.ExecuteScript("DROP DATABASE IF EXISTS world"));
    return session.ExecuteScript("CREATE DATABASE world");
  }));
  return fmt::format("mysql://sf:sfpass@127.0.0.1:{}/world", port);
}

/// Writes a line for each step before it takes that, because the product may abort in it.
[[noreturn]] void Live(int port, const NextStep& next, std::FILE* report) noexcept {
  for (const int signal : {SIGABRT, SIGSEGV, SIGTERM, SIGINT}) std::signal(signal, SIG_DFL);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  ::alarm(kMaxSecondsOfRun);
  SF_CHECK(std::freopen("/dev/null", "r", stdin) &&
           std::freopen(LogOfLastRun().c_str(), "w", stderr));
  std::setvbuf(stderr, nullptr, _IONBF, 0);
  ::dup2(STDERR_FILENO, STDOUT_FILENO);
  std::setvbuf(report, nullptr, _IOLBF, 0);
  World world(MakeEmptyDatabase(port));
  const Promises& promises = world.promises();
  for (std::string step; !promises.breach() && !(step = next(world)).empty();) {
    fmt::print(report, "step {}\n", step);
    const bool has_succeeded = world.Take(step);
    fmt::print(report, "{} {}\n", has_succeeded ? "done" : "fail", promises.Describe());
  }
  if (!promises.breach()) world.Finish();
  fmt::print(report, "last {}\n", promises.Describe());
  if (const auto& breach = promises.breach())
    fmt::print(report, "vow: {}\nhow: {}\n", breach->promise, breach->details);
  std::_Exit(0);
}

Run RunInProcess(const NextStep& next) {
  const int port = DatabasePort();
  int ends[2];
  SF_CHECK(::pipe2(ends, O_CLOEXEC) == 0);
  std::fflush(nullptr);
  const pid_t child = ::fork();
  if (child == 0) Live(port, next, ::fdopen(ends[1], "w"));
  ::close(ends[1]);
  Run run;
  char buffer[4096];
  for (ssize_t count = 0; (count = ::read(ends[0], buffer, sizeof buffer)) > 0;)
    run.trace.append(buffer, static_cast<std::size_t>(count));
  ::close(ends[0]);
  int status = 0;
  ::waitpid(child, &status, 0);
  if (status != 0)
    run.breach = {"the daemon neither aborts nor hangs", fmt::format("wait status {}", status)};
  for (const std::string& line : SplitAt(run.trace, '\n')) {
    constexpr std::size_t kTagLength = 5;
    if (line.starts_with("step ")) run.steps.push_back(line.substr(kTagLength));
    if (line.starts_with("done ") || line.starts_with("fail "))
      run.succeeded.push_back(line.starts_with("done "));
    if (line.starts_with("vow: ")) run.breach = {line.substr(kTagLength), ""};
    if (line.starts_with("how: ") && run.breach) run.breach->details = line.substr(kTagLength);
  }
  return run;
}

}  // namespace

std::filesystem::path LogOfLastRun() {
  const char* const chosen = std::getenv("SF_WORLD_LOG");
  return chosen != nullptr ? chosen : "world.log";
}

Run RunSeed(std::uint64_t seed, bool meets_known_faults) {
  Chooser chooser(seed, meets_known_faults);
  int steps = 0;
  return RunInProcess(
      [&](World& world) { return steps++ < kStepsOfSeed ? chooser.Next(world) : ""; });
}

Run RunSequence(const Sequence& steps) {
  auto next = steps.begin();
  return RunInProcess([&](World&) { return next == steps.end() ? "" : *next++; });
}

Run Shorten(Run failed) {
  const std::string promise = failed.breach.value_or(Breach()).promise;
  const auto try_without = [&](const std::function<bool(std::size_t)>& goes) {
    Sequence fewer;
    for (std::size_t i = 0; i < failed.steps.size(); ++i) {
      if (!goes(i)) fewer.push_back(failed.steps[i]);
    }
    if (fewer.size() == failed.steps.size()) return false;
    Run run = RunSequence(fewer);
    if (!run.breach || run.breach->promise != promise) return false;
    failed = std::move(run);
    return true;
  };
  // These guesses save many runs: the steps without an effect, and all that have a certain word.
  try_without([&](std::size_t i) { return i < failed.succeeded.size() && !failed.succeeded[i]; });
  for (const char* const word : {"bob@", "ann@", " web", " db", " disk", "publish", "sf-node",
                                 " at point", " action", " pass"})
    try_without([&](std::size_t i) { return failed.steps[i].contains(word); });
  for (std::size_t length = 4, was = 0; length > 1 || failed.steps.size() != was;) {
    length = std::max(length / 2, 1UZ);
    was = length == 1 ? failed.steps.size() : 0;
    for (std::size_t end = failed.steps.size(); end >= length;
         end = std::min(end - length, failed.steps.size()))
      try_without([&](std::size_t i) { return i >= end - length && i < end; });
  }
  return failed;
}

Sequence ReadSequence(const std::filesystem::path& file) {
  Sequence steps = SplitAt(ReadWhole(file).value(), '\n');
  std::erase_if(steps,
                [](const std::string& line) { return line.empty() || line.starts_with('#'); });
  return steps;
}

}  // namespace sf::world
