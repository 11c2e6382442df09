// SPDX-License-Identifier: Apache-2.0
// sf: builds the command line from the table of nouns, and runs the verb that was typed.
#include <unistd.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <set>
#include <span>

#include "node/base/line_end.h"
#include "node/base/release.h"
#include "node/cli/args/completion.h"
#include "node/cli/args/typed_words.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/output/terminal.h"
#include "node/cli/perform.h"
#include "node/cli/ssh/program.h"
#include "node/cli/verbs/login.h"
#include "node/client/login_file.h"
#include "node/client/settings.h"
#include "node/help/help.h"

extern char** environ;  // NOLINT(readability-redundant-declaration): POSIX has us declare it.

namespace sf::cli {
namespace {

constexpr const char* kFooter =
    R"~(Exit status: 0 done; 1 refused or failed; 2 the command line or a settings file is wrong; 3 no such
object; 4 not authenticated, or not allowed; 5 the server, or a part of it, does not answer; 6 not
ready, or not done in time. `run`, `ssh` and `instance execute` exit with the status of their command.

Settings come from the flags, SHAKENFIST_API_URL, _NAMESPACE, _KEY, _CACERT and _ASYNC, ~/.shakenfist
and /etc/sf/shakenfist.json, in this order. ls, rm and start mean list, delete and poweron.

Example:
  sf login https://192.0.2.11:13000
  sf run debian:13 uname -a
  sf instance create web1 debian:13
  sf ssh web1
  sf help instance create
  eval "$(sf completion bash)")~";

/// The help lists the verbs of a noun under these titles, in this order. The last one gets all
/// others.
constexpr std::pair<const char*, std::string_view> kVerbGroups[] = {
    {"Daily",
     " list show add create ssh console password rebuild snapshot restore set take invite limit "
     "drain undrain "
     "delete "},
    {"Power", " poweron stop poweroff reboot pause unpause "},
    {"Network", " publish unpublish ports float defloat forward interfaces add-interface "},
    {"More", ""}};

constexpr std::string_view kCommonFlags =
    " cpus memory disk network sshkey userdata password device windows delete-after in out env "
    "snapshot from keep ready ";

/// What the help calls the values of these flags. Other values are named after their type or flag.
constexpr std::pair<const char*, std::string_view> kValueNames[] = {
    {"ADDRESS", " --router --dns-server "},
    {"BASE64", " -U,--encodeduserdata "},
    {"COUNT", " --cpus --instances --addresses --networks --devices -l,--limit "},
    {"DIR", " --in "},
    {"DURATION", " --delete-after --boot-timeout --expires --wait "},
    {"FILE", " -i,--sshkey -i,--identity -u,--userdata "},
    {"GROUP", " --from "},
    {"KEY", " -I,--sshkeydata "},
    {"KEY=VALUE", " -m,--metadata "},
    {"LIST", " --reach "},
    {"NAME", " --as --keyname -i,--ignore "},
    {"NETWORK", " -f,--floated "},
    {"NODE", " -p,--placement "},
    {"PATH", " --out "},
    {"PROBE", " --ready "},
    {"SIZE", " --memory --disk "},
    {"SPEC", " -D,--diskspec -N,--networkspec -V,--videospec -L,--forward "},
    {"TIME", " --since "},
    {"TYPE", " --configdrive "},
    {"USER", " -l,--login "}};

constexpr auto kCompletionTimeout = std::chrono::seconds(2);

/// CLI11 fills this in while it parses.
struct CommandLine {
  std::vector<std::string> words;
  Flags flags;
  std::vector<std::string> command;  ///< A parameter of Type::kCommand gets it.
  bool json = false;
  bool simple = false;
  bool pretty = false;
  bool uuids = false;
  std::string shell;
  std::string login_url, fingerprint, login_name;

  /// Holds the options of one verb.
  struct Typed {
    const Verb* verb;
    CLI::App* app;
    std::vector<std::pair<const Parameter*, CLI::Option*>> options;
  };
  std::vector<Typed> verbs;

  Style style() const {
    Style style = json ? Style::kJson : simple ? Style::kSimple : Style::kPretty;
    if (!simple) style.columns = TerminalColumns();
    style.uuids = uuids;
    return style;
  }
};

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

const char* ValueName(const Parameter& parameter) {
  const std::string word = fmt::format(" {} ", parameter.name);
  for (const auto& [name, flags] : kValueNames) {
    if (flags.find(word) != std::string_view::npos) return name;
  }
  switch (parameter.type) {
    case Type::kNumber: return "COUNT";
    case Type::kMegabytes: return "SIZE";
    case Type::kSeconds: return "DURATION";
    case Type::kVariable: return "NAME=VALUE";
    default: return "VALUE";
  }
}

CLI::Option* AddParameter(CLI::App& app, const Parameter& parameter) {
  const std::string help(parameter.help);
  if (parameter.type == Type::kSwitch)
    return app.add_flag(std::string(parameter.name), help)->take_last();
  const bool flag = parameter.IsFlag();
  CLI::Option* const option = app.add_option(flag ? std::string(parameter.name) : parameter.Key());
  option->description(help)->type_name(ValueName(parameter));
  option->required(parameter.IsRequired());
  if (parameter.type == Type::kMany || parameter.type == Type::kVariable) option->take_all();
  if (parameter.type == Type::kMany && !flag) option->expected(1, -1)->allow_extra_args();
  return option;
}

/// Tells whether the help lists it after the common flags. A verb with few flags has one list.
bool IsRare(const Verb& verb, const Parameter& parameter) {
  constexpr std::size_t kFew = 10;
  return verb.parameters.size() > kFew && parameter.IsFlag() &&
         kCommonFlags.find(fmt::format(" {} ", parameter.Key())) == std::string_view::npos;
}

CLI::App* AddVerb(CLI::App& noun_app, const std::string& before, const Verb& verb,
                  CommandLine& line) {
  CLI::App* const app = noun_app.add_subcommand(std::string(verb.name), std::string(verb.help));
  std::string calls;
  for (const Call& call : verb.calls) {
    calls +=
        fmt::format("{}{} {}", calls.empty() ? "" : ", ", call.endpoint.method, call.endpoint.path);
  }
  app->footer(fmt::format("API: {}\n\nExample:\n  {} {}", calls, before, verb.example));
  CommandLine::Typed typed{&verb, app, {}};
  for (const Parameter& parameter : verb.parameters) {
    if (parameter.type == Type::kCommand) continue;
    CLI::Option* const option = AddParameter(*app, parameter);
    if (IsRare(verb, parameter)) option->group("More options");
    typed.options.emplace_back(&parameter, option);
  }
  if (verb.TakesSeveral()) {
    typed.options.front().second->expected(1, -1)->allow_extra_args();
  }
  line.verbs.push_back(std::move(typed));
  return app;
}

void AddNoun(CLI::App& app, const Noun& noun, CommandLine& line) {
  CLI::App* const noun_app = app.add_subcommand(std::string(noun.name), std::string(noun.help))
                                 ->group(noun.is_rare ? "How images are stored" : "Objects");
  noun_app->require_subcommand(1);
  std::set<std::string_view> added;
  for (const auto& [title, names] : kVerbGroups) {
    for (const Verb& verb : noun.verbs) {
      const bool fits =
          names.empty() || names.find(fmt::format(" {} ", verb.name)) != std::string_view::npos;
      if (fits && added.insert(verb.name).second)
        AddVerb(*noun_app, fmt::format("sf {}", noun.name), verb, line)
            ->group(verb.is_saved ? help::kInternal : title);
    }
  }
}

void AddGlobalFlags(CLI::App& app, CommandLine& line) {
  app.add_option("--apiurl", line.flags.url,
                 "URL of any node's API, like https://192.0.2.11:13000; several with commas")
      ->type_name("URL");
  app.add_option("--namespace", line.flags.name_space,
                 "namespace to log in to; with the key of system, to act in")
      ->type_name("NAME");
  app.add_option(
      "--key", line.flags.key,
      "key of the namespace. Other users can see it on the command line: use sf login instead");
  app.add_option("--cacert", line.flags.cacert,
                 "certificate authorities (PEM) to trust besides those of the system")
      ->type_name("FILE");
  app.add_flag("--local", line.flags.local,
               "as root on a node: use that node's socket, without URL and key");
  app.add_option("--async,--async-strategy", line.flags.async,
                 "how long to wait for a change: continue (not at all), pause (60 s, the "
                 "default) or block (an hour)");
  app.add_flag("--json", line.json, "print the server's response; indented on a terminal");
  app.add_flag("--simple", line.simple, "print for scripts: key:value, and lists with commas");
  app.add_flag("--pretty", line.pretty, "print for people (the default)");
  app.add_flag("--uuid", line.uuids, "show UUIDs in a terminal's tables as well");
  app.set_version_flag("--version", "sf " + ThisRelease(), "print the version");
}

void AddAll(CLI::App& app, CommandLine& line) {
  app.fallthrough();
  // Otherwise CLI11 2.7 refuses an argument "key" beside --key, as ambiguous in its config files.
  app.option_defaults()->configurable(false);
  app.require_subcommand(1);
  AddGlobalFlags(app, line);
  for (const Verb& command : Commands()) AddVerb(app, "sf", command, line)->group("Daily");
  for (const Noun& noun : Nouns()) {
    if (!noun.is_rare) AddNoun(app, noun, line);
  }
  app.group("Settings");
  CLI::App* const login = app.add_subcommand(
      "login", "Log in to a cluster, and save the key and all nodes in ~/.shakenfist.");
  login->add_option("url", line.login_url, "like https://192.0.2.11:13000; several with commas")
      ->required();
  login->add_option("--fingerprint", line.fingerprint,
                    "of the cluster's CA, as sf namespace invite prints it");
  app.add_subcommand("use", "Switch to another login, or list the logins.")
      ->add_option("login", line.login_name, "its namespace or host");
  app.add_subcommand("logout", "Forget a login and its key.")
      ->add_option("login", line.login_name, "its namespace or host (default: the current one)");
  app.add_subcommand("version", "Print the version of this program.");
  app.add_subcommand("completion", "Print the completion script for a shell.")
      ->add_option("shell", line.shell, "bash or zsh")
      ->required();
  for (const Noun& noun : Nouns()) {
    if (noun.is_rare) AddNoun(app, noun, line);
  }
  app.footer(kFooter);  // At the end, because later subcommands inherit it.
}

/// SplitOffCommand() hides a guest's command from CLI11, so only the help gets that argument.
void AddGuestCommands(const CommandLine& line) {
  for (const CommandLine::Typed& typed : line.verbs) {
    for (const Parameter& parameter : typed.verb->parameters) {
      if (parameter.type == Type::kCommand) AddParameter(*typed.app, parameter)->expected(1, -1);
    }
  }
}

/// Reads a key that was given as "-".
Result<std::string> ReadKey() {
  std::string key = WithoutLineEnd(ReadHiddenLine("Key: "));
  if (key.empty()) return Fail(Code::kInvalid, "there is no key on standard input");
  return key;
}

/// Returns the value of a switch that was given, as in --confirm or --confirm=false.
Result<bool> IsOn(const CLI::Option& option, const std::vector<std::string>& words) {
  std::string name = option.get_name();
  bool empty = false;  // CLI11 takes an empty value, as of an unset variable, for true.
  for (const std::string& word : words) {
    const std::size_t sign = word.find('=');
    if (sign == std::string::npos || !word.starts_with("--") ||
        !option.check_lname(word.substr(2, sign - 2)))
      continue;
    name = word.substr(0, sign);
    empty = sign + 1 == word.size();
    if (empty) break;
  }
  try {
    if (!empty) return option.as<bool>();
  } catch (const CLI::ConversionError&) {  // The code below reports it.
  }
  return Fail(Code::kInvalid, "{} is true or false, and not '{}'", name,
              empty ? "" : option.results().back());
}

Result<Arguments> Collect(const CommandLine::Typed& typed, const std::vector<std::string>& words) {
  Arguments arguments;
  for (const auto& [parameter, option] : typed.options) {
    if (option->count() == 0) continue;
    if (parameter->type == Type::kSwitch) {
      const bool on = TRY(IsOn(*option, words));
      arguments[on ? parameter->Key() : Negated(parameter->Key())];
      continue;
    }
    auto& values = arguments[parameter->Key()];
    values = option->results();
    if (parameter->type == Type::kSecret && values.back() == "-") values.back() = TRY(ReadKey());
  }
  return arguments;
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

/// Runs the verb for one object after the other, with a line for each. Returns the exit status of
/// the first failure.
int RunEach(ApiClient& client, const Verb& verb, Arguments arguments, const nlohmann::json& body,
            Style style) {
  const std::string key = verb.parameters.front().Key();
  int status = 0;
  for (const std::string& object : std::vector(All(arguments, key))) {
    arguments[key] = {object};
    const auto done = Perform(client, verb, arguments, body, style, &Print);
    if (done) {
      Print(Printable(object) + ": done\n");
    } else {
      const int failure = Report({done.error().code, object + ": " + done.error().message});
      if (status == 0) status = failure;
    }
  }
  return status;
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

Result<int> Run(const CommandLine& line, const CommandLine::Typed& typed) {
  Verb verb = *typed.verb;
  Arguments arguments = TRY(Collect(typed, line.words));
  if (verb.adapt != nullptr) TRY(verb.adapt(verb, arguments));
  if (!line.command.empty()) arguments["command"] = line.command;
  const nlohmann::json body = TRY(BodyOf(verb, arguments));
  const bool is_saved = verb.is_saved && !line.flags.url.empty();
  ApiClient client(TRY(is_saved ? ReadSavedSettings(line.flags) : ReadSettings(line.flags)),
                   TerminalListener());
  if (Has(arguments, "namespace") &&
      std::ranges::count(verb.parameters, "--namespace", &Parameter::name) > 0)
    client.ActIn(Text(arguments, "namespace"));
  if (verb.TakesSeveral() && All(arguments, verb.parameters.front().Key()).size() > 1) {
    if (verb.name == "delete" && ::isatty(STDIN_FILENO) == 1 && TerminalColumns() > 0)
      TRY(CheckAllExist(client, verb, arguments));
    return RunEach(client, verb, arguments, body, line.style());
  }
  return Perform(client, verb, arguments, body, line.style(), &Print);
}

/// The parts of an answer that stay plain JSON can still have an unexpected type. Catching that
/// also lets destructors delete a job's machine.
Result<int> RunGuarded(const CommandLine& line, const CommandLine::Typed& typed) {
  try {
    return Run(line, typed);
  } catch (const nlohmann::json::exception& error) {
    return Fail(Code::kUnavailable, "the node's answer is unexpected: {}", error.what());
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

int Dispatch(const CLI::App& app, const CommandLine& line) {
  const std::string noun = app.get_subcommands().front()->get_name();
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
  for (const CommandLine::Typed& typed : line.verbs) {
    if (!typed.app->parsed()) continue;
    const auto done = RunGuarded(line, typed);
    if (!done) return Report(done.error(), typed.verb);
    // A full disk is an error. A reader that has closed the pipe is not.
    if (std::fflush(stdout) != 0 && print_error == 0) print_error = errno;
    if (print_error != 0 && print_error != EPIPE) {
      return Report({Code::kInternal, std::strerror(print_error)});
    }
    return *done;
  }
  return kExitUsage;  // This is not reached, because CLI11 requires a verb.
}

int ReportUsage(const CLI::App& app, const std::vector<std::string>& words,
                const CLI::ParseError& error) {
  if (words.empty()) {
    std::fputs(help::HelpText(app).c_str(), stderr);
    return kExitUsage;
  }
  // CLI11 reports a missing verb before an unknown word.
  const std::vector<std::string> unknown = app.remaining(true);
  std::string cause = error.what();
  if (!unknown.empty()) {
    cause = fmt::format("'{}' is not known here{}", unknown.front(),
                        DidYouMean(words, unknown.front()));
  }
  const std::string usage = UsageOf(words);
  return Report({Code::kInvalid, fmt::format("{} ({}see --help)", cause,
                                             usage.empty() ? "" : "usage: " + usage + "; ")},
                VerbIn(words));
}

/// Every user of a machine can list its command lines.
void EraseVariables(const CommandLine& line, std::span<char*> arguments) {
  for (const CommandLine::Typed& typed : line.verbs) {
    for (const auto& [parameter, option] : typed.options) {
      if (parameter->type != Type::kVariable) continue;
      for (const std::string& variable : option->results()) {
        const std::size_t equals = variable.find('=');
        if (equals == std::string::npos) continue;
        for (char* const argument : arguments) {
          const std::string_view word = argument;
          if (!word.ends_with(variable)) continue;
          std::fill(argument + word.size() - variable.size() + equals + 1, argument + word.size(),
                    '*');
        }
      }
    }
  }
}

int Main(int argc, char** argv) {
  std::signal(SIGPIPE, SIG_IGN);  // `sf ... | head` is no error.
  if (argc > 0) SetOwnName(argv[0]);
  if (argc > 2 && std::string_view(argv[1]) == "complete") {
    return PrintCandidates({argv + 3, argv + argc});
  }
  CLI::App app("The CLI of Shaken Fist, a minimal cloud.", "sf");
  CommandLine line;
  AddAll(app, line);
  line.words = {argv + std::min(argc, 1), argv + argc};
  if (help::AsksForReference(line.words)) {
    AddGuestCommands(line);
    Print(help::Reference(app, 1, line.words.front()));
    return 0;
  }
  line.command = SplitOffCommand(line.words);
  line.words = ToTableWords(line.words);
  try {
    // CLI11 expects the reverse order.
    app.parse(std::vector(line.words.rbegin(), line.words.rend()));
  } catch (const CLI::CallForHelp&) {
    AddGuestCommands(line);
    Print(help::HelpText(app));
    return 0;
  } catch (const CLI::CallForVersion& version) {
    return app.exit(version);
  } catch (const CLI::ParseError& error) {
    return ReportUsage(app, line.words, error);
  }
  EraseVariables(line, {argv, argv + argc});
  return Dispatch(app, line);
}

}  // namespace
}  // namespace sf::cli

int main(int argc, char** argv) { return sf::cli::Main(argc, argv); }
