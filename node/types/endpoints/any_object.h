// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string_view>
#include <vector>

#include "node/types/endpoints/endpoint.h"
#include "node/types/event.h"
#include "node/types/metadata.h"
#include "node/types/metadata_request.h"

// Several kinds of objects have these endpoints.
namespace sf::endpoints {

using EventsEndpoint = Endpoint<EventQuery, std::vector<EventView>>;

constexpr EventsEndpoint EventsAt(std::string_view path, Access access = Access::kUser) {
  return {{.id = "list{}Events",
           .method = kGet,
           .path = path,
           .summary = "List events, newest first",
           .access = access}};
}

struct MetadataEndpoints {
  Endpoint<Empty, MetadataView> get;
  Endpoint<MetadataEntryRequest, void> add;
  Endpoint<MetadataValueRequest, void> set;
  Endpoint<Empty, void> remove;
};

/// `entry` is the path of one entry, which ends in /metadata/{key}.
constexpr MetadataEndpoints MetadataAt(std::string_view entry, Access access = Access::kUser) {
  const std::string_view all = entry.substr(0, entry.rfind('/'));
  return {.get = {{.id = "get{}Metadata",
                   .method = kGet,
                   .path = all,
                   .summary = "Get the metadata",
                   .access = access}},
          .add = {{.id = "add{}Metadata",
                   .method = kPost,
                   .path = all,
                   .summary = "Set a metadata entry",
                   .access = access}},
          .set = {{.id = "set{}Metadata",
                   .method = kPut,
                   .path = entry,
                   .summary = "Set a metadata entry",
                   .access = access}},
          .remove = {{.id = "delete{}Metadata",
                      .method = kDelete,
                      .path = entry,
                      .summary = "Delete a metadata entry. A missing entry is not an error.",
                      .access = access}}};
}

}  // namespace sf::endpoints
