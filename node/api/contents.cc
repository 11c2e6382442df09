// SPDX-License-Identifier: Apache-2.0
#include "node/api/contents.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/instance_view.h"

namespace sf::api {
namespace {

using nlohmann::json;
using SchemaAndField = std::pair<std::string_view, std::string_view>;

constexpr std::array kContentEndpoints = {endpoints::kGetConsoleLog.id, endpoints::kDownloadBlob.id,
                                          endpoints::kListAgentOperations.id,
                                          endpoints::kGetAgentOperation.id};

constexpr auto kContentFields = std::to_array<SchemaAndField>({
    {InstanceView::kSchema, "user_data"},
    {MemberCreate::kSchema, "user_data"},
    {LoginView::kSchema, "error"},  // cloud-init quotes the user data.
});

/// The rest of such an event's message, and its `error`, come from the guest, and may quote a
/// command or a file.
constexpr std::string_view kAgentFailure = "agent operation failed";

/// Returns the shape of a list's or a map's entry, or of the field `key`.
const Shape& ShapeOfPart(const Shape& shape, std::string_view key) {
  static const Shape any;
  if (const FieldShape* const field = shape.Find(key)) return *field->shape;
  return shape.parts.empty() ? any : *shape.parts.front();
}

void Hide(const Shape& shape, json& value) {
  if (value.is_string()) value = WithoutQueries(value.get_ref<const std::string&>());
  if (!value.is_structured()) return;
  if (shape.kind == Shape::Kind::kOneOf) return Hide(*shape.parts.front(), value);
  // The events of a follower are not in the shape of their endpoint, so their text must tell.
  if (value.contains("extra") && TextAt(value, "message").starts_with(kAgentFailure)) {
    value["message"] = kAgentFailure;
    if (value["extra"].contains("error")) value["extra"]["error"] = nullptr;
  }
  for (const auto& [key, part] : value.items()) {
    if (std::ranges::contains(kContentFields, SchemaAndField(shape.schema_name, key)))
      part = nullptr;
    Hide(ShapeOfPart(shape, key), part);
  }
}

}  // namespace

bool NeedsFullKey(const endpoints::Operation& endpoint) {
  return !endpoint.OnlyLooks() || std::ranges::contains(kContentEndpoints, endpoint.id);
}

void HideContents(const Shape& shape, http::Response& response) {
  if (const auto parts = std::exchange(response.parts, std::nullopt)) {
    while (response.body.size() < parts->bytes) parts->append(response.body);
  }
  json value = json::parse(response.body, nullptr, /*allow_exceptions=*/false);
  Hide(shape, value);
  response.body = JsonText(value);
}

}  // namespace sf::api
