// SPDX-License-Identifier: Apache-2.0
#include "node/cli/scripts/scripts.h"

#include <algorithm>

#include "node/base/check.h"
#include "node/base/text.h"
#include "templates/builtin_texts.h"

namespace sf::cli {

std::string_view ScriptFile(std::string_view name) {
  const auto files = ScriptTexts();
  const auto file = std::ranges::find(files, name, &BuiltinText::name);
  SF_CHECK(file != files.end());
  return file->text;
}

std::string ScriptText(std::string_view name) {
  constexpr std::string_view kInclude = ". ./";
  std::string text;
  for (const std::string& line : SplitAt(ScriptFile(name), '\n')) {
    const std::string_view code = Trimmed(line);
    if (code.starts_with(kInclude)) {
      text += ScriptText(code.substr(kInclude.size()));
    } else if (!code.empty() && !code.starts_with('#')) {
      text.append(code).push_back('\n');
    }
  }
  return text;
}

std::string ShellCommand(std::string_view command, const std::vector<std::string>& arguments) {
  std::string line(command);
  for (const std::string& argument : arguments) line += " " + ShellQuoted(argument);
  return line;
}

std::string Script(std::string_view name, const std::vector<std::string>& arguments) {
  return ShellCommand("set --", arguments) + "\n" + ScriptText(name);
}

std::string ScriptAsGroupLeader(std::string_view name, std::vector<std::string> arguments) {
  arguments.insert(arguments.begin(), ScriptText(name));
  return Script("lead_group.sh", arguments);
}

}  // namespace sf::cli
