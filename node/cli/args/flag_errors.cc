// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/flag_errors.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>

#include "node/base/number.h"
#include "node/cli/output/output.h"

namespace sf::cli {
namespace {

/// Gives the same text for provide_nat and nat, and for user_data and userdata.
std::string Stem(std::string_view name) {
  constexpr std::string_view kPrefix = "provide_";
  if (name.starts_with(kPrefix)) name.remove_prefix(kPrefix.size());
  std::string stem(name);
  std::erase_if(stem, [](char one) { return one == '_' || one == '-'; });
  return stem;
}

/// Returns the key of the flag that sets `field`.
std::optional<std::string> FlagFor(const Verb& verb, std::string_view field) {
  const auto found = std::ranges::find_if(verb.parameters, [field](const Parameter& one) {
    const std::string& declared = one.field.text();
    return one.IsFlag() && (declared.empty() ? Stem(one.Key()) == Stem(field) : declared == field);
  });
  if (found == verb.parameters.end()) return std::nullopt;
  return found->Key();
}

/// The node gives a range in seconds, which nobody has typed.
std::string WithDurations(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789";
  std::string written;
  for (std::size_t at = 0; (at = text.find_first_of(kDigits)) != std::string_view::npos;) {
    const std::string_view number = text.substr(at, text.find_first_not_of(kDigits, at) - at);
    written.append(text.substr(0, at));
    written += DurationInWords(ToNumber<std::int64_t>(number).value_or(0));
    text.remove_prefix(at + number.size());
  }
  return written.append(text);
}

}  // namespace

Error InTermsOfFlags(const Verb& verb, const Arguments& given, Error error) {
  if (error.field.empty() || !error.message.starts_with(error.field + " ")) return error;
  const auto flag = FlagFor(verb, error.field);
  if (!flag || !(given.contains(*flag) || error.field_missing)) return error;
  std::string rest = error.message.substr(error.field.size());
  const auto is_duration = [&flag](const Parameter& one) {
    return one.type == Type::kSeconds && one.Key() == *flag;
  };
  if (rest.contains("must be between") && std::ranges::any_of(verb.parameters, is_duration))
    rest = WithDurations(rest);
  const auto other = error.other_field.empty() ? std::nullopt : FlagFor(verb, error.other_field);
  if (const std::size_t at = rest.find(error.other_field); other && at != std::string::npos)
    rest.replace(at, error.other_field.size(), "--" + *other);
  error.message = "--" + *flag + rest;
  return error;
}

Error SuggestingLocalImage(Error error) {
  const std::string& name = error.unknown_image;
  if (std::error_code ignored; std::filesystem::is_regular_file(name, ignored))
    error.message = fmt::format("image '{0}' not found; for the local file, write ./{0}", name);
  return error;
}

}  // namespace sf::cli
