// SPDX-License-Identifier: Apache-2.0
// sf: runs the command that was typed.
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <span>

#include "node/base/release.h"
#include "node/base/request_scope.h"
#include "node/cli/args/completion.h"
#include "node/cli/args/flag_errors.h"
#include "node/cli/args/global_flags.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/command_line.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/output/terminal.h"
#include "node/cli/runner.h"
#include "node/cli/ssh/program.h"
#include "node/cli/verbs/kept_disks.h"
#include "node/cli/verbs/login.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/cli/verbs/tags.h"
#include "node/client/login_file.h"
#include "node/client/settings.h"

extern char** environ;  // NOLINT(readability-redundant-declaration): POSIX has us declare it.

namespace sf::cli {
namespace {

constexpr auto kCompletionTimeout = std::chrono::seconds(2);

Environment ReadEnvironment() {
  Environment environment;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view pair = *entry;
    const std::size_t equals = pair.find('=');
    if (equals == std::string_view::npos) continue;
    environment.emplace(pair.substr(0, equals), pair.substr(equals + 1));
  }
  return environment;
}

/// ssh runs the saved commands of ssh-config in any shell. Its variables may have the key of
/// another login, which must not go to this cluster.
Result<Settings> ReadSavedSettings(const Flags& flags) {
  Environment environment = ReadEnvironment();
  const auto urls = client::SplitUrls(environment["SHAKENFIST_API_URL"]);
  const std::string& name_space = environment["SHAKENFIST_NAMESPACE"];
  const bool is_same =
      std::ranges::find_first_of(urls, client::SplitUrls(flags.url)) != urls.end() &&
      name_space == flags.name_space;
  if (!is_same) {
    for (const char* const name : {"SHAKENFIST_KEY", "SHAKENFIST_NAMESPACE", "SHAKENFIST_CACERT"})
      environment.erase(name);
  }
  return ReadSettings(flags, environment, client::SettingsFiles(environment));
}

Result<Settings> ReadSettings(const Flags& flags) {
  const Environment environment = ReadEnvironment();
  return ReadSettings(flags, environment, client::SettingsFiles(environment));
}

int Report(const Error& error, const Verb* verb = nullptr) {
  const int status = ReportError(error);
  return verb != nullptr && verb->failure != 0 ? verb->failure : status;
}

int print_error = 0;  // This is errno of the first failure.

void Print(const std::string& text) {
  const bool all = std::fwrite(text.data(), 1, text.size(), stdout) == text.size();
  if (!all && print_error == 0) print_error = errno;
}

client::Listener TerminalListener() {
  client::Listener listener{.warn = &Warn, .check = &HeldInterruption::Check};
  listener.logged_in = [](const Settings& settings, const client::ClusterNews& news) {
    UpdateLogin(settings, news, ReadEnvironment());
  };
  if (::isatty(STDERR_FILENO) != 1) return listener;
  listener.hint = &Hint;
  listener.waits_for = [](const std::string& why) {
    fmt::print(stderr, "sf: waiting: {}\n", Printable(why));
  };
  return listener;
}

Result<int> Run(const CommandLine& line) {
  const Command command = TRY(MakeCommand(*line.verb, line.arguments));
  const bool is_saved = line.verb->is_saved && !line.flags.url.empty();
  ApiClient client(TRY(is_saved ? ReadSavedSettings(line.flags) : ReadSettings(line.flags)),
                   TerminalListener());
  if (Has(line.arguments, "namespace") &&
      std::ranges::contains(command.verb.parameters, "--namespace", &Parameter::name))
    client.ActIn(Text(line.arguments, "namespace"));
  if (!command.verb.calls.front().OnlyLooks()) client.UseOwnNames();
  const ActorScope acting({.name_space = client.settings().name_space});  // for ReferenceTo()
  return Execute(client, command, line.style, &Print);
}

/// The parts of an answer that stay plain JSON can still have an unexpected type. Catching that
/// also lets destructors delete a job's machine.
Result<int> RunGuarded(const CommandLine& line) {
  try {
    return Run(line);
  } catch (const nlohmann::json::exception& error) {
    return Fail(Code::kUnavailable, "unexpected response from the node: {}", error.what());
  }
}

std::vector<std::string> LoginNames() {
  std::vector<std::string> names;
  if (const auto file = client::LoginFile::Open(ReadEnvironment())) {
    for (const auto& login : file->logins().items()) names.push_back(login.key());
  }
  return names;
}

std::vector<std::string> NamesAt(const Flags& flags, std::string_view noun) {
  if (noun == kStoredLogins) return LoginNames();
  auto settings = ReadSettings(flags);
  if (!settings) return {};
  settings->patience = {};
  settings->timeout = kCompletionTimeout;
  ApiClient client(*settings);
  if (noun == kSnapshotNames) return SnapshotNames(client);
  if (noun == kKeptDiskNames) return KeptDiskNames(client);
  if (noun == kTagNames) return TagsInUse(client);
  return FindNoun(noun)->names(client);
}

/// Answers `sf complete -- WORD...`, which the completion scripts call. CLI11 would refuse
/// an incomplete command line.
int PrintCandidates(const std::vector<std::string>& words) {
  const Flags flags = LoginFlagsIn(GlobalFlagsAmong(words));
  for (const std::string& candidate :
       Complete(words, [&](std::string_view noun) { return NamesAt(flags, noun); })) {
    fmt::print("{}\n", candidate);
  }
  return 0;
}

/// Runs a command that is not in the table of verbs, and returns its output.
Result<std::string> RunOwnCommand(const CommandLine& line) {
  if (line.name == "version") return fmt::format("sf {}\n", ThisRelease());
  if (line.name == "completion") return CompletionScript(line.shell);
  const Environment environment = ReadEnvironment();
  if (line.name == "use") return UseLogin(line.login_name, environment);
  if (line.name == "logout") return LogOut(line.login_name, environment);
  return LogIn(line.login_url, line.fingerprint, line.flags, environment);
}

int Dispatch(const CommandLine& line) {
  if (line.verb == nullptr) {
    const auto text = RunOwnCommand(line);
    if (!text) return Report(text.error());
    Print(Render(RawText(), line.style, *text));
    return 0;
  }
  const auto done = RunGuarded(line);
  if (!done) {
    const Error error = InTermsOfFlags(*line.verb, line.arguments, done.error());
    return Report(SuggestingLocalImage(error), line.verb);
  }
  // A full disk is an error. A reader that has closed the pipe is not.
  if (std::fflush(stdout) != 0 && print_error == 0) print_error = errno;
  if (print_error != 0 && print_error != EPIPE) {
    return Report({Code::kInternal, std::strerror(print_error)});
  }
  return *done;
}

int Main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);  // `sf ... | head` is no error.
  if (argc > 0) SetOwnName(argv[0]);
  if (argc > 2 && std::string_view(argv[1]) == "complete") {
    return PrintCandidates({argv + 3, argv + argc});
  }
  const CommandLine line = ReadCommandLine({argv, argv + argc});
  if (!line.help.empty()) {
    std::fputs(line.help.c_str(), line.error ? stderr : stdout);
    return line.error ? kExitUsage : 0;
  }
  if (line.error) return Report(*line.error, line.verb);
  return Dispatch(line);
}

}  // namespace
}  // namespace sf::cli

int main(int argc, char** argv) { return sf::cli::Main(argc, argv); }
