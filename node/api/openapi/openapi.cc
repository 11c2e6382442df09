// SPDX-License-Identifier: Apache-2.0
#include "node/api/openapi/openapi.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "node/api/contents.h"
#include "node/api/openapi/descriptions.h"
#include "node/api/openapi/schemas.h"
#include "node/api/openapi/texts.h"
#include "node/api/query_options.h"
#include "node/base/text.h"
#include "node/types/endpoints/service.h"

namespace sf::api {
namespace openapi {
namespace {

using endpoints::Operation;
using nlohmann::ordered_json;

bool HasQuery(const Operation& endpoint) {
  return endpoint.method == endpoints::kGet || endpoint.form == Form::kBytes;
}

ordered_json Parameters(const Route& route, Schemas& schemas) {
  const ordered_json text = {{"type", "string"}};
  const std::string_view path = route.endpoint.path;
  ordered_json parameters = ordered_json::array();
  for (auto at = path.find('{'); at != std::string_view::npos; at = path.find('{', at + 1)) {
    const std::string_view name = path.substr(at + 1, path.find('}', at) - at - 1);
    ordered_json parameter = {
        {"name", name}, {"in", "path"}, {"required", true}, {"description", ""}, {"schema", text}};
    for (const auto& [known, description] : kPathNames) {
      if (known == name) parameter["description"] = description;
    }
    parameters.push_back(std::move(parameter));
  }
  if (HasQuery(route.endpoint)) {
    for (const FieldShape& field : route.request->fields)
      parameters.push_back({{"name", field.key},
                            {"in", "query"},
                            {"schema", schemas.Of(field, Direction::kRequest)}});
  }
  for (const auto& [name, type, description] : kQueryOptions) {
    if (!IsQueryOption(route, name)) continue;
    parameters.push_back({{"name", name},
                          {"in", "query"},
                          {"description", description},
                          {"schema", {{"type", type}}}});
  }
  if (route.endpoint.has_etag)
    parameters.push_back({{"name", "If-None-Match"}, {"in", "header"}, {"schema", text}});
  return parameters;
}

ordered_json ContentOfBytes(std::string_view media_type) {
  ordered_json schema = {{"type", "string"}};
  if (media_type == "application/octet-stream") schema["format"] = "binary";
  return {{media_type, {{"schema", schema}}}};
}

ordered_json ContentOfJson(const ordered_json& schema, const ordered_json& example) {
  return {{"application/json", {{"schema", schema}, {"example", example}}}};
}

ordered_json RequestBody(const Route& route, Schemas& schemas) {
  if (route.endpoint.form == Form::kBytes)
    return {{"required", true}, {"content", ContentOfBytes("application/octet-stream")}};
  const ordered_json schema = schemas.Of(*route.request, Direction::kRequest);
  return {{"required", schema.contains("$ref") || schema.contains("required")},
          {"content", ContentOfJson(schema, ExampleOf(*route.request, Direction::kRequest))}};
}

/// Returns the endpoint's own errors, and those that all similar ones have.
std::set<int> ErrorsOf(const Route& route) {
  const Operation& endpoint = route.endpoint;
  std::set<int> errors(endpoint.errors.begin(), endpoint.errors.end());
  errors.erase(0);
  if (endpoint.path.contains('{')) errors.insert({400, 404});
  if (!route.request->fields.empty()) errors.insert(400);
  if (endpoint.access == Access::kPublic) return errors;
  errors.insert({401, 503});
  if (NeedsFullKey(endpoint)) errors.insert(403);
  return errors;
}

ordered_json Answers(const Route& route, Schemas& schemas) {
  const Operation& endpoint = route.endpoint;
  ordered_json done = {{"description", "Done"}};
  if (endpoint.media_type.empty()) {
    done["content"] =
        ContentOfJson(schemas.Of(*route.answer, Direction::kAnswer),
                      endpoint.example.empty() ? ExampleOf(*route.answer, Direction::kAnswer)
                                               : ordered_json::parse(endpoint.example));
  } else {
    done["content"] = ContentOfBytes(endpoint.media_type);
  }
  if (route.dry_run_answer != nullptr) {
    // A choice of two schemas would make each real answer awkward in a generated client.
    done["description"] = "Done. With dry_run, the response has the schema in x-dry-run.";
    done["x-dry-run"] = schemas.Of(*route.dry_run_answer, Direction::kAnswer);
  }
  if (endpoint.id == endpoints::kListEvents.id) {
    done["description"] = "Done. With after, the response has the schema in x-after.";
    done["x-after"] = schemas.Of(*ShapeOf<EventPage>(), Direction::kAnswer);
  }
  ordered_json answers = {{"200", done}};
  if (endpoint.has_etag) {
    answers["200"]["headers"]["ETag"]["schema"]["type"] = "string";
    answers["304"]["description"] = "Nothing has changed since the ETag in If-None-Match.";
  }
  for (const int status : ErrorsOf(route))
    answers[std::to_string(status)] = {{"$ref", fmt::format("#/components/responses/{}", status)}};
  return answers;
}

std::string_view TagOf(const Operation& endpoint) {
  return std::ranges::find_if(kTags,
                              [&](const Tag& tag) { return endpoint.path.starts_with(tag.prefix); })
      ->name;
}

/// Turns "get{}Metadata" into "getInstanceMetadata" for an endpoint below /instances.
std::string IdOf(const Operation& endpoint) {
  std::string noun(TagOf(endpoint));
  noun.pop_back();
  noun.front() = static_cast<char>(std::toupper(noun.front()));
  return fmt::format(fmt::runtime(endpoint.id), noun);
}

ordered_json Security(const ordered_json& roles) {
  return ordered_json::array({{{"token", roles}}, {{"key", roles}}});
}

ordered_json Describe(const Route& route, Schemas& schemas) {
  const Operation& endpoint = route.endpoint;
  ordered_json operation = {
      {"tags", {TagOf(endpoint)}}, {"summary", endpoint.summary}, {"operationId", IdOf(endpoint)}};
  if (const auto description = std::ranges::find(kDescriptions, endpoint.id, &Description::id);
      description != kDescriptions.end())
    operation["description"] = description->text;
  if (ordered_json parameters = Parameters(route, schemas); !parameters.empty())
    operation["parameters"] = std::move(parameters);
  if (endpoint.method != endpoints::kGet && !route.request->fields.empty())
    operation["requestBody"] = RequestBody(route, schemas);
  operation["responses"] = Answers(route, schemas);
  if (endpoint.access == Access::kPublic) operation["security"] = ordered_json::array();
  if (endpoint.access == Access::kAdmin)
    operation["security"] = Security(ordered_json::array({"system"}));
  return operation;
}

ordered_json Components(Schemas& schemas) {
  const ordered_json error = schemas.Of(*ShapeOf<ErrorView>(), Direction::kAnswer);
  ordered_json responses;
  for (const auto& [status, text] : kStatuses) {
    const auto example =
        ordered_json::parse(ErrorBody(status, {.message = std::string(text)}).dump());
    responses[std::to_string(status)] = {{"description", text},
                                         {"content", ContentOfJson(error, example)}};
  }
  const ordered_json token = {{"type", "http"}, {"scheme", "bearer"}, {"bearerFormat", "JWT"}};
  const ordered_json key = {
      {"type", "http"}, {"scheme", "basic"}, {"description", "The namespace and its key"}};
  return {{"schemas", schemas.named()},
          {"responses", responses},
          {"securitySchemes", {{"token", token}, {"key", key}}}};
}

ordered_json Document(const std::vector<Route>& routes) {
  Schemas schemas;
  // Some answers repeat a part of a request, whose fields must stay optional.
  for (const Route& route : routes) schemas.Of(*route.request, Direction::kRequest);
  ordered_json paths;
  for (const Route& route : routes)
    paths[std::string(route.endpoint.path)][Lowered(route.endpoint.method)] =
        Describe(route, schemas);
  ordered_json tags;
  for (const Tag& tag : kTags) {
    if (!tag.description.empty())
      tags.push_back({{"name", tag.name}, {"description", tag.description}});
  }
  const ordered_json info = {{"title", "Shaken Fist"},
                             {"version", "1"},
                             {"license", {{"name", "Apache-2.0"}, {"identifier", "Apache-2.0"}}},
                             {"description", kIntroduction}};
  return {{"openapi", "3.1.0"},
          {"info", info},
          {"servers", {{{"url", "/"}}}},
          {"security", Security(ordered_json::array())},
          {"tags", tags},
          {"paths", paths},
          {"components", Components(schemas)}};
}

}  // namespace
}  // namespace openapi

std::string DescribeApi(const std::vector<Route>& routes) {
  return openapi::Document(routes).dump(1);
}

}  // namespace sf::api
