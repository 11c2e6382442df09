// SPDX-License-Identifier: Apache-2.0
#include "node/options/command_line.h"

#include <CLI/CLI.hpp>

#include <algorithm>

#include "node/base/option_text.h"
#include "node/base/release.h"
#include "node/help/help.h"
#include "node/options/config_options.h"
#include "node/options/option_names.h"

namespace sf {
namespace {

void AddOptions(CLI::App& app, Settings& settings) {
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) {
      const std::string flag = FlagOf(option.name);
      const auto keep = [&settings, &option, flag](const std::string& text) {
        settings[std::string(option.name)] = {text, flag};
      };
      const std::string help =
          fmt::format("{}\n\n{}{}; default: {}", option.help, kVariablePrefix, option.name,
                      option.default_text.empty() ? "empty" : option.default_text);
      app.add_option_function<std::string>(flag, keep, help)
          ->type_name(std::string(option.value))
          ->group(std::string(group.title));
    }
  }
}

/// The error for an unknown `argument`.
std::unexpected<Error> UnknownArgument(const std::string& argument) {
  if (!argument.starts_with("--")) {
    return Fail(Code::kInvalid, "unknown command {}; see sf-node --help", Quotable(argument));
  }
  const std::string name = OptionNameOf(argument.substr(2));
  return Fail(Code::kInvalid, "unknown option {}; {}", Quotable(argument),
              NearestOption(name, FlagOf));
}

/// The arguments for CLI11: in reverse order, and without "--name=", after which it would take the
/// next argument as the value.
std::vector<std::string> InReverse(const std::vector<std::string>& arguments) {
  std::vector<std::string> reversed;
  for (const std::string& argument : arguments) {
    const std::size_t equals = argument.starts_with("--") ? argument.find('=') : std::string::npos;
    reversed.push_back(argument.substr(0, equals));
    if (equals != std::string::npos) reversed.push_back(argument.substr(equals + 1));
  }
  std::reverse(reversed.begin(), reversed.end());
  return reversed;
}

template <class T>
CLI::Option* Bind(CLI::App& app, const CommandParameter& parameter, T* value) {
  if constexpr (std::is_same_v<T, bool>) {
    return app.add_flag(parameter.name, *value, parameter.help);
  } else {
    return app.add_option(parameter.name, *value, parameter.help);
  }
}

/// CLI11 would leave an optional unset for an empty text.
template <class T>
CLI::Option* Bind(CLI::App& app, const CommandParameter& parameter, std::optional<T>* value) {
  const auto keep = [value](const T& given) { *value = given; };
  return app.add_option_function<T>(parameter.name, keep, parameter.help);
}

void AddParameter(CLI::App& app, const CommandParameter& parameter) {
  using Path = ParameterRules::Path;
  const ParameterRules& rules = parameter.rules;
  CLI::Option* const option =
      std::visit([&](auto* value) { return Bind(app, parameter, value); }, parameter.value);
  option->required(rules.required);
  if (option->nonpositional() && option->get_items_expected_max() > 1) option->delimiter(',');
  if (!rules.value_name.empty()) option->type_name(rules.value_name);
  if (!rules.needs.empty()) option->needs(app.get_option(rules.needs));
  for (const std::string& other : rules.excludes) option->excludes(app.get_option(other));
  if (!rules.one_of.empty()) option->check(CLI::IsMember(rules.one_of));
  if (rules.range) option->check(CLI::Range(rules.range->first, rules.range->second));
  if (rules.path == Path::kExisting) option->check(CLI::ExistingPath);
  if (rules.path == Path::kExistingDirectory) option->check(CLI::ExistingDirectory);
}

void AddCommands(CLI::App& parent, const std::vector<Command>& commands) {
  for (const Command& command : commands) {
    CLI::App& app = *parent.add_subcommand(command.name, command.description);
    if (command.listing == Command::Listing::kInternal) app.group(help::kInternal);
    if (command.listing == Command::Listing::kOnlyInReference) app.group(help::kOnlyInReference);
    for (const CommandParameter& parameter : command.parameters) AddParameter(app, parameter);
    AddCommands(app, command.subcommands);
  }
}

/// Returns the innermost of `commands` that `app` has parsed, or null.
const Command* FindGiven(const CLI::App& app, const std::vector<Command>& commands) {
  if (app.get_subcommands().empty()) return nullptr;
  const CLI::App& given = *app.get_subcommands().front();
  const Command& command = *std::ranges::find(commands, given.get_name(), &Command::name);
  const Command* const inner = FindGiven(given, command.subcommands);
  return inner != nullptr ? inner : &command;
}

/// Refuses secrets in arguments, because every user of this host can list command lines.
Result<void> CheckSecrets(const Settings& settings) {
  for (const auto& [name, setting] : settings) {
    if (!FindOption(name)->is_secret || setting.text.starts_with('/')) continue;
    return Fail(Code::kInvalid,
                "{}: other users can see secrets on the command line: pass the path of a file that "
                "contains it, or set it in {}{} or the configuration file",
                setting.origin, kVariablePrefix, name);
  }
  return {};
}

}  // namespace

Result<CommandLine> ReadCommandLine(const std::vector<Command>& commands,
                                    const std::vector<std::string>& arguments,
                                    const Environment& environment) {
  CommandLine line;
  CLI::App app("The daemon of Shaken Fist, a deliberately minimal cloud.", "sf-node");
  app.set_version_flag("--version", "sf-node " + ThisRelease(), "print the version");
  app.allow_extras();
  app.require_subcommand(0, 1);
  app.fallthrough();

  app.add_option("--config", line.flags.config_file,
                 fmt::format("configuration file (default: {})", kDefaultConfigFile))
      ->type_name("FILE");
  AddOptions(app, line.flags.settings);

  AddCommands(app, commands);
  if (help::AsksForReference(arguments)) {
    line.help = help::Reference(app, 8, arguments.front());
    return line;
  }
  try {
    app.parse(InReverse(arguments));
  } catch (const CLI::CallForHelp&) {
    line.help = help::HelpText(app);
    return line;
  } catch (const CLI::CallForVersion& version) {
    line.help = std::string(version.what()) + "\n";
    return line;
  } catch (const CLI::Error& error) {
    return Fail(Code::kInvalid, "{}; see sf-node --help", error.what());
  }
  if (const auto unknown = app.remaining(true); !unknown.empty()) {
    return UnknownArgument(unknown.front());
  }
  const Command* const given = FindGiven(app, commands);
  if (given == nullptr) return Fail(Code::kInvalid, "missing command; see sf-node --help");
  TRY(CheckSecrets(line.flags.settings));
  line.command = *given;
  if (given->prepare) line.command.needs = TRY(given->prepare(environment));
  return line;
}

}  // namespace sf
