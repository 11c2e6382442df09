// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <nlohmann/json.hpp>
#include <regex>
#include <set>

#include "compute/usage_history.h"
#include "images/image_cache.h"
#include "node/api/api.h"
#include "node/api/openapi/descriptions.h"
#include "node/api/openapi/openapi.h"
#include "node/base/worker_pool.h"
#include "tests/catch.h"

namespace sf::api {
namespace {

using nlohmann::json;

json Description() { return json::parse(DescribeApi(AllRoutes())); }

/// The value that a local reference like #/a/b stands for; null if there is none.
json Find(const json& document, const std::string& reference) {
  const json::json_pointer place(reference.substr(1));
  return document.contains(place) ? document[place] : json();
}

void CollectReferences(const json& value, std::set<std::string>& references) {
  if (value.is_object() && value.contains("$ref")) references.insert(value["$ref"]);
  if (value.is_structured()) {
    for (const json& part : value) CollectReferences(part, references);
  }
}

std::set<std::string> KeysOf(const json& object) {
  std::set<std::string> keys;
  for (const auto& [key, value] : object.items()) keys.insert(key);
  return keys;
}

/// Why `value` does not match `schema`; empty if it does. Supports the part of JSON Schema that
/// openapi.cc uses. Unknown fields are errors.
std::string WrongBy(const json& document, const json& schema, const json& value) {
  if (schema.contains("$ref")) return WrongBy(document, Find(document, schema["$ref"]), value);
  if (schema.contains("anyOf")) {
    std::string wrong;
    for (const json& one : schema["anyOf"]) {
      wrong = WrongBy(document, one, value);
      if (wrong.empty()) return {};
    }
    return wrong;
  }
  if (!schema.contains("type")) return {};
  const std::string type = schema["type"];
  const std::string is = value.is_number_integer() ? "integer" : value.type_name();
  if (is != type && !(type == "number" && value.is_number()))
    return value.dump() + " is no " + type;
  if (schema.contains("enum") && !std::ranges::contains(schema["enum"], value)) {
    return value.dump() + " is none of " + schema["enum"].dump();
  }
  for (const auto& [key, part] : value.items()) {
    const json known = schema.value("properties", json::object());
    std::string wrong;
    if (value.is_array()) {
      wrong = WrongBy(document, schema["items"], part);
    } else if (known.contains(key)) {
      wrong = WrongBy(document, known[key], part);
    } else if (schema.contains("additionalProperties")) {
      wrong = WrongBy(document, schema["additionalProperties"], part);
    } else if (schema.contains("properties")) {
      wrong = "it is not in the schema";
    }
    if (value.is_structured() && !wrong.empty()) return key + ": " + wrong;
  }
  for (const json& key : schema.value("required", json::array())) {
    if (!value.contains(key)) return key.get<std::string>() + " is missing";
  }
  return {};
}

}  // namespace

TEST_CASE("OpenAPI: paths and methods are those of the route table") {
  std::set<std::string> table;
  for (const Route& route : AllRoutes())
    table.insert(fmt::format("{} {}", route.endpoint.method, route.endpoint.path));
  std::set<std::string> described;
  const json paths = Description()["paths"];
  for (const auto& [path, item] : paths.items()) {
    for (std::string method : KeysOf(item)) {
      std::ranges::transform(method, method.begin(), ::toupper);
      described.insert(method + " " + path);
    }
  }
  CHECK(described == table);
}

TEST_CASE("OpenAPI: each description appears at one operation") {
  std::size_t described = 0;
  const json paths = Description()["paths"];
  for (const json& item : paths) {
    for (const json& operation : item) described += operation.count("description");
  }
  CHECK(described == openapi::kDescriptions.size());
}

TEST_CASE("OpenAPI: the document is complete, and has everything to which it refers") {
  const json document = Description();
  CHECK(KeysOf(document) == std::set<std::string>{"components", "info", "openapi", "paths",
                                                  "security", "servers", "tags"});
  std::set<std::string> references;
  CollectReferences(document, references);
  CHECK(references.size() > 20);
  for (const std::string& reference : references) {
    CAPTURE(reference);
    CHECK(!Find(document, reference).is_null());
  }
  for (const auto& [name, schema] : document["components"]["schemas"].items()) {
    CAPTURE(name);
    CHECK(references.contains("#/components/schemas/" + name));
  }
  std::set<std::string> tags;
  for (const json& tag : document["tags"]) tags.insert(tag["name"]);
  std::set<std::string> ids;
  for (const auto& [path, item] : document["paths"].items()) {
    for (const auto& [method, operation] : item.items()) {
      CAPTURE(path, method);
      CHECK(ids.insert(operation["operationId"]).second);
      CHECK(std::regex_match(operation["operationId"].get<std::string>(),
                             std::regex("[a-z][a-zA-Z]+")));
      CHECK(!(method == "get" && operation.contains("requestBody")));
      CHECK(tags.contains(operation["tags"][0]));
      CHECK(!operation["summary"].get<std::string>().empty());
      for (const json& parameter : operation.value("parameters", json::array())) {
        if (parameter["in"] == "path") CHECK(parameter["description"] != "");
      }
    }
  }
}

TEST_CASE("OpenAPI: every example matches its schema") {
  const json document = Description();
  const auto check = [&document](const json& body) {
    for (const auto& [type, content] : body.items()) {
      if (type != "application/json") continue;
      REQUIRE(content.contains("example"));
      CAPTURE(content["example"].dump());
      CHECK(WrongBy(document, content["schema"], content["example"]) == "");
    }
  };
  for (const auto& [path, item] : document["paths"].items()) {
    for (const auto& [method, operation] : item.items()) {
      CAPTURE(path, method);
      check(operation["responses"]["200"]["content"]);
      if (operation.contains("requestBody")) check(operation["requestBody"]["content"]);
    }
  }
  for (const auto& [name, schema] : document["components"]["schemas"].items()) {
    CAPTURE(name);
    CHECK(WrongBy(document, schema, schema["examples"][0]) == "");
  }
}

TEST_CASE("OpenAPI: access rights are those of the route table") {
  const json paths = Description()["paths"];
  CHECK(paths["/auth"]["post"]["security"] == json::array());
  CHECK(paths["/nodes"]["get"]["security"] ==
        json::parse(R"([{"token": ["system"]}, {"key": ["system"]}])"));
  CHECK(!paths["/instances"]["get"].contains("security"));
  CHECK(paths["/instances"]["get"]["responses"].contains("401"));
  CHECK(paths["/instances/{ref}"]["get"]["responses"].contains("404"));
}

}  // namespace sf::api
