// SPDX-License-Identifier: Apache-2.0
#include "node/options/config_file.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/options/config_options.h"
#include "node/options/option_names.h"

namespace sf {
namespace {

/// Adds quotes if the value could be read as a comment.
std::string Quoted(const std::string& value) {
  if (value.find_first_of(" \t#'\"") == std::string::npos) return value;
  const char quote = !value.contains('"') ? '"' : '\'';
  return quote + value + quote;
}

/// The option that a line sets, even if the line is commented out.
std::string OptionIn(std::string_view line) {
  line = Trimmed(line);
  if (line.starts_with('#')) line.remove_prefix(1);
  const std::size_t equals = line.find('=');
  const bool is_sentence = line.starts_with(' ') || equals == std::string_view::npos;
  return is_sentence ? "" : OptionNameOf(Trimmed(line.substr(0, equals)));
}

}  // namespace

std::string WithOptions(std::string_view text, const OptionTexts& options) {
  std::vector<std::string> lines = SplitAt(text, '\n');
  for (const auto& [name, value] : options) {
    const auto is_its = [&its = name](const std::string& line) { return OptionIn(line) == its; };
    const auto is_set = [&](const std::string& line) {
      return is_its(line) && !Trimmed(line).starts_with('#');
    };
    auto at = std::ranges::find_if(lines, is_set);
    if (value.empty()) {
      if (at != lines.end()) *at = fmt::format("#{}=", name);
      continue;
    }
    if (at == lines.end()) at = std::ranges::find_if(lines, is_its);
    if (at == lines.end()) at = lines.emplace(at);
    *at = fmt::format("{}={}", name, Quoted(value));
  }
  return fmt::format("{}\n", fmt::join(lines, "\n"));
}

Result<bool> WriteOptions(const std::filesystem::path& path, const OptionTexts& options) {
  const auto read = ReadTextFile(path);
  if (!read && read.error().code != Code::kNotFound) return std::unexpected(read.error());
  const std::string before = read.value_or("");
  const std::string after = WithOptions(read ? before : DefaultFile(), options);
  if (after == before) return false;
  TRY(WriteWhole(path, after, Readable::kByOwner, Durability::kLasting));
  return true;
}

std::string DefaultFile() {
  std::string text =
      "# Options of sf-node. Flags and SHAKENFIST_... variables override this file. Commented-out\n"
      "# lines show the defaults, in words if they depend on the host. Only SQL_URL has no "
      "default.\n"
      "# `sf-node config` prints the effective values. Sizes accept a unit, such as 2G.\n";
  for (const ConfigGroup& group : ConfigGroups()) {
    text += fmt::format("\n# ---- {} ----\n", group.title);
    for (const ConfigOption& option : group.options) {
      std::string help = "\n" + std::string(option.help);
      for (std::size_t at = 0; (at = help.find('\n', at)) != std::string::npos; at += 3) {
        help.replace(at, 1, "\n# ");
      }
      const bool in_words = option.find != nullptr;
      text += help + (in_words ? fmt::format(" Default: {}.", option.default_text) : "") +
              fmt::format("\n#{}={}\n", option.name, in_words ? "" : option.default_text);
    }
  }
  return text;
}

}  // namespace sf
