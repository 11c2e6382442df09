// SPDX-License-Identifier: Apache-2.0
#include "node/types/json_fields.h"

#include <cmath>

#include <fmt/ranges.h>
#include "node/base/host_name.h"
#include "node/base/line_end.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/types/error.h"

namespace sf {

using nlohmann::json;

std::optional<std::int64_t> ToWholeNumber(const json& value) {
  constexpr double kPastLargest = 9223372036854775808.0;  // This is 2^63.
  if (value.is_number_float()) {
    const auto number = value.get<double>();
    if (number != std::trunc(number) || std::abs(number) >= kPastLargest) return std::nullopt;
    return static_cast<std::int64_t>(number);
  }
  if (!value.is_number_integer()) return std::nullopt;
  // A number past the signed range would wrap to a negative one.
  if (value.is_number_unsigned() && value.get<std::uint64_t>() > INT64_MAX) return std::nullopt;
  return value.get<std::int64_t>();
}

std::optional<std::int64_t> ReadWholeNumber(const json& value) {
  if (value.is_string()) return ToNumber<std::int64_t>(value.get_ref<const std::string&>());
  return ToWholeNumber(value);
}

Result<std::string> ReadText(const json& value, const std::string& name) {
  if (!value.is_string()) return WrongField(name, "is not a string");
  return value.get<std::string>();
}

Result<std::int64_t> ReadInteger(const json& value, const std::string& name, std::int64_t least,
                                 std::int64_t most) {
  const auto number = ReadWholeNumber(value);
  if (!number) return WrongField(name, "is not a whole number");
  if (*number < least || *number > most) {
    return WrongField(name, "is {}, but must be between {} and {}", *number, least, most);
  }
  return *number;
}

Result<bool> ReadFlag(const json& value, const std::string& name) {
  if (value.is_boolean()) return value.get<bool>();
  if (value == "true" || value == "True") return true;
  if (value == "false" || value == "False" || value == json("")) return false;
  return WrongField(name, "must be true or false");
}

Result<void> CheckInstanceName(const std::string& text, const std::string& name) {
  // Guests get it as their host name, so dots and underscores are not allowed.
  if (!IsHostLabel(text)) {
    return WrongField(name,
                      "must be 1 to 63 letters, digits and hyphens, with no hyphen at either end");
  }
  // A reference that looks like a UUID is looked up as one.
  if (IsUuid(text)) return WrongField(name, "must not look like a UUID");
  return {};
}

bool LooksLikeFormula(std::string_view text) { return Trimmed(text).find_first_of("=+-@") == 0; }

Result<void> CheckIsNoFormula(std::string_view text, std::string_view what) {
  if (!LooksLikeFormula(text)) return {};
  return Fail(Code::kInvalid,
              "{} '{:.60}' must not begin with =, +, - or @, which spreadsheets read as a formula",
              what, text);
}

std::unexpected<Error> NoneOf(const std::string& name, std::span<const std::string_view> allowed) {
  if (allowed.size() == 2) return WrongField(name, "must be {} or {}", allowed[0], allowed[1]);
  return WrongField(name, "must be {} or {}", fmt::join(allowed.first(allowed.size() - 1), ", "),
                    allowed.back());
}

const json* FindField(const json& object, const char* key, const FieldRules& rules, bool is_text) {
  const auto found = object.find(key);
  if (found == object.end()) return nullptr;
  if (found->is_null() && !rules.keeps_null && rules.null_means.empty()) return nullptr;
  if (is_text && !rules.keeps_empty_text && found->is_string()) {
    const auto& text = found->get_ref<const std::string&>();
    if (text.empty() || (rules.is_name && WithoutBlankEnd(text).empty())) return nullptr;
  }
  return &*found;
}

bool IsName(std::string_view text) {
  constexpr std::size_t kMaxName = 63;
  return !text.empty() && text.size() <= kMaxName && HasOnlyAlphanumerics(text.substr(0, 1)) &&
         HasOnlyAlphanumerics(text, ".-_");
}

}  // namespace sf
