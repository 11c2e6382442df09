// SPDX-License-Identifier: Apache-2.0
// /images: all that a disk can be made from, by the names that people type.
#include <string>
#include <vector>

#include "node/api/resources.h"
#include "node/base/text.h"
#include "node/control/image_names.h"
#include "node/types/codec.h"

namespace sf::api::named_images {
namespace {

Result<std::vector<ImageView>> ImagesFor(Context& api, const Call& call) {
  const NamespaceId owner(
      TRY(Fields(call.body).ObjectName("namespace")).value_or(call.caller.name_space.value));
  if (!call.caller.Owns(owner)) return Fail(Code::kNotFound, "namespace {:.63} not found", owner);
  return control::ListImages(api.control, owner);
}

// Released clients take each entry for a short name, so the other images come only with `all`.
Answer List(Context& api, const Call& call) {
  if (TRY(Fields(call.body).Flag("all", false))) return Json(ToApi(TRY(ImagesFor(api, call))));
  std::vector<ImageView> images;
  for (const auto& [name, image] : api.control.short_names) {
    ImageView& view = images.emplace_back();
    view.name = name;
    view.origin = view.url = WithoutQueries(ToString(image));
  }
  return Json(ToApi(images));
}

Answer Show(Context& api, const Call& call) {
  return Json(ToApi(TRY(control::FindImageIn(TRY(ImagesFor(api, call)), call.names.at(0)))));
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/images", List});
  table.push_back({"GET", "/images/{name}", Show});
}

}  // namespace sf::api::named_images
