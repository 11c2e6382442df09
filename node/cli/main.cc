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
#include "node/cli/args/completion.h"
#include "node/cli/args/flag_errors.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/command_line.h"
#include "node/cli/output/terminal.h"
#include "node/cli/perform.h"
#include "node/cli/ssh/program.h"
#include "node/cli/verbs/login.h"
#include "node/cli/verbs/tag_selection.h"
#include "node/client/login_file.h"
#include "node/client/settings.h"
#include "node/types/endpoints/instances.h"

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
  std::fprintf(stderr, "sf: %s\n", Printable(error.message).c_str());
  return verb != nullptr && verb->failure != 0 ? verb->failure : ExitCodeOf(error.code);
}

int print_error = 0;  // This is errno of the first failure.

void Print(const std::string& text) {
  const bool all = std::fwrite(text.data(), 1, text.size(), stdout) == text.size();
  if (!all && print_error == 0) print_error = errno;
}

/// An unknown name shows that a person meant something else, as in `delete INSTANCE SNAPSHOT`.
Result<void> CheckAllExist(ApiClient& client, const Verb& verb, const Arguments& arguments) {
  endpoints::Operation get = verb.calls.front().endpoint;
  get.method = endpoints::kGet;
  const std::string key = verb.parameters.front().Key();
  for (const std::string& object : All(arguments, key)) {
    const auto found = client.CallForText(get, {object}, nullptr);
    if (found || found.error().code != Code::kNotFound) continue;
    return Fail(
        Code::kNotFound, "{}, so nothing was deleted{}", found.error().message,
        key == "instance" ? "; for a snapshot: sf instance delete-snapshot INSTANCE NAME" : "");
  }
  return {};
}

/// Prints a line for each object of a command that has several.
class Tally {
 public:
  void Add(const std::string& object, const Result<int>& done) {
    if (done) return Print(Printable(object) + ": done\n");
    const int failure = Report({done.error().code, object + ": " + done.error().message});
    if (status_ == 0) status_ = failure;
  }
  /// Returns the exit status of the first failure.
  int status() const { return status_; }

 private:
  int status_ = 0;
};

/// Runs the verb for one object after the other.
int RunEach(ApiClient& client, const Verb& verb, Arguments arguments, const nlohmann::json& body,
            Style style) {
  const std::string key = verb.parameters.front().Key();
  Tally tally;
  for (const std::string& object : std::vector(All(arguments, key))) {
    arguments[key] = {object};
    tally.Add(object, Perform(client, verb, arguments, body, style, &Print));
  }
  return tally.status();
}

/// Sends all requests before it waits for any, so that the guests of a class shut down together.
Result<int> RunForTag(ApiClient& client, const Verb& verb, Arguments arguments) {
  const std::string key = verb.parameters.front().Key();
  Tally tally;
  std::vector<std::pair<Target, std::string>> answers;
  for (const Target& target : TRY(SelectByTag(client, verb, arguments))) {
    auto answer = Send(client, verb.calls.front().endpoint, {target.reference}, nullptr);
    if (answer) {
      answers.emplace_back(target, *std::move(answer));
    } else {
      tally.Add(target.label, tl::unexpected(answer.error()));
    }
  }
  client.ShareWait();
  const auto finish = [&](std::string& answer) -> Result<int> {
    const Call::Wait wait = verb.calls.front().wait;
    if (wait != nullptr && client.patience().count() > 0) {
      // The shared wait may be over, so the first look must not be at an old response.
      answer = TRY(client.CallForText(endpoints::kGetInstance, {Text(arguments, key)}, nullptr));
      TRY(wait(client, answer));
    }
    if (verb.follow != nullptr) TRY(verb.follow(client, arguments, answer));
    return 0;
  };
  for (auto& [target, answer] : answers) {
    arguments[key] = {target.reference};
    tally.Add(target.label, finish(answer));
  }
  return tally.status();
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
  Verb verb = *line.verb;
  Arguments arguments = line.arguments;
  if (verb.adapt != nullptr) TRY(verb.adapt(verb, arguments));
  if (!line.command.empty()) arguments["command"] = line.command;
  const nlohmann::json body = TRY(BodyOf(verb, arguments));
  const bool is_saved = verb.is_saved && !line.flags.url.empty();
  ApiClient client(TRY(is_saved ? ReadSavedSettings(line.flags) : ReadSettings(line.flags)),
                   TerminalListener());
  if (Has(arguments, "namespace") &&
      std::ranges::count(verb.parameters, "--namespace", &Parameter::name) > 0)
    client.ActIn(Text(arguments, "namespace"));
  if (line.verb->SelectsByTag()) {
    if (Has(arguments, "tag")) return RunForTag(client, verb, arguments);
    TRY(CheckLacks(arguments, {"children"}, "requires --tag"));
  }
  // The parser has followed the declared verb, and not the adapted one.
  if (line.verb->TakesSeveral() && All(arguments, verb.parameters.front().Key()).size() > 1) {
    if (verb.name == "delete" && ::isatty(STDIN_FILENO) == 1 && TerminalColumns() > 0)
      TRY(CheckAllExist(client, *line.verb, arguments));
    return RunEach(client, verb, arguments, body, line.style);
  }
  return Perform(client, verb, arguments, body, line.style, &Print);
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
  return FindNoun(noun)->names(client);
}

/// Answers `sf complete -- WORD...`, which the completion scripts call. CLI11 would refuse
/// an incomplete command line.
int PrintCandidates(const std::vector<std::string>& words) {
  Flags flags;
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (words[i] == "--apiurl") flags.url = words[i + 1];
    if (words[i] == "--namespace") flags.name_space = words[i + 1];
    if (words[i] == "--key") flags.key = words[i + 1];
    if (words[i] == "--cacert") flags.cacert = words[i + 1];
    if (words[i] == "--local") flags.local = true;
  }
  for (const std::string& candidate :
       Complete(words, [&](std::string_view noun) { return NamesAt(flags, noun); })) {
    fmt::print("{}\n", candidate);
  }
  return 0;
}

int Dispatch(const CommandLine& line) {
  const std::string& noun = line.name;
  if (noun == "version") {
    fmt::print("sf {}\n", ThisRelease());
    return 0;
  }
  if (noun == "completion") {
    const auto script = CompletionScript(line.shell);
    if (!script) return Report(script.error());
    fmt::print("{}", *script);
    return 0;
  }
  if (noun == "login" || noun == "logout" || noun == "use") {
    const Environment environment = ReadEnvironment();
    const auto done = noun == "use" ? UseLogin(line.login_name, environment)
                      : noun == "logout"
                          ? LogOut(line.login_name, environment)
                          : LogIn(line.login_url, line.fingerprint, line.flags, environment);
    if (!done) return Report(done.error());
    Print(*done);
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
  if (!line.warning.empty()) Warn(line.warning);
  return Dispatch(line);
}

}  // namespace
}  // namespace sf::cli

int main(int argc, char** argv) { return sf::cli::Main(argc, argv); }
