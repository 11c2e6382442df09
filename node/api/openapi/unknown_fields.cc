// SPDX-License-Identifier: Apache-2.0
#include "node/api/openapi/unknown_fields.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <string_view>

#include "node/api/query_options.h"
#include "node/base/text.h"
#include "node/base/typed_value.h"
#include "node/types/error.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxNameLength = 40;

/// A field that callers expect from another request or another API, and what to use instead.
struct MisplacedField {
  std::string_view name;
  std::string_view advice;
};

constexpr auto kMisplacedFields = std::to_array<MisplacedField>({
    {"disk_spec", "it is a response field; in a request, use disk"},
    {"dry_run", "this endpoint has no dry run; see POST /dry-run"},
    {"interfaces", "it is a response field; in a request, use network"},
    {"scopes", "use read_only to restrict a key"},
    {"snapshot", "to restore a snapshot, use …/restore"},
    {"soft", "to shut the guest down, use …/poweroffsoft"},
    {"tags", "use metadata.tags"},
    {"undo", "to undo a rebuild, use …/undo"},
});

std::string Join(const std::string& where, const std::string& name) {
  return fmt::format("{}{}{:.{}}", where, where.empty() ? "" : ".", name, kMaxNameLength);
}

Result<void> CheckUnknownField(const Shape& known, const std::string& where,
                               const std::string& name, const json& value, bool takes_namespace) {
  if (value.is_null()) return {};
  const std::string field = Join(where, name);
  const auto misplaced = std::ranges::find(kMisplacedFields, name, &MisplacedField::name);
  if (misplaced != kMisplacedFields.end()) {
    if (value == false) return {};  // The request does just that.
    return WrongField(field, "is not a known field; {}", misplaced->advice);
  }
  std::vector<std::string> names;
  if (takes_namespace) names.emplace_back("namespace");
  for (const FieldShape& each : known.fields) names.push_back(each.key);
  std::ranges::sort(names);
  const std::string near = NearestWord(names, Lowered(name.substr(0, kMaxNameLength)));
  return WrongField(field, "is not a known field{}",
                    near.empty() ? "" : "; did you mean " + near + "?");
}

/// Checks an object in which null is a value, so that a misspelt name cannot pass with it.
Result<void> CheckEachName(const Shape& known, const json& given, const std::string& where) {
  if (known.kind == Shape::Kind::kOneOf) return CheckEachName(*known.parts.front(), given, where);
  if (known.kind != Shape::Kind::kObject || !given.is_object()) return {};
  for (const auto& field : given.items()) {
    if (known.Find(field.key()) != nullptr) continue;
    return WrongField(Join(where, field.key()), "is not a known field; expected one of: {}",
                      fmt::join(known.fields | std::views::transform(&FieldShape::key), ", "));
  }
  return {};
}

// The limit on the depth of a body also limits this recursion.
Result<void> CheckPart(const Shape& known, const json& given, const std::string& where,
                       bool takes_namespace = false) {
  if (known.kind == Shape::Kind::kOneOf) return CheckPart(*known.parts.front(), given, where);
  if (known.kind == Shape::Kind::kList && given.is_array()) {
    for (std::size_t i = 0; i < given.size(); ++i)
      TRY(CheckPart(*known.parts.front(), given[i], fmt::format("{}[{}]", where, i)));
  }
  if (known.kind != Shape::Kind::kObject || !given.is_object()) return {};
  for (const auto& [name, value] : given.items()) {
    if (const FieldShape* const field = known.Find(name)) {
      if (field->rules.keeps_null) TRY(CheckEachName(*field->shape, value, Join(where, name)));
      TRY(CheckPart(*field->shape, value, Join(where, name)));
    } else if (!takes_namespace || name != "namespace") {
      TRY(CheckUnknownField(known, where, name, value, takes_namespace));
    }
  }
  return {};
}

Result<void> CheckQueryOfChange(const Route& route, const http::Request& request) {
  const bool takes_namespace = route.endpoint.TakesNamespace();
  for (const auto& [name, value] : request.query) {
    if (IsQueryOption(route, name)) continue;
    if (name == "wait")
      return WrongField(name, "is not supported: this request cannot wait; poll with GET");
    TRY(CheckPart(*route.request, {{name, value}}, "", takes_namespace));
    // The body of an upload is data, so its fields are in the query.
    if (route.endpoint.form != Form::kBytes)
      return WrongField(name, "must be in the request body, not in the query string");
  }
  return {};
}

}  // namespace

Result<void> CheckFieldNames(const Route& route, Call& call) {
  const bool takes_namespace = route.endpoint.TakesNamespace();
  if (route.endpoint.method != endpoints::kGet) {
    TRY(CheckQueryOfChange(route, call.request));
    return CheckPart(*route.request, call.body, "", takes_namespace);
  }
  for (const auto& [name, value] : call.request.query) {
    if (IsQueryOption(route, name)) call.body.erase(name);
  }
  if (const auto checked = CheckPart(*route.request, call.body, "", takes_namespace); !checked)
    call.warnings.push_back(checked.error().message);
  return {};
}

Result<void> CheckFieldNames(const Shape& known, const json& given, const std::string& where) {
  return CheckPart(known, given, where);
}

std::string ToWarningHeader(const std::vector<std::string>& warnings) {
  std::string header;
  for (std::string text : warnings) {
    std::ranges::replace_if(
        text, [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; }, '?');
    header += fmt::format("{}299 shakenfist \"{}\"", header.empty() ? "" : ", ", text);
  }
  return header;
}

}  // namespace sf::api
