// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>

#include "node/api/openapi/shape.h"

namespace sf::api::openapi {

/// A request may leave out fields with a default. An answer has them all.
enum class Direction : std::uint8_t { kRequest, kAnswer };

/// Turns shapes into JSON Schemas, and collects those that have a name. The fields keep their
/// order, because people read them, too.
class Schemas {
 public:
  /// Returns a reference for a named shape. Such a schema keeps the direction of its first use.
  nlohmann::ordered_json Of(const Shape& shape, Direction direction, const FieldRules& rules = {});
  nlohmann::ordered_json Of(const FieldShape& field, Direction direction);

  const nlohmann::ordered_json& named() const { return named_; }

 private:
  nlohmann::ordered_json Define(const Shape& shape, Direction direction, const FieldRules& rules);
  nlohmann::ordered_json DefineObject(const Shape& shape, Direction direction);

  nlohmann::ordered_json named_ = nlohmann::ordered_json::object();
};

nlohmann::ordered_json ExampleOf(const Shape& shape, Direction direction);

}  // namespace sf::api::openapi
