// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/types/change.h"
#include "node/types/endpoints/any_object.h"
#include "node/types/endpoints/endpoint.h"
#include "node/types/group.h"
#include "node/types/group_request.h"
#include "node/types/instance_view.h"
#include "node/types/port.h"
#include "node/types/scope.h"

namespace sf::endpoints {

inline constexpr Endpoint<ListScope, std::vector<GroupView>> kListGroups = {
    {.id = "listGroups",
     .method = kGet,
     .path = "/groups",
     .summary = "List your groups",
     .is_scoped = true}};

inline constexpr Endpoint<GroupCreate, GroupView> kCreateGroup = {
    {.id = "createGroup",
     .method = kPost,
     .path = "/groups",
     .summary = "Create a group. The cluster creates its instances, and replaces those that fail "
                "or disappear, with fresh disks.",
     .is_scoped = true,
     .errors = {409},
     .can_wait = true}};

inline constexpr Endpoint<Scope, GroupView> kGetGroup = {{.id = "getGroup",
                                                          .method = kGet,
                                                          .path = "/groups/{ref}",
                                                          .summary = "Get a group",
                                                          .can_wait = true}};

inline constexpr Endpoint<GroupChange, GroupView> kChangeGroup = {
    {.id = "changeGroup",
     .method = kPost,
     .path = "/groups/{ref}",
     .summary =
         "Update a group. Omitted fields are unchanged, and null removes a field of `instance`. "
         "Instances are replaced one at a time, each after the previous one is ready.",
     .errors = {409},
     .can_wait = true}};

inline constexpr Endpoint<GroupUpdate, ChangeView> kUpdateGroup = {
    {.id = "updateGroup",
     .method = kPut,
     .path = "/groups/{ref}",
     .summary = "Update a group to match a complete request. Members that differ are replaced one "
                "at a time.",
     .errors = {406, 409, 507}}};

inline constexpr Endpoint<Empty, std::vector<std::string>> kDeleteGroup = {
    {.id = "deleteGroup",
     .method = kDelete,
     .path = "/groups/{ref}",
     .summary = "Delete a group and its instances; returns their UUIDs",
     .example = R"(["0c44a2a5-0b6c-4d3a-9a3d-2f1f6b1f4c11"])"}};

inline constexpr Endpoint<Empty, GroupView> kRollGroup = {
    {.id = "rollGroup",
     .method = kPost,
     .path = "/groups/{ref}/roll",
     .summary = "Replace all instances one at a time, with fresh disks and the newest images",
     .can_wait = true}};

inline constexpr Endpoint<Empty, GroupView> kUndoGroupChange = {
    {.id = "undoGroupChange",
     .method = kPost,
     .path = "/groups/{ref}/undo",
     .summary = "Roll back to the last `instance` with which the group was complete",
     .errors = {409},
     .can_wait = true}};

inline constexpr Endpoint<TakeRequest, InstanceView> kTakeMember = {
    {.id = "takeMember",
     .method = kPost,
     .path = "/groups/{ref}/take",
     .summary = "Take a ready instance out of the group, which creates a replacement. The instance "
                "keeps its addresses and disks. 503 if none is ready. With ssh_key, its agent adds "
                "the key: see GET /instances/{ref}/agentoperations.",
     .latency = Latency::kGuest}};

inline constexpr Endpoint<PortCreate, PortView> kPublishGroupPort = {
    {.id = "publishGroupPort",
     .method = kPost,
     .path = "/groups/{ref}/ports",
     .summary =
         "Publish a port of a group, as for an instance. New connections are balanced across "
         "its ready instances.",
     .errors = {403, 409}}};

inline constexpr Endpoint<UnpublishRequest, void> kUnpublishGroupPort = {
    {.id = "unpublishGroupPort",
     .method = kDelete,
     .path = "/groups/{ref}/ports/{port}",
     .summary = "Close a published port, or a whole range like 60000-61000"}};

inline constexpr auto kListGroupEvents = EventsAt("/groups/{ref}/events");
inline constexpr auto kGroupMetadata = MetadataAt("/groups/{ref}/metadata/{key}");

}  // namespace sf::endpoints
