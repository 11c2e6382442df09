// SPDX-License-Identifier: Apache-2.0
#include "node/api/resources.h"

#include "node/types/codec.h"

namespace sf::api {

Result<NamespaceId> ConfirmedNamespace(const Call& call) {
  const Fields fields(call.body);
  const auto* confirm = fields.Any("confirm");
  if (confirm == nullptr || *confirm != true) {
    return Fail(Code::kInvalid,
                "this deletes everything of its kind in the namespace, so it needs confirm (sf: "
                "--confirm)");
  }
  const auto name = TRY(fields.ObjectName("namespace"));
  if (!name && call.caller.IsAdmin()) {
    return Fail(Code::kInvalid, "an administrator must name the namespace to delete in");
  }
  const NamespaceId name_space(name.value_or(call.caller.name_space.value));
  if (!call.caller.Owns(name_space)) {
    return Fail(Code::kUnauthorized, "namespace {:.63} is not yours", name_space);
  }
  return name_space;
}

Result<std::optional<NamespaceId>> ListedNamespace(const Call& call) {
  const auto name = TRY(Fields(call.body).ObjectName("namespace"));
  if (!name) return call.caller.IsAdmin() ? std::nullopt : std::optional(call.caller.name_space);
  if (call.caller.Owns(NamespaceId(*name))) return NamespaceId(*name);
  return Fail(Code::kNotFound, "namespace {:.63} not found", *name);
}

Answer AnswerWithChange(Context& api, const Call& call,
                        const std::function<Result<ChangeView>(control::Context&)>& change) {
  TRY(Fields(call.body).Flag("replace",
                             false));  // A wrong value is refused even if nothing differs.
  return Json(ToApi(TRY(RunOrTry(api, call, change))));
}

void AddMetadataRoutes(RouteTable& table, const std::string& path, store::MetadataTable where,
                       Result<Annotated> (*find)(Context&, const Call&), Access access,
                       decltype(&control::CheckMetadata) check) {
  const auto show = [find](Context& api, const Call& call) -> Answer {
    return FromRows(call, TRY(find(api, call)).metadata);
  };
  const auto change = [=](Context& api, const Call& call) -> Answer {
    const Annotated object = TRY(find(api, call));
    const Fields fields(call.body);
    const std::string key = call.names.size() > 1 ? call.names[1] : TRY(fields.Required("key"));
    std::optional<nlohmann::json> value;
    if (call.request.method != "DELETE") {
      if (fields.Any("value") == nullptr) return Fail(Code::kInvalid, "value is missing");
      TRY(check(key, value.emplace(*fields.Any("value"))));
    }
    TRY(object.holder.empty() ? store::UpdateMetadata(api.store, where, object.key, key, value)
                              : store::UpdateBlobMetadata(api.store, object.key, object.holder,
                                                          object.metadata, key, value));
    return Json(nullptr);
  };
  table.push_back({"GET", path + "/metadata", show, access});
  table.push_back({"POST", path + "/metadata", change, access});
  table.push_back({"PUT", path + "/metadata/{key}", change, access});
  table.push_back({"DELETE", path + "/metadata/{key}", change, access});
}

}  // namespace sf::api
