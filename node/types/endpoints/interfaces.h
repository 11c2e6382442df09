// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/types/endpoints/any_object.h"
#include "node/types/endpoints/endpoint.h"
#include "node/types/interface.h"
#include "node/types/port.h"

namespace sf::endpoints {

inline constexpr Endpoint<Empty, std::vector<InstancePortView>> kListInstancePorts = {
    {.id = "listInstancePorts",
     .method = kGet,
     .path = "/instances/{ref}/ports",
     .summary = "List the published ports of an instance"}};

inline constexpr Endpoint<InstancePortCreate, InstancePortView> kPublishInstancePort = {
    {.id = "publishInstancePort",
     .method = kPost,
     .path = "/instances/{ref}/ports",
     .summary =
         "Publish a port of an instance, at the floating gateway of its network, or at "
         "PUBLISH_ADDRESS if the cluster has one. 409 if the port is taken. A public port "
         "must be offered by the nodes (409), and granted to the namespace (403). A range at "
         "PUBLISH_ADDRESS must be granted, too. With from, "
         "a port that is already published keeps the fields that the request omits.",
     .errors = {403, 406, 409}}};

inline constexpr Endpoint<InstanceUnpublishRequest, void> kUnpublishInstancePort = {
    {.id = "unpublishInstancePort",
     .method = kDelete,
     .path = "/instances/{ref}/ports/{port}",
     .summary = "Close a published port, or a whole range like 60000-61000"}};

inline constexpr Endpoint<Empty, InterfaceView> kGetInterface = {{.id = "getInterface",
                                                                  .method = kGet,
                                                                  .path = "/interfaces/{uuid}",
                                                                  .summary = "Get an interface"}};

inline constexpr Endpoint<FloatRequest, void> kFloatInterface = {
    {.id = "floatInterface",
     .method = kPost,
     .path = "/interfaces/{uuid}/float",
     .summary = "Assign a floating address to the interface, or change its open ports and sources",
     .errors = {403, 406, 409, 507}}};

inline constexpr Endpoint<Empty, void> kDefloatInterface = {
    {.id = "defloatInterface",
     .method = kPost,
     .path = "/interfaces/{uuid}/defloat",
     .summary = "Release the floating address",
     .errors = {406, 409}}};

inline constexpr auto kInterfaceMetadata = MetadataAt("/interfaces/{uuid}/metadata/{key}");

}  // namespace sf::endpoints
