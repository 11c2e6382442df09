// SPDX-License-Identifier: Apache-2.0
#include "node/api/openapi/schemas.h"

#include <fmt/ranges.h>

namespace sf::api::openapi {
namespace {

using nlohmann::ordered_json;
using Kind = Shape::Kind;

std::string Explanation(const FieldShape& field, bool has_default) {
  const nlohmann::json& usual = field.default_value;
  std::vector<std::string> sentences;
  if (!field.rules.about.empty()) sentences.emplace_back(field.rules.about);
  if (has_default && !usual.empty() && usual != nlohmann::json("") && !usual.is_object())
    sentences.push_back("Default: " + usual.dump());
  if (field.rules.most_entries != FieldRules().most_entries)
    sentences.push_back(fmt::format("At most {} entries", field.rules.most_entries));
  return fmt::to_string(fmt::join(sentences, ". "));
}

bool AllowsNull(const Shape& shape) {
  return shape.kind == Kind::kAny ||
         (shape.kind == Kind::kOneOf && shape.parts.back()->kind == Kind::kNull);
}

void AddDefaults(const Shape& shape, ordered_json& example) {
  if (!example.is_structured()) return;
  if (shape.kind == Kind::kOneOf) {
    AddDefaults(*shape.parts.front(), example);
  } else if (shape.kind == Kind::kList || shape.kind == Kind::kMap) {
    for (ordered_json& entry : example) AddDefaults(*shape.parts.front(), entry);
  }
  for (const FieldShape& field : shape.fields) {
    if (example.contains(field.key)) {
      AddDefaults(*field.shape, example[field.key]);
    } else if (!field.rules.omitted_if_unset) {
      example[field.key] = ordered_json::parse(field.default_value.dump());
    }
  }
}

}  // namespace

ordered_json Schemas::Of(const Shape& shape, Direction direction, const FieldRules& rules) {
  const std::string name(shape.schema_name);
  if (name.empty()) return Define(shape, direction, rules);
  if (!named_.contains(name)) {
    ordered_json schema = Define(shape, direction, {});
    schema["examples"] = ordered_json::array({ExampleOf(shape, direction)});
    named_[name] = std::move(schema);
  }
  return {{"$ref", "#/components/schemas/" + name}};
}

ordered_json Schemas::Of(const FieldShape& field, Direction direction) {
  const bool has_default = direction == Direction::kRequest && !field.rules.required;
  ordered_json schema = Of(*field.shape, direction, field.rules);
  if (has_default && !AllowsNull(*field.shape)) schema = {{"anyOf", {schema, {{"type", "null"}}}}};
  if (const std::string text = Explanation(field, has_default); !text.empty())
    schema["description"] = text;
  return schema;
}

ordered_json Schemas::Define(const Shape& shape, Direction direction, const FieldRules& rules) {
  ordered_json schema = ordered_json::object();
  switch (shape.kind) {
    case Kind::kAny: break;
    case Kind::kNull: return {{"type", "null"}};
    case Kind::kBoolean: return {{"type", "boolean"}};
    case Kind::kNumber: return {{"type", "number"}};
    case Kind::kInteger:
      schema["type"] = "integer";
      if (rules.least != FieldRules().least) schema["minimum"] = rules.least;
      if (rules.most != FieldRules().most) schema["maximum"] = rules.most;
      break;
    case Kind::kString:
      schema["type"] = "string";
      for (const std::string_view value : shape.values) schema["enum"].push_back(value);
      for (const std::string_view value : rules.one_of) schema["enum"].push_back(value);
      break;
    case Kind::kOneOf:
      for (const Shape* const choice : shape.parts)
        schema["anyOf"].push_back(Of(*choice, direction, rules));
      break;
    case Kind::kList:
      return {{"type", "array"}, {"items", Of(*shape.parts.front(), direction, rules)}};
    case Kind::kMap:
      return {{"type", "object"},
              {"additionalProperties", Of(*shape.parts.front(), direction, rules)}};
    case Kind::kObject: return DefineObject(shape, direction);
  }
  return schema;
}

ordered_json Schemas::DefineObject(const Shape& shape, Direction direction) {
  ordered_json schema = {{"type", "object"}, {"properties", ordered_json::object()}};
  for (const FieldShape& field : shape.fields) {
    schema["properties"][field.key] = Of(field, direction);
    if (direction == Direction::kRequest ? field.rules.required : !field.rules.omitted_if_unset)
      schema["required"].push_back(field.key);
  }
  if (shape.has_dry_run_answer) {
    schema["properties"]["dry_run"]["description"].get_ref<std::string&>() +=
        ". A generated client cannot parse that response; POST /dry-run returns a typed one";
  }
  return schema;
}

ordered_json ExampleOf(const Shape& shape, Direction direction) {
  if (shape.kind == Kind::kObject || !shape.example.empty()) {
    ordered_json example = ordered_json::parse(shape.example.empty() ? "{}" : shape.example);
    if (direction == Direction::kAnswer) AddDefaults(shape, example);
    return example;
  }
  if (shape.parts.empty()) return nullptr;
  ordered_json part = ExampleOf(*shape.parts.front(), direction);
  if (shape.kind == Kind::kList) return ordered_json::array({part});
  if (shape.kind == Kind::kMap) return {{"name", part}};
  return part;
}

}  // namespace sf::api::openapi
