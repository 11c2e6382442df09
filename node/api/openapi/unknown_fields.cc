// SPDX-License-Identifier: Apache-2.0
#include "node/api/openapi/unknown_fields.h"

#include <algorithm>

#include "node/api/query_options.h"
#include "node/base/text.h"
#include "node/base/typed_value.h"
#include "node/types/error.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::size_t kMostWarnings = 10;
constexpr std::size_t kLongestName = 40;

/// Turns "Dry-Run" into "dryrun".
std::string LettersOf(std::string_view name) {
  std::string letters = Lowered(name);
  std::erase_if(letters, [](char c) { return c == '-' || c == '_' || c == ' '; });
  return letters;
}

void Respell(const char* field, json& body) {
  std::vector<std::string> others;
  for (const auto& [name, value] : body.items()) {
    if (name != field && LettersOf(name) == LettersOf(field)) others.push_back(name);
  }
  for (const std::string& name : others) {
    if (body[field].is_null() || body[field] == false) body[field] = body[name];
    body.erase(name);
  }
}

// The limit on the depth of a body also limits this recursion.
void WarnOfUnknown(const Shape& known, const json& given, const std::string& where,
                   const Call& call, bool takes_namespace = false) {
  if (known.kind == Shape::Kind::kOneOf) WarnOfUnknown(*known.parts.front(), given, where, call);
  if (known.kind == Shape::Kind::kList && given.is_array()) {
    for (const json& entry : given) WarnOfUnknown(*known.parts.front(), entry, where, call);
  }
  if (known.kind != Shape::Kind::kObject || !given.is_object()) return;
  for (const auto& [name, value] : given.items()) {
    if (takes_namespace && name == "namespace") continue;
    if (const FieldShape* const field = known.Find(name)) {
      WarnOfUnknown(*field->shape, value, where + name + ".", call);
    } else if (!value.is_null() && call.warnings.size() < kMostWarnings) {
      std::vector<std::string> names;
      if (takes_namespace) names.emplace_back("namespace");
      for (const FieldShape& each : known.fields) names.push_back(each.key);
      std::ranges::sort(names);
      const std::string typed = name.substr(0, kLongestName);
      const std::string near = NearestWord(names, Lowered(typed));
      call.warnings.push_back(fmt::format("unknown field {}{} is ignored{}", where, typed,
                                          near.empty() ? "" : "; did you mean " + near + "?"));
    }
  }
}

/// Refuses a `dry_run` that the handler would ignore, because it would then make the real change.
Result<void> CheckDryRun(const Shape& known, const Call& call) {
  const auto is_dry_run = [](const std::string& name) { return LettersOf(name) == "dryrun"; };
  for (const auto& [name, value] : call.request.query) {
    if (is_dry_run(name) && value != "false")
      return WrongField("dry_run", "must be in the request body, not in the query string");
  }
  if (known.Find("dry_run") != nullptr) return {};
  for (const auto& [name, value] : call.body.items()) {
    if (is_dry_run(name) && !value.is_null() && value != false)
      return WrongField("dry_run", "is not supported by this endpoint{}",
                        call.request.path == "/dry-run"
                            ? ", which changes nothing anyway"
                            : "; POST /dry-run supports more operations");
  }
  return {};
}

/// Refuses a misspelt end of a key, because the key would then last for ever.
Result<void> CheckExpiry(const Shape& known, const json& body) {
  if (known.Find("expires_in") == nullptr) return {};
  for (const auto& [name, value] : body.items()) {
    if (known.Find(name) != nullptr || value.is_null() || !LettersOf(name).starts_with("expir"))
      continue;
    return WrongField(
        name.substr(0, kLongestName),
        "is not a known field; use expires_in (seconds from now) or expiry (seconds since 1970)");
  }
  return {};
}

}  // namespace

Result<void> CheckFieldNames(const Route& route, Call& call) {
  const Shape& known = *route.request;
  if (call.request.method != "GET") TRY(CheckDryRun(known, call));
  TRY(CheckExpiry(known, call.body));
  for (const char* const field : {"read_only", "dry_run"}) {
    if (known.Find(field) != nullptr) Respell(field, call.body);
  }
  bool has_query_fields = false;
  for (const auto& [name, value] : call.request.query) {
    if (name == "wait" && !route.endpoint.can_wait && call.request.method != "GET" &&
        known.Find("wait") == nullptr) {
      call.warnings.emplace_back("wait has no effect: this request cannot wait; poll with GET");
    } else if (!IsQueryOption(route, name)) {
      has_query_fields = true;
    } else if (call.request.method == "GET") {
      call.body.erase(name);
    }
  }
  WarnOfUnknown(known, call.body, "", call, route.endpoint.TakesNamespace());
  if (call.request.method != "GET" && has_query_fields) {
    call.warnings.emplace_back(
        "the query string has no effect: send its fields in the request body");
  }
  return {};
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
