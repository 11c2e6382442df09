// SPDX-License-Identifier: Apache-2.0
#include "node/options/option_names.h"

#include <fmt/format.h>

#include "node/base/text.h"
#include "node/base/typed_value.h"

#include <algorithm>

namespace sf {
std::string FlagOf(std::string_view name) {
  std::string flag = "--" + Lowered(name);
  std::ranges::replace(flag, '_', '-');
  return flag;
}

const ConfigOption* FindOption(std::string_view name) {
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) {
      if (option.name == name) return &option;
    }
  }
  return nullptr;
}

std::string NearestOption(std::string_view name,
                          const std::function<std::string(std::string_view)>& spell) {
  std::vector<std::string> names;
  for (const ConfigGroup& group : ConfigGroups()) {
    for (const ConfigOption& option : group.options) names.emplace_back(option.name);
  }
  const std::string near = NearestWord(names, name);
  return near.empty() ? "see sf-node --help" : "did you mean " + spell(near) + "?";
}

std::string Quotable(std::string_view argument) {
  const std::string_view word = argument.substr(0, argument.find('='));
  const bool plain = word.size() <= 40 && word.find_first_of("/@:% ") == std::string_view::npos;
  return plain ? fmt::format("'{}'", word) : "(hidden, may contain a secret)";
}

}  // namespace sf
