// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/job.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <iterator>
#include <optional>
#include <system_error>
#include <utility>

#include "node/base/uuid.h"
#include "node/cli/files/transfer.h"
#include "node/cli/run/outage.h"
#include "node/cli/run/spooled_run.h"
#include "node/cli/scripts/scripts.h"
#include "node/cli/verbs/instance_request.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;
using namespace std::chrono_literals;

/// After a failure or a signal, sf waits only until another node can have taken over the networks.
constexpr auto kCopyOutPatience = 20s;

Result<void> CheckInPath(const std::string& typed) {
  std::error_code ignored;
  if (fs::is_directory(typed, ignored) || fs::is_regular_file(typed, ignored)) return {};
  return Fail(Code::kInvalid, "--in {} is not a directory or a regular file", typed);
}

Result<fs::path> ReadOutPath(const std::string& typed) {
  fs::path path = fs::path(typed).lexically_normal();
  if (!path.has_filename()) path = path.parent_path();
  if (path.empty() || path.is_absolute() || *path.begin() == "..")
    return Fail(Code::kInvalid, "--out {} is not a relative path inside the working directory",
                typed);
  const auto writable = CheckDestination(path);
  if (!writable) return Fail(Code::kInvalid, "--out {}: {}", typed, writable.error().message);
  return path;
}

/// Returns whether the results come back into the folder that was sent.
bool IsRoundTrip(const Job& job) {
  std::error_code ignored;
  if (!Has(job.given, "in")) return false;
  const fs::path sent = fs::absolute(Text(job.given, "in"), ignored);
  return fs::equivalent(fs::is_directory(sent, ignored) ? sent : sent.parent_path(), ".", ignored);
}

/// `variables` is the script that exports them, or the FIFO that brings it.
std::vector<std::string> JobArguments(const Job& job, const std::string& variables) {
  std::vector<std::string> arguments = {std::to_string(kJobFailed), variables};
  std::ranges::copy(All(job.given, "command"), std::back_inserter(arguments));
  return arguments;
}

std::string CommandScript(const Job& job, const std::string& fifo = "") {
  return ScriptAsGroupLeader("job_without_spool.sh", JobArguments(job, fifo));
}

/// Offers a text of any size as the input of a program, without a file.
class PipedText {
 public:
  static Result<std::unique_ptr<PipedText>> Start(std::string text) {
    auto piped = std::make_unique<PipedText>();
    Pipe pipe = TRY(MakePipe());
    piped->from_ = std::move(pipe.from);
    piped->written_ =
        std::async(std::launch::async, [all = std::move(text), to = std::move(pipe.to)]() mutable {
          const FileDescriptor closed_afterwards = std::move(to);
          WriteAll(closed_afterwards.get(), all);
        });
    return piped;
  }

  int descriptor() const { return from_.get(); }

 private:
  std::future<void> written_;
  FileDescriptor from_;  // It is closed first, which ends a writer that still waits.
};

/// The values pass from a second session through a FIFO, so no command line and no disk has them.
Result<int> RunWithVariables(SshSession& ssh, const Job& job, SshSession::Streams streams) {
  const std::string fifo = ".sf-variables-" + RandomHex(8);
  std::atomic<bool> has_ended = false;
  const auto check_runs = [&has_ended]() -> Result<void> {
    return has_ended ? Fail(Code::kConflict, "the command has exited") : Result<void>();
  };
  const auto send = [&]() -> Result<void> {
    const auto values = TRY(PipedText::Start(ExportScript(job.variables) + "true\n"));
    const SshSession::Streams own{
        .input = values->descriptor(), .output = STDERR_FILENO, .check = check_runs};
    if (TRY(ssh.Run(Script("job_variables.sh", {fifo}), own)) == 0) return {};
    return Fail(Code::kConflict, "cannot pass the environment variables to the guest");
  };  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks): it misses destructors after TRY.
  const std::shared_future<Result<void>> sent = std::async(std::launch::async, send).share();
  streams.check = [&sent] {
    return sent.wait_for(0s) == std::future_status::ready ? sent.get() : Result<void>();
  };
  auto status = ssh.Run(CommandScript(job, fifo), streams);
  has_ended = true;
  sent.wait();
  return status;
}

/// In the background, ssh would stop sf when it sets the terminal's modes.
bool UsesTerminal(int input) {
  return ::isatty(input) == 1 && ::isatty(STDOUT_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1 &&
         !IsInBackgroundOf(input);
}

Result<int> RunCommandOf(SshSession& ssh, const Job& job, int input, SpareSession& spare) {
  const SshSession::Streams streams{
      .input = input, .terminal = UsesTerminal(input), .gets_signals = Has(job.given, "command")};
  if (!streams.terminal) {
    const std::string script = Script("job.sh", JobArguments(job, ExportScript(job.variables)));
    const std::optional<int> status = TRY(RunSpooled(ssh, script, streams, &spare));
    if (status) return *status;
    ssh.ShareConnection(/*is_resumable=*/false);
  }
  return job.variables.empty() ? ssh.Run(CommandScript(job), streams)
                               : RunWithVariables(ssh, job, streams);
}

/// Begins a copy again if its connection breaks.
template <class Copy>
auto RepeatBrokenCopy(const Copy& copy) {
  constexpr int kAttempts = 10;
  for (int attempt = 1;; ++attempt) {
    auto done = copy();
    if (done || done.error().code != Code::kUnavailable || attempt == kAttempts) return done;
  }
}

Result<FileTree> CopyIn(SshSession& ssh, const Job& job) {
  if (!Has(job.given, "in")) return FileTree();
  std::vector<fs::path> digested;
  if (IsRoundTrip(job)) digested = job.out;
  if (job.digests_all) digested.emplace_back(".");
  int attempt = 0;
  auto sent = RepeatBrokenCopy([&] {
    const std::string script = Script("job_copy_in.sh", {std::to_string(++attempt)});
    return SendFiles(ssh, Text(job.given, "in"), script, digested);
  });
  if (sent || sent.error().code != Code::kConflict) return sent;
  return Fail(Code::kConflict, "--in {}: {}", Text(job.given, "in"), sent.error().message);
}

Result<void> CopyOut(SshSession& ssh, SpareSession& spare, const fs::path& path,
                     const FileTree* sent) {
  return Receive(ssh, Script("job_copy_out.sh", {"./" + path.string()}),
                 {path, path, {.sent = sent}}, &spare);
}

}  // namespace

std::vector<Parameter> JobParameters() {
  std::vector<Parameter> parameters = {
      {"[image]", "a name from sf image list, a URL, or a file such as ./disk.qcow2"},
      {"[command]", "command to run instead of a shell", {}, Type::kCommand},
      {"--in PATH", "copy this file, or the contents of this directory, to the working directory"},
      {"--out PATH", "relative path to copy back, also after a failure", {}, Type::kMany},
      {"-e,--env",
       "set a variable: NAME=VALUE, or NAME to pass its local value",
       {},
       Type::kVariable},
      {"--env-file", "file with one NAME=VALUE per line", {}, Type::kMany},
      {"--from GROUP", "take a member of this group instead of creating a machine"},
      {"--wait DURATION",
       "wait this long for quota, capacity, an address, a device or a member, as in 2h"},
      {"--keep", "keep the machine afterwards, and add your SSH key to it", {}, Type::kSwitch},
      {"--reach LIST", kReachHelp},
      {"--name", "name of the machine (default: a word and some digits)"},
      {"-l,--login USER", "user to log in as (default: the guest's login user, or root)"},
      {"--trust-first-key", "do not wait for the guest to report host keys", {}, Type::kSwitch},
      {"--boot-timeout DURATION", "give up after this long without console output (default: 10m)"},
      {"--rm", "delete the machine afterwards (the default)", {}, Type::kSwitch},
      {"-t,--tty",
       "ignored, as is -it: the command gets a terminal if sf has one",
       {},
       Type::kSwitch}};
  std::ranges::copy_if(InstanceParameters(), std::back_inserter(parameters), &Parameter::IsFlag);
  for (Parameter& parameter : parameters) {
    parameter.field = {};
    if (parameter.Key() == "network")
      parameter.help =
          "NETWORK or NETWORK@ADDRESS (default: sf-jobs, where it reaches no other guest)";
  }
  return parameters;
}

Result<Job> ReadJob(const Arguments& given, const std::string& prefix) {
  const auto has = std::bind_front(Has, std::cref(given));
  Job job{.given = given,
          .name = has("name") ? Text(given, "name") : prefix + "-" + RandomHex(4),
          .keep = has("keep")};
  if (has("from") == (has("image") || has("disk") || has("diskspec")))
    return Fail(Code::kInvalid,
                "specify either an image, as in sf run debian:13, or a group with --from");
  if (has("reach") && (has("from") || has("network") || has("floated") || has("networkspec")))
    return Fail(Code::kInvalid,
                "--reach creates a new network for the machine; for an existing network, use sf "
                "network reach");
  if (has("rm") && job.keep) return Fail(Code::kInvalid, "--rm cannot be combined with --keep");
  if (has("in")) TRY(CheckInPath(Text(given, "in")));
  for (const std::string& typed : All(given, "out")) job.out.push_back(TRY(ReadOutPath(typed)));
  if (has("boot-timeout"))
    job.silence = std::chrono::seconds(TRY(Seconds("--boot-timeout", Text(given, "boot-timeout"))));
  if (has("wait")) job.wait = std::chrono::seconds(TRY(Seconds("--wait", Text(given, "wait"))));
  job.variables = TRY(ReadVariables(given));
  return job;
}

Result<JobEnd> RunJob(SshSession& ssh, const Job& job, int input, const PrepareJob& prepare) {
  ssh.ShareConnection(/*is_resumable=*/!UsesTerminal(input));
  if (prepare) TRY(prepare(ssh));
  FileTree sent = TRY(CopyIn(ssh, job));
  SpareSession spare;
  Result<int> status = RunCommandOf(ssh, job, input, spare);
  const int signal = HeldInterruption::Signal();
  const Code failure = status ? Code::kUnavailable : status.error().code;
  const bool has_begun =
      failure == Code::kUnavailable || failure == Code::kInternal || !HeldInterruption::Check();
  if (!has_begun) return std::unexpected(status.error());

  const HeldInterruption::Grace grace;
  ssh.SetPatience(status && signal == 0 ? kLongestOutage : kCopyOutPatience);
  for (const fs::path& path : job.out) {
    const auto copied = RepeatBrokenCopy(
        [&] { return CopyOut(ssh, spare, path, IsRoundTrip(job) ? &sent : nullptr); });
    if (copied) continue;
    const std::string why = fmt::format("--out {}: {}", path.string(), copied.error().message);
    if (status == 0 && signal == 0) {
      status = Fail(Code::kConflict, "{}", why);
    } else {
      Warn(why);
      if (status == 0) status = kJobFailed;
    }
  }
  if (!status) return std::unexpected(status.error());
  return JobEnd{*status, signal != 0 && *status != 128 + signal, std::move(sent)};
}

}  // namespace sf::cli
