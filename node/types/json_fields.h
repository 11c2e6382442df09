// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/result.h"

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

/// Reads typed fields of a JSON object. An absent or null field is unset. A value of the wrong type
/// is kInvalid, and the message names the field. Unknown fields are ignored, because older and
/// newer clients may send them.
class Fields {
 public:
  /// `where` prefixes names in messages: "disk[0]." for the fields of the first disk.
  explicit Fields(const nlohmann::json& object, std::string where = "")
      : object_(object), where_(std::move(where)) {}

  Result<std::optional<std::string>> Text(const char* key) const;
  /// Also returns nothing if the text is empty, because some clients send "" for an unset field.
  Result<std::optional<std::string>> NonEmpty(const char* key) const;
  /// Returns kInvalid if the field is unset or empty.
  Result<std::string> Required(const char* key) const;
  /// Returns the name of an object without trailing blanks, or nothing if it is unset or empty.
  Result<std::optional<std::string>> ObjectName(const char* key) const;
  /// Works like ObjectName(), but returns kInvalid if there is no name.
  Result<std::string> RequiredName(const char* key) const;
  /// Returns the name of an instance, which is also its host name. Returns kInvalid if it is unset,
  /// is not a label of a host name, or looks like a UUID.
  Result<std::string> InstanceName(const char* key) const;
  /// Also accepts a string of digits, which some clients send.
  Result<std::optional<std::int64_t>> Integer(const char* key, std::int64_t least,
                                              std::int64_t most) const;
  /// Also accepts "true" and "false".
  Result<bool> Flag(const char* key, bool otherwise) const;
  /// Returns the value of any type, or nullptr if it is absent or null.
  const nlohmann::json* Any(const char* key) const;
  std::string Name(const char* key) const { return where_ + key; }

 private:
  const nlohmann::json& object_;
  const std::string where_;
};

/// Returns whether `text` is a valid name in a path: it has 1 to 63 of [A-Za-z0-9._-], and begins
/// with a letter or digit.
bool IsName(std::string_view text);

}  // namespace sf
