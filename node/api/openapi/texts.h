// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <string_view>
#include <utility>

// These texts of /openapi.json belong to no single endpoint.
namespace sf::api::openapi {

inline constexpr std::string_view kIntroduction =
    "A minimal cloud. Log in with `POST /auth` and send the token as `Authorization: Bearer …`. "
    "Clients that cannot do this can send the namespace and its key with each call, as HTTP Basic "
    "authentication. Any node answers any call. Bodies are JSON objects, also those of DELETE. "
    "Unknown fields are ignored. A successful call returns 200, with `null` if there is nothing to "
    "return. Calls that change something return at once, unless they have the parameter `wait`. "
    "Objects of other namespaces are 404. While the database is away, answers to reads "
    "come from a cache and have the header `Warning: 110`.";

struct QueryOption {
  std::string_view name;
  std::string_view type;
  std::string_view description;
};

inline constexpr auto kQueryOptions = std::to_array<QueryOption>({
    {"wait", "number",
     "Respond when the work has ended, or after so many seconds, at most 3600. The response is a "
     "200 also after a failure or a timeout, so read its state."},
    {"deleted", "boolean", "With false, a deleted object is a 404."},
});

/// An endpoint has the first tag with whose prefix its path begins.
struct Tag {
  std::string_view prefix;
  std::string_view name;
  std::string_view description = {};
};

inline constexpr auto kTags = std::to_array<Tag>({
    {"/auth", "namespaces", "Who you are: namespaces, their keys and tokens."},
    {"/objects", "namespaces"},
    {"/instances", "instances", "Virtual machines."},
    {"/agentoperations", "instances"},
    {"/groups", "groups", "Instances that are kept at a number."},
    {"/networks", "networks", "Virtual networks over all nodes."},
    {"/images", "artifacts"},
    {"/named-snapshots", "instances"},
    {"/usage", "instances"},
    {"/streams", "instances"},
    {"/interfaces", "interfaces", "The NICs of instances."},
    {"/artifacts", "artifacts", "Images by where they come from, in versions."},
    {"/upload", "artifacts"},
    {"/label", "artifacts"},
    {"/blob", "blobs", "The file of each version of an artifact."},
    {"/devices", "nodes"},
    {"/nodes", "nodes", "The machines, for administrators."},
    {"/members", "nodes"},
    {"/join", "nodes"},
    {"/", "service", "The service itself."},
});

inline constexpr auto kPathNames = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"ref",
     "UUID or name; for an artifact UUID, source URL, or the name of an upload or label. A name "
     "that several objects have is 400."},
    {"uuid", "UUID"},
    {"name", "Its name"},
    {"key", "The name of the key"},
    {"other", "The name of the other namespace"},
    {"file", "app.js, app.css, …"},
    {"path", "chart.js, xterm.js, xterm.css, or a file of noVNC, such as novnc/core/rfb.js"},
    {"ticket", "From POST /instances/{ref}/ticket"},
    {"snapshot", "The name of the snapshot"},
    {"index", "The number of the version"},
    {"algorithm", "sha256 or sha512"},
    {"digest", "128 hexadecimal digits"},
    {"offset", "A number of bytes"},
    {"port", "The outside port"},
    {"namespace", "The name of a namespace"},
    {"address", "IPv4 address"},
});

inline constexpr auto kStatuses = std::to_array<std::pair<int, std::string_view>>({
    {400, "The request is wrong; the message names the field."},
    {401, "The token is missing or has expired, or only the namespace system may do this."},
    {403, "Refused."},
    {404, "There is no such object, or it belongs to another namespace."},
    {406, "Too early: the object is still being created. Nothing was changed; try again."},
    {409, "Not possible in the object's present state."},
    {413, "The body is larger than the limit."},
    {426, "This path only speaks WebSocket."},
    {503,
     "The database or a node does not answer; the message names it. `Retry-After` says when to try "
     "again. It is absent if the change may have been made."},
    {507, "No node has room, or no address is free."},
});

}  // namespace sf::api::openapi
