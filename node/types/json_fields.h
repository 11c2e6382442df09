// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <span>
#include "node/base/result.h"
#include "node/types/field.h"

namespace sf {

/// Returns `value` as a whole number, or nothing if it is not one. In JSON, 2048.0 and 2048 are the
/// same number.
std::optional<std::int64_t> ToWholeNumber(const nlohmann::json& value);
/// Also accepts the number as a string, because many clients send it that way.
std::optional<std::int64_t> ReadWholeNumber(const nlohmann::json& value);

// These functions convert the value of the field `name`, and return kInvalid if it has another
// type.
Result<std::string> ReadText(const nlohmann::json& value, const std::string& name);
Result<std::int64_t> ReadInteger(const nlohmann::json& value, const std::string& name,
                                 std::int64_t least, std::int64_t most);
Result<bool> ReadFlag(const nlohmann::json& value, const std::string& name);

/// Returns kInvalid unless `text`, the value of the field `name`, can be the name of an instance.
Result<void> CheckInstanceName(const std::string& text, const std::string& name);

/// Returns whether a spreadsheet would take `text` for a formula.
bool LooksLikeFormula(std::string_view text);
/// Returns kInvalid if a new name looks like that. The message calls it `what`.
Result<void> CheckIsNoFormula(std::string_view text, std::string_view what);

/// Returns kInvalid, because the field `name` has none of the `allowed` values.
std::unexpected<Error> NoneOf(const std::string& name, std::span<const std::string_view> allowed);

/// Returns the value at `key`, or nullptr if it counts as absent by these rules.
const nlohmann::json* FindField(const nlohmann::json& object, const char* key,
                                const FieldRules& rules = {}, bool is_text = false);

/// Returns whether `object` has a value other than null at `key`.
inline bool IsGiven(const nlohmann::json& object, const char* key) {
  return FindField(object, key) != nullptr;
}

/// Returns whether `text` is a valid name in a path: it has 1 to 63 of [A-Za-z0-9._-], and begins
/// with a letter or digit.
bool IsName(std::string_view text);

}  // namespace sf
