// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <span>
#include <string_view>
#include "node/base/line_end.h"
#include "node/base/result.h"
#include "node/types/enum_names.h"
#include "node/types/error.h"
#include "node/types/field.h"
#include "node/types/json_fields.h"

// These functions convert between JSON and the types of the API, by their lists of fields. Unknown
// fields are ignored, because the other side may have another release.
namespace sf {

/// kShortest leaves out each field that has its default and is not required.
enum class Spelling : std::uint8_t { kWhole, kShortest };

template <class T>
nlohmann::json ToApi(const T& value, Spelling spelling = Spelling::kWhole);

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
  return NoneOf(name, names);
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

template <MapValue Map>
Result<void> ReadMap(const nlohmann::json& from, Map& map, const std::string& name,
                     const FieldRules& rules, Source source) {
  if (!from.is_object()) return WrongField(name, "is not an object");
  for (const auto& [key, entry] : from.get_ref<const nlohmann::json::object_t&>())
    TRY(Read(entry, map[key], fmt::format("{}.{}", name, key), rules, source));
  return {};
}

/// Reads the fields of one object, up to the first error.
struct FieldReader {
  const nlohmann::json& object;
  const std::string& object_name;
  Source source;
  Result<void>& done;

  template <class T, class... Described>
  void operator()(const char* key, T& member, const FieldRules& rules, Described... /*as*/) const {
    if (!done) return;
    constexpr bool kIsText = HasNames<T> || (std::is_assignable_v<T&, std::string> &&
                                             !std::is_same_v<T, nlohmann::json>);
    const std::string name = object_name.empty() ? key : object_name + "." + key;
    if (const nlohmann::json* const given = FindField(object, key, rules, kIsText)) {
      done = given->is_null() && !rules.keeps_null
                 ? Read(rules.null_means, member, name, rules, source)
                 : Read(*given, member, name, rules, source);
    } else if (rules.required && source == Source::kRequest) {
      done = MissingField(name);
    }
  }
};

struct FieldWriter {
  nlohmann::json& object;
  Spelling spelling;
  const nlohmann::json& defaults;  ///< Only kShortest needs them.

  template <class T, class... Described>
  void operator()(const char* key, const T& member, const FieldRules& rules,
                  Described... /*as*/) const {
    if (spelling == Spelling::kShortest && !rules.required &&
        ToApi(member) == defaults.value(key, nlohmann::json()))
      return;
    nlohmann::json written = ToApi(member, spelling);
    if (!rules.omitted_if_unset || written != ToApi(T())) object[key] = std::move(written);
  }
};

struct KeyFinder {
  const void* wanted;
  const char*& found;

  template <class T, class... Described>
  void operator()(const char* key, const T& member, const FieldRules& /*rules*/,
                  Described... /*as*/) const {
    if (&member == wanted) found = key;
  }
};

template <class T>
Result<void> Read(const nlohmann::json& from, T& value, const std::string& name,
                  const FieldRules& rules, Source source) {
  if constexpr (ApiType<T>) {
    if (!from.is_object()) return WrongField(name.empty() ? "the body" : name, "is not an object");
    Result<void> done;
    ListApiFields(value, FieldReader{from, name, source, done});
    return done;
  } else if constexpr (HasNames<T>) {
    return ReadName(from, value, name, source);
  } else if constexpr (OptionalValue<T>) {
    if (!from.is_null()) return Read(from, value.emplace(), name, rules, source);
  } else if constexpr (ListValue<T>) {
    return ReadList(from, value, name, rules, source);
  } else if constexpr (MapValue<T>) {
    return ReadMap(from, value, name, rules, source);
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
    if (rules.is_name) value = WithoutBlankEnd(std::move(value));
    if (source == Source::kRequest && !rules.one_of.empty() &&
        !std::ranges::contains(rules.one_of, value))
      return NoneOf(name, rules.one_of);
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

/// Reads one field of a request that is kept as plain JSON. An absent field gives T().
template <class T>
Result<T> ReadField(const nlohmann::json& object, const char* key, const FieldRules& rules = {},
                    const std::string& object_name = "") {
  T value{};
  Result<void> done;
  codec::FieldReader{object, object_name, codec::Source::kRequest, done}(key, value, rules);
  TRY(std::move(done));
  return value;
}

/// Returns the name that a member has in JSON: KeyOf(&InstanceView::name_space) is "namespace".
template <ApiType T, class Member>
const char* KeyOf(Member T::* member) {
  T any{};
  const char* key = "";
  ListApiFields(any, codec::KeyFinder{&(any.*member), key});
  return key;
}

template <class T>
nlohmann::json ToApi(const T& value, Spelling spelling) {
  if constexpr (ApiType<T>) {
    const nlohmann::json defaults = spelling == Spelling::kShortest ? ToApi(T()) : nlohmann::json();
    auto object = nlohmann::json::object();
    // One list serves both directions, and this direction only reads the members.
    // NOLINTNEXTLINE(cppcoreguidelines-pro-type-const-cast)
    ListApiFields(const_cast<T&>(value), codec::FieldWriter{object, spelling, defaults});
    return object;
  } else if constexpr (HasNames<T>) {
    return ToString(value);
  } else if constexpr (OptionalValue<T>) {
    return value ? ToApi(*value, spelling) : nlohmann::json();
  } else if constexpr (ListValue<T>) {
    auto list = nlohmann::json::array();
    for (const auto& each : value) list.push_back(ToApi(each, spelling));
    return list;
  } else if constexpr (MapValue<T>) {
    auto object = nlohmann::json::object();
    for (const auto& [key, each] : value) object[key] = ToApi(each, spelling);
    return object;
  } else {
    return value;
  }
}

}  // namespace sf
