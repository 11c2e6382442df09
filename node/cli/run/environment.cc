// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/environment.h"

#include <algorithm>
#include <cctype>
#include <cstdlib>
#include <sstream>
#include <string_view>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/cli/output/terminal.h"

namespace sf::cli {
namespace {

bool IsVariableName(std::string_view name) {
  const auto is_letter = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  return !name.empty() && std::ranges::all_of(name, is_letter) &&
         (name.front() < '0' || name.front() > '9');
}

/// `where` names the place of `entry`, which is NAME=VALUE or NAME.
Result<void> Add(Variables& variables, std::string_view entry, const std::string& where) {
  const std::size_t equals = entry.find('=');
  const std::string name(equals == std::string_view::npos ? Trimmed(entry)
                                                          : entry.substr(0, equals));
  if (!IsVariableName(name) || entry.contains('\0')) {
    return Fail(
        Code::kInvalid,
        "{}: expected NAME=VALUE or NAME, where NAME consists of letters, digits and underscores",
        where);
  }
  if (equals != std::string_view::npos) {
    variables[name] = entry.substr(equals + 1);
  } else if (const char* const value = std::getenv(name.c_str())) {
    variables[name] = value;
  } else {
    Warn(fmt::format("{}: the variable is not set in your environment", where));
  }
  return {};
}

/// Other readers of such files remove quotes, and let them enclose several lines.
Result<void> CheckQuotes(std::string_view entry, const std::string& where) {
  const std::size_t equals = entry.find('=');
  const std::string_view value = equals == std::string_view::npos ? "" : entry.substr(equals + 1);
  if (!value.starts_with('"') && !value.starts_with('\'')) return {};
  if (value.find(value.front(), 1) == std::string_view::npos) {
    return Fail(Code::kInvalid, "{}: unterminated quote; use -e NAME for a multi-line value",
                where);
  }
  Warn(where + ": the quotes are part of the value, as with docker run");
  return {};
}

Result<void> AddFile(Variables& variables, const std::string& file) {
  constexpr std::string_view kExport = "export ";
  const auto text = ReadTextFile(file);
  if (!text) return Fail(Code::kInvalid, "--env-file: {}", text.error().message);
  std::istringstream lines(*text);
  int number = 1;
  for (std::string line; std::getline(lines, line); ++number) {
    if (Trimmed(line).empty() || Trimmed(line).starts_with('#')) continue;
    std::string_view entry = std::string_view(line).substr(line.find_first_not_of(" \t"));
    if (entry.starts_with(kExport)) entry.remove_prefix(kExport.size());
    const std::string where = fmt::format("line {} of {}", number, file);
    TRY(Add(variables, entry, where));
    TRY(CheckQuotes(entry, where));
  }
  return {};
}

}  // namespace

Result<Variables> ReadVariables(const Arguments& given) {
  Variables variables;
  for (const std::string& file : All(given, "env-file")) TRY(AddFile(variables, file));
  for (const std::string& entry : All(given, "env")) {
    TRY(Add(variables, entry, IsVariableName(entry) ? "-e " + entry : "argument of -e"));
  }
  return variables;
}

std::string ExportScript(const Variables& variables) {
  std::string script;
  for (const auto& [name, value] : variables)
    script += fmt::format("export {}={}\n", name, ShellQuoted(value));
  return script;
}

}  // namespace sf::cli
