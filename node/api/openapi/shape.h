// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "node/types/codec.h"

namespace sf::api {

struct FieldShape;

/// Describes a type of the API at run time, for /openapi.json and for the check of unknown fields.
struct Shape {
  enum class Kind : std::uint8_t {
    kAny,
    kNull,
    kBoolean,
    kInteger,
    kNumber,
    kString,
    kOneOf,
    kList,
    kMap,
    kObject
  };

  Kind kind = Kind::kAny;
  std::string_view schema_name;  ///< Without a name, the schema stands where it is used.
  std::string_view example;
  bool has_dry_run_answer =
      false;  ///< With dry_run, the response to this request has another type.
  std::vector<std::string_view> values;  ///< An enum has these names.
  std::vector<const Shape*> parts;       ///< Holds the choices, or the entry of a list or a map.
  std::vector<FieldShape> fields;

  /// Returns null if there is no such field.
  const FieldShape* Find(std::string_view key) const;
};

struct FieldShape {
  std::string key;
  FieldRules rules;
  nlohmann::json default_value;
  const Shape* shape;
};

inline const FieldShape* Shape::Find(std::string_view key) const {
  for (const FieldShape& field : fields) {
    if (field.key == key) return &field;
  }
  return nullptr;
}

/// The result lives as long as the program.
template <class T>
const Shape* ShapeOf();

struct FieldDescriber {
  Shape& shape;

  template <class T, class Described = T>
  void operator()(const char* key, const T& member, const FieldRules& rules,
                  DescribedAs<Described> /*as*/ = {}) const {
    shape.fields.push_back({key, rules, ToApi(member), ShapeOf<Described>()});
  }
};

template <class T>
Shape MakeShape() {
  using Kind = Shape::Kind;
  Shape shape;
  if constexpr (requires { T::kSchema; }) shape.schema_name = T::kSchema;
  if constexpr (requires { T::kExample; }) shape.example = T::kExample;
  shape.has_dry_run_answer = requires { typename T::DryRunAnswer; };
  if constexpr (std::is_void_v<T>) {
    shape.kind = Kind::kNull;
  } else if constexpr (ApiType<T>) {
    shape.kind = Kind::kObject;
    T defaults{};
    ListApiFields(defaults, FieldDescriber{shape});
  } else if constexpr (HasNames<T>) {
    shape.kind = Kind::kString;
    for (const auto& each : NamesOf(T())) shape.values.push_back(each.name);
  } else if constexpr (OptionalValue<T>) {
    shape.kind = Kind::kOneOf;
    shape.parts = {ShapeOf<typename T::value_type>(), ShapeOf<void>()};
  } else if constexpr (requires { requires std::variant_size<T>::value == 2; }) {
    shape.kind = Kind::kOneOf;
    shape.parts = {ShapeOf<std::variant_alternative_t<0, T>>(),
                   ShapeOf<std::variant_alternative_t<1, T>>()};
  } else if constexpr (ListValue<T>) {
    shape.kind = Kind::kList;
    shape.parts = {ShapeOf<typename T::value_type>()};
  } else if constexpr (MapValue<T>) {
    shape.kind = Kind::kMap;
    shape.parts = {ShapeOf<typename T::mapped_type>()};
  } else if constexpr (std::is_integral_v<T>) {
    shape.kind = std::is_same_v<T, bool> ? Kind::kBoolean : Kind::kInteger;
  } else if constexpr (std::is_floating_point_v<T>) {
    shape.kind = Kind::kNumber;
  } else if constexpr (std::is_same_v<T, std::string>) {
    shape.kind = Kind::kString;
  }
  return shape;
}

template <class T>
const Shape* ShapeOf() {
  static const Shape shape = MakeShape<T>();
  return &shape;
}

}  // namespace sf::api
