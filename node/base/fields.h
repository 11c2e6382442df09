// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "node/base/id.h"
#include "node/base/netblock.h"
#include "node/base/result.h"

namespace sf {

// A stored record names each of its members once, in a function beside its type:
//
//     void ListFields(Port& port, auto field) { field("number", port.number, kRequired); … }
//
// The name is that in JSON files; an empty one keeps the member out of them. The writer may have
// another release than the reader. So unknown fields are ignored, and a missing one keeps its
// default unless it is required. node/store/select.h reads rows by the same list.

inline constexpr struct Required {
} kRequired;

/// Stands for any `field` argument.
struct AnyField {
  void operator()(auto&&...) const {}
};
template <class T>
concept HasFields = requires(T& record) { ListFields(record, AnyField()); };

/// A type with FromText() is stored as the text that ToString() makes.
inline Result<void> FromText(std::string_view text, IpAddress& address) {
  address = TRY(IpAddress::Parse(text));
  return {};
}
inline Result<void> FromText(std::string_view text, Netblock& block) {
  block = TRY(Netblock::Parse(text));
  return {};
}
template <class T>
concept HasText = requires(T& value) { FromText("", value); };

template <class T, template <class...> class Template>
inline constexpr bool kIsA = false;
template <template <class...> class Template, class... Arguments>
inline constexpr bool kIsA<Template<Arguments...>, Template> = true;

template <class T>
nlohmann::json Encoded(const T& value) {
  if constexpr (HasFields<T>) {
    auto object = nlohmann::json::object();
    // One list serves both directions. The cast is safe, because this call only reads.
    ListFields(const_cast<T&>(value), [&](const char* name, const auto& member, auto...) {
      if (*name != 0) object[name] = Encoded(member);
    });
    return object;
  } else if constexpr (HasText<T>) {
    return ToString(value);
  } else if constexpr (kIsA<T, Id>) {
    return value.value;
  } else if constexpr (kIsA<T, std::chrono::duration>) {
    return value.count();
  } else if constexpr (kIsA<T, std::optional>) {
    return value ? Encoded(*value) : nlohmann::json();
  } else if constexpr (kIsA<T, std::vector>) {
    auto list = nlohmann::json::array();
    for (const auto& each : value) list.push_back(Encoded(each));
    return list;
  } else {
    return value;
  }
}

/// No stored integer is negative.
template <class T>
bool IsKind(const nlohmann::json& from) {
  if constexpr (std::is_same_v<T, bool>) {
    return from.is_boolean();
  } else if constexpr (std::is_integral_v<T>) {
    return from.is_number_unsigned() && std::in_range<T>(from.get<std::uint64_t>());
  } else if constexpr (std::is_floating_point_v<T>) {
    return from.is_number();
  } else if constexpr (HasText<T> || std::is_same_v<T, std::string>) {
    return from.is_string();
  } else {
    return HasFields<T> ? from.is_object() : !kIsA<T, std::vector> || from.is_array();
  }
}

/// Returns kInvalid with the name of the wrong field. `what` is the name of `value`.
template <class T>
Result<void> DecodeInto(const nlohmann::json& from, T& value, std::string_view what) {
  if (from.is_discarded()) return Fail(Code::kInvalid, "{}: not JSON", what);
  if (!IsKind<T>(from)) return Fail(Code::kInvalid, "{} has the wrong type", what);
  Result<void> done;
  if constexpr (HasFields<T>) {
    ListFields(value, [&](const char* name, auto& member, auto... marks) {
      if (done && from.contains(name)) {
        done = DecodeInto(from[name], member, name);
      } else if (done && (std::is_same_v<decltype(marks), Required> || ...)) {
        done = Fail(Code::kInvalid, "{} is missing", name);
      }
    });
  } else if constexpr (HasText<T>) {
    done = FromText(from.get_ref<const std::string&>(), value);
  } else if constexpr (kIsA<T, Id>) {
    return DecodeInto(from, value.value, what);
  } else if constexpr (kIsA<T, std::chrono::duration>) {
    typename T::rep count = 0;
    TRY(DecodeInto(from, count, what));
    value = T(count);
  } else if constexpr (kIsA<T, std::optional>) {
    if (!from.is_null()) return DecodeInto(from, value.emplace(), what);
  } else if constexpr (kIsA<T, std::vector>) {
    for (const auto& each : from) TRY(DecodeInto(each, value.emplace_back(), what));
  } else {
    value = from.get<T>();
  }
  return done ? done : Fail(Code::kInvalid, "{}: {}", what, done.error().message);
}

template <class T>
Result<T> Decoded(const nlohmann::json& from, std::string_view what) {
  T value{};
  TRY(DecodeInto(from, value, what));
  return value;
}

}  // namespace sf
