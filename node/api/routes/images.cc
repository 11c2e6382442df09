// SPDX-License-Identifier: Apache-2.0
// /images lists everything that a disk can be made from, by the names that people type.
#include <string>
#include <vector>

#include "node/api/resources.h"
#include "node/base/text.h"
#include "node/control/images/image_names.h"
#include "node/types/codec.h"

namespace sf::api::named_images {
namespace {

Result<NamespaceId> OwnerOf(const Call& call) {
  NamespaceId owner(
      TRY(Fields(call.body).ObjectName("namespace")).value_or(call.caller.name_space.value));
  if (!call.caller.Owns(owner)) return Fail(Code::kNotFound, "namespace {:.63} not found", owner);
  return owner;
}

// Released clients take each entry for a short name that no image may have. So the other images
// and the fallbacks come only with `all`.
Answer List(Context& api, const Call& call) {
  const NamespaceId owner = TRY(OwnerOf(call));
  if (TRY(Fields(call.body).Flag("all", false)))
    return Json(ToApi(TRY(control::ListImages(api.control, owner))));
  std::vector<ImageView> images;
  for (const auto& [name, image] : api.control.short_names) {
    if (image.is_fallback) continue;
    ImageView& view = images.emplace_back();
    view.name = name;
    view.origin = view.url = WithoutQueries(ToString(image));
  }
  return Json(ToApi(images));
}

Answer Show(Context& api, const Call& call) {
  const auto images = TRY(control::ListImages(api.control, TRY(OwnerOf(call))));
  return Json(ToApi(TRY(control::FindImageIn(images, call.names.at(0)))));
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/images", List});
  table.push_back({"GET", "/images/{name}", Show});
}

}  // namespace sf::api::named_images
