// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "node/base/result.h"
#include "node/types/enum_names.h"
#include "node/types/error.h"
#include "node/types/field.h"
#include "node/types/json_fields.h"

// These functions convert between JSON and the types of the API, by their lists of fields. Unknown
// fields are ignored, because the other side may have another release.
namespace sf {

template <class T>
concept OptionalValue = std::is_same_v<T, std::optional<typename T::value_type>>;
template <class T>
concept ListValue = std::is_same_v<T, std::vector<typename T::value_type>>;

namespace codec {

/// Only requests are held to the rules of their fields.
enum class Source : std::uint8_t { kRequest, kAnswer };

template <class T>
Result<void> Read(const nlohmann::json& from, T& value, const std::string& name,
                  const FieldRules& rules, Source source);

template <HasNames Enum>
Result<void> ReadName(const nlohmann::json& from, Enum& value, const std::string& name,
                      Source source) {
  const auto known = FromName<Enum>(TRY(ReadText(from, name)));
  if (known) value = *known;
  if (known || source == Source::kAnswer) return {};
  std::vector<std::string_view> names;
  for (const auto& each : NamesOf(value)) names.push_back(each.name);
  const std::string_view last = names.back();
  names.pop_back();
  if (names.size() == 1) return WrongField(name, "is neither {} nor {}", names.front(), last);
  return WrongField(name, "is none of {} and {}", fmt::join(names, ", "), last);
}

template <ListValue List>
Result<void> ReadList(const nlohmann::json& from, List& list, const std::string& name,
                      const FieldRules& rules, Source source) {
  if (!from.is_array()) return WrongField(name, "is not a list");
  if (source == Source::kRequest && from.size() > rules.most_entries) {
    return WrongField(name, "has {} entries; at most {} are allowed", from.size(),
                      rules.most_entries);
  }
  list.assign(from.size(), {});
  for (std::size_t i = 0; i < list.size(); ++i) {
    TRY(Read(from[i], list[i], fmt::format("{}[{}]", name, i), rules, source));
  }
  return {};
}

template <class T>
Result<void> ReadField(const nlohmann::json& object, const char* key, T& member,
                       const std::string& name, const FieldRules& rules, Source source) {
  const auto given = object.find(key);
  const bool is_null = given != object.end() && given->is_null();
  if (is_null && !rules.null_means.empty())
    return Read(rules.null_means, member, name, rules, source);
  constexpr bool kIsText =
      std::is_assignable_v<T&, std::string> && !std::is_same_v<T, nlohmann::json>;
  const bool is_absent = given == object.end() || is_null ||
                         ((kIsText || HasNames<T>) && !rules.keeps_empty_text &&
                          given->is_string() && given->get_ref<const std::string&>().empty());
  if (!is_absent) return Read(*given, member, name, rules, source);
  if (rules.required && source == Source::kRequest) return WrongField(name, "is missing");
  return {};
}

template <ApiType T>
Result<void> ReadObject(const nlohmann::json& from, T& value, const std::string& name,
                        Source source) {
  if (!from.is_object()) return WrongField(name.empty() ? "the body" : name, "is not an object");
  Result<void> done;
  ListApiFields(value, [&](const char* key, auto& member, const FieldRules& rules) {
    if (done)
      done = ReadField(from, key, member, name.empty() ? key : name + "." + key, rules, source);
  });
  return done;
}

template <class T>
Result<void> Read(const nlohmann::json& from, T& value, const std::string& name,
                  const FieldRules& rules, Source source) {
  if constexpr (ApiType<T>) {
    return ReadObject(from, value, name, source);
  } else if constexpr (HasNames<T>) {
    return ReadName(from, value, name, source);
  } else if constexpr (OptionalValue<T>) {
    return Read(from, value.emplace(), name, rules, source);
  } else if constexpr (ListValue<T>) {
    return ReadList(from, value, name, rules, source);
  } else if constexpr (std::is_same_v<T, bool>) {
    value = TRY(ReadFlag(from, name));
  } else if constexpr (std::is_integral_v<T>) {
    const FieldRules limits = source == Source::kRequest ? rules : FieldRules();
    value = static_cast<T>(TRY(ReadInteger(from, name, limits.least, limits.most)));
  } else if constexpr (std::is_floating_point_v<T>) {
    if (!from.is_number()) return WrongField(name, "is not a number");
    value = from.get<T>();
  } else if constexpr (std::is_same_v<T, std::string>) {
    value = TRY(ReadText(from, name));
  } else {
    if (value.is_object() && !from.is_object()) return WrongField(name, "is not an object");
    value = from;
  }
  return {};
}

}  // namespace codec

/// Reads a request, or the part of it that errors call `name`. kInvalid names the field.
template <class T>
Result<T> ReadRequest(const nlohmann::json& from, const std::string& name = "") {
  T value{};
  TRY(codec::Read(from, value, name, {}, codec::Source::kRequest));
  return value;
}

/// Reads an answer, or a stored value. A missing field and an unknown name keep the default.
template <class T>
Result<T> ReadAnswer(const nlohmann::json& from) {
  T value{};
  TRY(codec::Read(from, value, "", {}, codec::Source::kAnswer));
  return value;
}

/// kShortest leaves out each field that has its default and is not required.
enum class Spelling : std::uint8_t { kWhole, kShortest };

template <class T>
nlohmann::json ToApi(const T& value, Spelling spelling = Spelling::kWhole) {
  if constexpr (ApiType<T>) {
    const nlohmann::json defaults = spelling == Spelling::kShortest ? ToApi(T()) : nlohmann::json();
    auto object = nlohmann::json::object();
    // One list serves both directions, and this direction only reads the members.
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast)
    ListApiFields(
        const_cast<T&>(value), [&](const char* key, const auto& member, const FieldRules& rules) {
          const bool is_default = spelling == Spelling::kShortest && !rules.required &&
                                  ToApi(member) == defaults.value(key, nlohmann::json());
          nlohmann::json written = ToApi(member, spelling);
          const bool is_omitted =
              rules.omitted_if_unset && written == ToApi(std::remove_cvref_t<decltype(member)>());
          if (!is_default && !is_omitted) object[key] = std::move(written);
        });
    return object;
  } else if constexpr (HasNames<T>) {
    return ToString(value);
  } else if constexpr (OptionalValue<T>) {
    return value ? ToApi(*value, spelling) : nlohmann::json();
  } else if constexpr (ListValue<T>) {
    auto list = nlohmann::json::array();
    for (const auto& each : value) list.push_back(ToApi(each, spelling));
    return list;
  } else {
    return value;
  }
}

}  // namespace sf
