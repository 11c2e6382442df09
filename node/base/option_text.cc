// SPDX-License-Identifier: Apache-2.0
#include "node/base/option_text.h"

#include <algorithm>

#include "node/base/text.h"

namespace sf {

std::string OptionNameOf(std::string_view typed) {
  std::string name;
  for (const char c : typed) {
    name += c == '-' ? '_' : c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return name.starts_with(kVariablePrefix) ? name.substr(kVariablePrefix.size()) : name;
}

std::optional<std::string> OptionValueOf(std::string_view text) {
  text = Trimmed(text);
  if (!text.starts_with('"') && !text.starts_with('\'')) {
    if (text.starts_with('#')) return std::string();
    const std::size_t comment = std::min(text.find(" #"), text.find("\t#"));
    return std::string(Trimmed(text.substr(0, comment)));
  }
  const std::size_t end = text.find(text[0], 1);
  const std::string_view rest =
      end == std::string_view::npos ? text : Trimmed(text.substr(end + 1));
  if (!rest.empty() && !rest.starts_with('#')) return std::nullopt;
  return std::string(text.substr(1, end - 1));
}

}  // namespace sf
