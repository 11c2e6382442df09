// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/agent_execute.h"

#include <fmt/ranges.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cstdio>
#include <string>
#include <utility>

#include "node/base/text.h"
#include "node/cli/files/file_tree.h"
#include "node/cli/output/terminal.h"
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

Result<CompletedOperation> RunKillable(ApiClient& client, const Arguments& given) {
  const RunCommandRequest request = TRY(ToRunRequest(given));
  return RunOperation(client, [&] {
    return client.Call(endpoints::kRunInGuest, {Text(given, "instance")}, request);
  });
}

Result<CompletedOperation> RunPlain(ApiClient& client, const Arguments& given) {
  return ExecuteAndWait(client, Text(given, "instance"), CommandLineOf(given));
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

void WarnOfEarlyEnd(const CommandResult& result) {
  if (result.timed_out && !result.return_code) {
    return Warn("timed out, and the agent is not responding; the command may still be running");
  }
  if (result.output_open)
    Warn("a background process still has the output open; any further output is lost");
  if (result.output_truncated) Warn("the command's standard output was truncated");
  if (result.errors_truncated) Warn("the command's standard error was truncated");
  if (result.timed_out) Warn("timed out; the command was killed");
}

/// Copies both streams, and returns the exit status of the command.
Result<Outcome> ExecuteCommandLine(ApiClient& client, const Arguments& given, Style style) {
  const bool is_plain = !Has(given, "stdin") && !Has(given, "timeout");
  const CompletedOperation done =
      TRY(is_plain ? RunPlain(client, given) : RunKillable(client, given));
  if (HasUnreadInput()) {
    Warn("standard input was not passed to the command; put --stdin before the command");
  }
  const CommandResult& result = done.result;
  Outcome outcome;
  if (style == Style::kJson) {
    outcome.text = Render(Nothing(), style, done.answer);
  } else {
    const std::string errors = TRY(WholeOutput(client, result.errors, result.errors_blob));
    std::fwrite(errors.data(), 1, errors.size(), stderr);
    outcome.text = TRY(WholeOutput(client, result.output, result.output_blob));
    if (is_plain && outcome.text.find("\uFFFD") != std::string::npos)
      Warn("the agent replaced non-text bytes in the output; use sf ssh for binary data");
    outcome.status = static_cast<int>(result.return_code.value_or(0) & 0xff);
  }
  WarnOfEarlyEnd(result);
  if (result.timed_out) outcome.status = kExitCommandTimedOut;
  return outcome;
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
