// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/agent_execute.h"

#include <fmt/ranges.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/text.h"
#include "node/cli/files/file_tree.h"
#include "node/cli/output/terminal.h"
#include "node/cli/run/job.h"
#include "node/cli/verbs/agent_wait.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {
namespace {

constexpr int kExitCommandTimedOut = 124;  // as of timeout(1)

/// Joins the words as ssh does.
std::string CommandLineOf(const Arguments& given) {
  return fmt::to_string(fmt::join(All(given, "command"), " "));
}

Result<std::string> ReadCommandInput() {
  std::string input;
  TRY(BytesOf(STDIN_FILENO, "standard input")([&input](std::string_view bytes) -> Result<void> {
    input += bytes;
    if (input.size() <= kMaxInlineBytes) return {};
    return Fail(Code::kInvalid,
                "standard input is larger than {} KiB; upload it as a file, or use sf ssh",
                kMaxInlineBytes >> 10);
  }));
  return input;
}

Result<RunCommandRequest> ToRunRequest(const Arguments& given) {
  RunCommandRequest request{.command_line = CommandLineOf(given)};
  if (Has(given, "timeout")) {
    request.timeout_s = TRY(Seconds("--timeout", Text(given, "timeout")));
    if (request.timeout_s < 1) return Fail(Code::kInvalid, "--timeout must be at least 1s");
  }
  if (Has(given, "stdin")) request.input = EncodeBase64(TRY(ReadCommandInput()));
  return request;
}

bool HasUnreadInput() {
  int waiting = 0;
  return ::isatty(STDIN_FILENO) == 0 && ::ioctl(STDIN_FILENO, FIONREAD, &waiting) == 0 &&
         waiting > 0;
}

/// Long output is in a blob, and not in the result.
Result<std::string> WholeOutput(ApiClient& client, const std::string& text,
                                const std::string& blob) {
  if (blob.empty()) return text;
  return client.Call(endpoints::kDownloadBlob, {blob});
}

/// Returns why the output may not be all that the command wrote, or an empty text.
std::string_view WhyIncomplete(const CommandResult& result) {
  if (result.output_truncated || result.errors_truncated)
    return "its output was truncated; write it to a file, or use sf ssh";
  if (result.output_altered)
    return "the guest's agent passes only text, and has replaced other bytes; use sf ssh";
  if (result.output_open)
    return "a background process still has the output open; redirect it, as with >log 2>&1";
  return "";
}

Outcome LostResult(const std::string& why) {
  fmt::print(stderr, "sf: {}\n", Printable(why));
  return {.text = {}, .status = kJobFailed};
}

/// Returns the exit status of sf, and explains it unless it is that of the command.
int ReportStatus(const CommandResult& result) {
  if (result.timed_out) {
    Warn(result.return_code
             ? "timed out; the command was killed"
             : "timed out, and the agent is not responding; the command may still be running");
    return kExitCommandTimedOut;
  }
  const auto status = static_cast<int>(result.return_code.value_or(0) & 0xff);
  const std::string_view why = WhyIncomplete(result);
  if (why.empty()) return status;
  return LostResult(fmt::format("the command exited with status {}, but {}", status, why)).status;
}

Result<std::string> PrintErrorsAndFetchOutput(ApiClient& client, const CommandResult& result) {
  const std::string errors = TRY(WholeOutput(client, result.errors, result.errors_blob));
  std::fwrite(errors.data(), 1, errors.size(), stderr);
  return WholeOutput(client, result.output, result.output_blob);
}

/// Copies both streams, and returns the exit status of the command.
Result<Outcome> ExecuteCommandLine(ApiClient& client, const Arguments& given, Style style) {
  const RunCommandRequest request = TRY(ToRunRequest(given));
  const bool is_plain = !Has(given, "stdin") && !Has(given, "timeout");
  bool is_accepted = false;
  const auto done = RunOperation(client, [&] {
    const client::Names instance = {Text(given, "instance")};
    auto operation = is_plain
                         ? client.Call(endpoints::kExecuteInGuest, instance, {CommandLineOf(given)})
                         : client.Call(endpoints::kRunInGuest, instance, request);
    is_accepted = operation.has_value();
    return operation;
  });
  // The operation has failed, but the command may have run.
  if (!done && is_accepted && done.error().code == Code::kConflict)
    return LostResult(done.error().message);
  if (!done) return std::unexpected(done.error());
  if (HasUnreadInput())
    Warn("standard input was not passed to the command; put --stdin before the command");
  auto text = style == Style::kJson ? Result<std::string>(Render(Nothing(), style, done->answer))
                                    : PrintErrorsAndFetchOutput(client, done->result);
  if (!text) return LostResult("cannot fetch the command's output: " + text.error().message);
  return Outcome{.text = *std::move(text), .status = ReportStatus(done->result)};
}

}  // namespace

Verb AgentExecuteVerb() {
  Verb verb =
      MakeVerb("execute", endpoints::kExecuteInGuest,
               "Run a command in an instance through its agent. sf exits with the status of the "
               "command, as ssh does. Put --stdin and --timeout before the command; with either, "
               "Ctrl-C kills the command.",
               "execute web1 uname -a", RawText(),
               {{"instance", "its name or UUID"},
                {"command",
                 "all further words, joined into one line for the guest's shell",
                 {},
                 Type::kCommand},
                {"--stdin", "pass standard input to the command, up to 64 KiB", {}, Type::kSwitch},
                {"--timeout",
                 "kill the command after this time, like 30s, and exit with 124",
                 {},
                 Type::kSeconds}});
  verb.calls.push_back(endpoints::kRunInGuest);
  verb.run = &ExecuteCommandLine;
  return verb;
}

}  // namespace sf::cli
