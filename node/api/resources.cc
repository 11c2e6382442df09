// SPDX-License-Identifier: Apache-2.0
#include "node/api/resources.h"

#include "node/types/codec.h"

namespace sf::api {

Result<Owners> ListedOwners(const Call& call, const ListScope& scope) {
  const std::optional<NamespaceId> owner =
      scope.name_space ? NamespaceId(*scope.name_space) : call.caller.DefaultScope();
  if (owner && !call.caller.Owns(*owner))
    return Fail(Code::kNotFound, "namespace {:.63} not found", *owner);
  if (!owner || !scope.children) return Owners{owner};
  const std::vector<NamespaceId> family = call.rows.picture->WithChildren(*owner);
  return Owners(family.begin(), family.end());
}

Result<void> SetMetadata(Context& api, const Call& call, const Annotated& object,
                         const MetadataEntryRequest& entry) {
  const auto read = [&](store::Store& store) -> Result<nlohmann::json> {
    if (!object.holder.empty()) return WrongField("expect", "is not supported for blobs");
    nlohmann::json current;
    TRY(store::EditMetadata(store, object.table, object.key, entry.key,
                            [&current](const nlohmann::json& value) {
                              if (!value.is_null()) current["value"] = value;
                              return value;
                            }));
    return current;
  };
  return IfExpected(
      api.control, call, {"the metadata " + entry.key, read}, [&](control::Context& context) {
        return control::SetMetadata(context, object, entry.key, std::make_optional(entry.value));
      });
}

}  // namespace sf::api
