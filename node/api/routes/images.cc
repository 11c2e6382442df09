// SPDX-License-Identifier: Apache-2.0
// /images lists everything that a disk can be made from, by the names that people type.
#include <string>
#include <vector>

#include "node/api/resources.h"
#include "node/base/text.h"
#include "node/control/images/image_names.h"
#include "node/types/codec.h"
#include "node/types/endpoints/images.h"

namespace sf::api::named_images {
namespace {

// Before an upload, sf takes each entry for a short name that no image may have. So the other
// images and the fallbacks come only with `all`.
Result<std::vector<ImageView>> List(Context& api, const Call& call, const ImageQuery& query) {
  const NamespaceId owner = TRY(control::ImageOwner(call.caller, query.name_space));
  if (query.all) return control::ListImages(api.control, owner);
  std::vector<ImageView> images;
  for (const auto& [name, image] : api.control.short_names) {
    if (image.is_fallback) continue;
    ImageView& view = images.emplace_back();
    view.name = name;
    view.origin = view.url = WithoutQueries(ToString(image));
  }
  return images;
}

Result<ImageView> Show(Context& api, const Call& call, const Scope& query) {
  const NamespaceId owner = TRY(control::ImageOwner(call.caller, query.name_space));
  return control::ShowImage(api.control, owner, call.names.at(0));
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kListImageNames, List);
  table.Add(endpoints::kGetImage, Show);
}

}  // namespace sf::api::named_images
