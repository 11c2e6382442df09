// SPDX-License-Identifier: Apache-2.0
// Builds the parser of CLI11 from the table of nouns.
#include "node/cli/command_line.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <set>
#include <utility>

#include "node/base/line_end.h"
#include "node/base/release.h"
#include "node/base/text.h"
#include "node/cli/args/global_flags.h"
#include "node/cli/args/typed_words.h"
#include "node/cli/output/terminal.h"
#include "node/help/help.h"

namespace sf::cli {
namespace {

constexpr const char* kFooter =
    R"~(Exit status: 0 done; 1 refused or failed; 2 the command line or a settings file is wrong; 3 no such
object; 4 not authenticated, or only for administrators; 5 the server, or a part of it, is
unavailable; 6 not ready, or timed out. `run`, `ssh` and `instance execute` exit with the status of
their command.

Settings come from the flags, SHAKENFIST_API_URL, _NAMESPACE, _KEY, _CACERT and _ASYNC, ~/.shakenfist
and /etc/sf/shakenfist.json, in this order. ls and rm mean list and delete.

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
     " list show add create ssh console password rebuild snapshot restore tag untag set take "
     "invite limit "
     "drain undrain "
     "delete "},
    {"Power", " start stop poweroff reboot pause unpause "},
    {"Network", " publish unpublish ports float defloat forward interfaces add-interface "},
    {"More", ""}};

constexpr std::string_view kCommonFlags =
    " cpus memory disk network sshkey userdata password device windows delete-after tag in out env "
    "snapshot from keep every ready ";

using Options = std::vector<std::pair<const Parameter*, CLI::Option*>>;

struct VerbOptions {
  const Verb* verb;
  CLI::App* app;
  Options options;
};

/// CLI11 fills this in while it parses.
struct Parser {
  CommandLine line;
  Options globals;
  std::vector<VerbOptions> verbs;
};

CLI::Option* AddParameter(CLI::App& app, const Parameter& parameter) {
  const std::string help(parameter.help);
  if (parameter.type == Type::kSwitch)
    return app.add_flag(std::string(parameter.name), help)->take_last();
  const bool flag = parameter.IsFlag();
  const std::string flags(parameter.name.substr(0, parameter.name.find(' ')));
  CLI::Option* const option = app.add_option(flag ? flags : parameter.Key());
  option->description(help)->type_name(std::string(parameter.ValueName()));
  option->required(parameter.IsRequired());
  if (parameter.type == Type::kMany || parameter.type == Type::kVariable) option->take_all();
  if (parameter.type == Type::kMany && !flag) option->expected(1, -1)->allow_extra_args();
  return option;
}

/// Tells whether the help lists it after the common flags. A verb with few flags has one list.
bool IsRare(const Verb& verb, const Parameter& parameter) {
  constexpr std::size_t kFew = 10;
  return verb.parameters.size() > kFew && parameter.IsFlag() &&
         !kCommonFlags.contains(fmt::format(" {} ", parameter.Key()));
}

CLI::App* AddVerb(CLI::App& noun_app, const std::string& before, const Verb& verb, Parser& parser) {
  CLI::App* const app = noun_app.add_subcommand(std::string(verb.name), std::string(verb.help));
  std::string calls;
  for (const endpoints::Operation& call : verb.calls)
    calls += fmt::format("{}{} {}", calls.empty() ? "" : ", ", call.method, call.path);
  app->footer(fmt::format("API: {}\n\nExample:\n  {} {}", calls, before, verb.example));
  VerbOptions typed{&verb, app, {}};
  for (const Parameter& parameter : verb.parameters) {
    if (parameter.type == Type::kCommand) continue;
    CLI::Option* const option = AddParameter(*app, parameter);
    if (IsRare(verb, parameter)) option->group("More options");
    if (parameter.is_hidden) option->group(help::kOnlyInReference);
    typed.options.emplace_back(&parameter, option);
  }
  if (verb.TakesSeveral()) {
    typed.options.front().second->expected(1, -1)->allow_extra_args();
    if (verb.SelectsByTag()) typed.options.front().second->required(false);
  }
  parser.verbs.push_back(std::move(typed));
  return app;
}

void AddNoun(CLI::App& app, const Noun& noun, Parser& parser) {
  CLI::App* const noun_app =
      app.add_subcommand(std::string(noun.name), std::string(noun.help))->group("Objects");
  noun_app->require_subcommand(1);
  std::set<std::string_view> added;
  for (const auto& [title, names] : kVerbGroups) {
    for (const Verb& verb : noun.verbs) {
      const bool fits = names.empty() || names.contains(fmt::format(" {} ", verb.name));
      if (!fits || !added.insert(verb.name).second) continue;
      const char* const group = verb.is_saved ? help::kInternal : title;
      AddVerb(*noun_app, fmt::format("sf {}", noun.name), verb, parser)
          ->group(verb.is_hidden ? help::kOnlyInReference : group);
    }
  }
}

void AddAll(CLI::App& app, Parser& parser) {
  app.fallthrough();
  // Otherwise CLI11 2.7 refuses an argument "key" beside --key, as ambiguous in its config files.
  app.option_defaults()->configurable(false);
  app.require_subcommand(1);
  for (const Parameter& flag : GlobalFlags())
    parser.globals.emplace_back(&flag, AddParameter(app, flag));
  app.set_version_flag("--version", "sf " + ThisRelease(), "the same as sf version")
      ->group(help::kOnlyInReference);
  for (const Verb& command : Commands()) AddVerb(app, "sf", command, parser)->group("Daily");
  for (const Noun& noun : Nouns()) AddNoun(app, noun, parser);
  app.group("Settings");
  CLI::App* const login = app.add_subcommand(
      "login",
      "Log in to a cluster with a key or single sign-on, and save the login in ~/.shakenfist.");
  login
      ->add_option("url", parser.line.login_url,
                   "API URL, like https://192.0.2.11:13000; separate several with commas")
      ->required();
  login->add_option("--fingerprint", parser.line.fingerprint,
                    "fingerprint of the cluster's CA, as printed by sf namespace invite");
  app.add_subcommand("use", "Switch to another login, or list the logins.")
      ->add_option("login", parser.line.login_name, "its namespace or host");
  app.add_subcommand("logout", "Forget a login and its key.")
      ->add_option("login", parser.line.login_name,
                   "its namespace or host (default: the current one)");
  app.add_subcommand("version", "Print the version of this program.");
  app.add_subcommand("completion", "Print the completion script for a shell.")
      ->add_option("shell", parser.line.shell, "bash or zsh")
      ->required();
  app.footer(kFooter);  // At the end, because later subcommands inherit it.
}

/// SplitOffCommand() hides a guest's command from CLI11, so only the help gets that argument.
void AddGuestCommands(const Parser& parser) {
  for (const VerbOptions& typed : parser.verbs) {
    for (const Parameter& parameter : typed.verb->parameters) {
      if (parameter.type == Type::kCommand) AddParameter(*typed.app, parameter)->expected(1, -1);
    }
  }
}

/// Reads a secret that was given as "-".
Result<std::string> ReadSecret(const Parameter& parameter) {
  const bool is_key = parameter.Key() == "key";
  std::string secret = WithoutLineEnd(ReadHiddenLine(is_key ? "Key: " : "Secret: "));
  if (!secret.empty()) return secret;
  return Fail(Code::kInvalid, "no {} on standard input", is_key ? "key" : "secret");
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
  const auto refuse = [&name](std::string_view value) {
    return Fail(Code::kInvalid, "{} must be true or false, not '{}'", name, value);
  };
  if (empty) return refuse("");
  try {
    return option.as<bool>();
  } catch (const CLI::ConversionError&) {
    return refuse(option.results().back());
  }
}

/// An unset variable in a script must not select a default, such as the caller's own namespace.
Result<void> CheckIsNotEmpty(const CLI::Option& option, const std::vector<std::string>& words) {
  const auto is_blank = [](const std::string& value) { return Trimmed(value).empty(); };
  // After "--flag=", CLI11 takes the next word for the value.
  const auto lacks_value = [&option](const std::string& word) {
    return word.starts_with("--") && word.ends_with('=') &&
           option.check_lname(word.substr(2, word.size() - 3));
  };
  if (std::ranges::none_of(option.results(), is_blank) && std::ranges::none_of(words, lacks_value))
    return {};
  return Fail(Code::kInvalid, "{} is empty (see --help)", option.get_name());
}

Result<Arguments> Collect(const Options& options, const std::vector<std::string>& words) {
  Arguments arguments;
  for (const auto& [parameter, option] : options) {
    if (option->count() == 0) continue;
    if (parameter->type == Type::kSwitch) {
      const bool on = TRY(IsOn(*option, words));
      arguments[on ? parameter->Key() : Negated(parameter->Key())];
      continue;
    }
    if (!parameter->may_be_empty) TRY(CheckIsNotEmpty(*option, words));
    auto& values = arguments[parameter->Key()];
    values = option->results();
    if (parameter->type == Type::kSecret && values.back() == "-")
      values.back() = TRY(ReadSecret(*parameter));
  }
  return arguments;
}

/// Returns what the error calls a word that the parser has left over.
std::string_view KindOfUnknown(const CLI::App& program, std::string_view word) {
  if (word.starts_with('-')) return "unknown option";
  const CLI::App* app = &program;
  while (!app->get_subcommands().empty()) app = app->get_subcommands().front();
  return app->get_require_subcommand_min() > 0 ? "unknown command" : "unexpected argument";
}

Error UsageError(const CLI::App& app, const std::vector<std::string>& words,
                 const CLI::ParseError& error) {
  // CLI11 reports a missing verb before an unknown word.
  const std::vector<std::string> unknown = app.remaining(true);
  std::string cause = error.what();
  if (const std::size_t end = cause.find(": At Most 1 required"); end != std::string::npos)
    cause = cause.substr(0, end) + " can be given only once";
  if (!unknown.empty()) {
    cause = fmt::format("{} '{}'{}", KindOfUnknown(app, unknown.front()), unknown.front(),
                        DidYouMean(words, unknown.front()));
  }
  const std::string usage = UsageOf(words);
  return {Code::kInvalid,
          fmt::format("{} ({}see --help)", cause, usage.empty() ? "" : "usage: " + usage + "; ")};
}

/// Every user of a machine can list its command lines.
void EraseVariables(const Parser& parser, std::span<char*> arguments) {
  for (const VerbOptions& typed : parser.verbs) {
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

/// Fills in the parser's line, after CLI11 has accepted the `words`.
Result<void> ReadParsed(Parser& parser, const CLI::App& app, const std::vector<std::string>& words,
                        const std::vector<std::string>& command) {
  CommandLine& line = parser.line;
  line.name = app.get_subcommands().front()->get_name();
  const auto typed =
      std::ranges::find_if(parser.verbs, [](const VerbOptions& one) { return one.app->parsed(); });
  if (typed != parser.verbs.end()) line.verb = typed->verb;
  const Arguments globals = TRY(Collect(parser.globals, words));
  line.flags = LoginFlagsIn(globals);
  line.style = StyleIn(globals);
  if (line.verb == nullptr) {
    for (const CLI::Option* const option : app.get_subcommands().front()->get_options())
      TRY(CheckIsNotEmpty(*option, words));
    return {};
  }
  line.arguments = TRY(Collect(typed->options, words));
  if (!command.empty()) line.arguments["command"] = command;
  // CLI11 cannot require a guest's command, nor an object that --tag may replace.
  if (line.verb->SelectsByTag() && Has(line.arguments, "tag")) return {};
  for (const Parameter& parameter : line.verb->parameters) {
    if (parameter.IsRequired() && !Has(line.arguments, parameter.Key()))
      return std::unexpected(UsageError(app, words, CLI::RequiredError(parameter.Key())));
  }
  return {};
}

void Parse(Parser& parser, std::span<char*> arguments) {
  CLI::App app("The CLI of Shaken Fist, a minimal cloud.", "sf");
  AddAll(app, parser);
  CommandLine& line = parser.line;
  std::vector<std::string> words(arguments.begin() + (arguments.empty() ? 0 : 1), arguments.end());
  if (help::AsksForReference(words)) {
    AddGuestCommands(parser);
    line.help = help::Reference(app, 1, words.front());
    return;
  }
  const std::vector<std::string> command = SplitOffCommand(words);
  if (const auto topic = CheckHelpTopic(words); !topic) {
    line.error = topic.error();
    return;
  }
  words = ToTableWords(words);
  try {
    app.parse(std::vector(words.rbegin(), words.rend()));  // CLI11 expects the reverse order.
  } catch (const CLI::CallForHelp&) {
    AddGuestCommands(parser);
    line.help = help::HelpText(app);
    return;
  } catch (const CLI::CallForVersion&) {
    line.name = "version";
    return;
  } catch (const CLI::ParseError& error) {
    line.error = UsageError(app, words, error);
    line.verb = VerbIn(words);
    if (words.empty()) line.help = help::HelpText(app);
    return;
  }
  EraseVariables(parser, arguments);
  if (auto read = ReadParsed(parser, app, words, command); !read) line.error = read.error();
}

}  // namespace

CommandLine ReadCommandLine(std::span<char*> arguments) {
  Parser parser;
  Parse(parser, arguments);
  return std::move(parser.line);
}

}  // namespace sf::cli
