// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <string_view>
#include <utility>

// These texts of /openapi.json belong to no single endpoint.
namespace sf::api::openapi {

inline constexpr std::string_view kIntroduction =
    "A minimal cloud. Log in with `POST /auth` and send the token as `Authorization: Bearer …`. "
    "Clients that cannot do this can send the namespace and its key with each request, as HTTP "
    "Basic authentication. Any node accepts any request. Bodies are JSON objects, even for DELETE. "
    "A change with an unknown field returns 400. A successful request returns 200, with `null` if "
    "there is nothing "
    "to return. Requests that change something return immediately, unless they have the `wait` "
    "parameter. Objects in other namespaces return 404. While the database is unavailable, reads "
    "are served from a cache and have the header `Warning: 110`.";

struct QueryOption {
  std::string_view name;
  std::string_view type;
  std::string_view description;
};

inline constexpr auto kQueryOptions = std::to_array<QueryOption>({
    {"wait", "number",
     "Wait up to this many seconds (at most 3600) for the operation to finish. The status is 200 "
     "even after a failure or a timeout, so check the state in the response."},
    {"deleted", "boolean", "If false, a deleted object returns 404."},
});

/// An endpoint has the first tag with whose prefix its path begins.
struct Tag {
  std::string_view prefix;
  std::string_view name;
  std::string_view description = {};
};

inline constexpr auto kTags = std::to_array<Tag>({
    {"/auth", "namespaces", "Authentication: namespaces, keys and tokens."},
    {"/objects", "namespaces"},
    {"/instances", "instances", "Virtual machines."},
    {"/agentoperations", "instances"},
    {"/groups", "groups", "Sets of identical instances, kept at a given size."},
    {"/networks", "networks", "Virtual networks that span all nodes."},
    {"/images", "artifacts"},
    {"/named-snapshots", "instances"},
    {"/kept-disks", "instances"},
    {"/usage", "instances"},
    {"/streams", "instances"},
    {"/interfaces", "interfaces", "The NICs of instances."},
    {"/artifacts", "artifacts", "Versioned images, identified by their source."},
    {"/upload", "artifacts"},
    {"/label", "artifacts"},
    {"/blob", "blobs", "The files behind artifact versions."},
    {"/devices", "nodes"},
    {"/nodes", "nodes", "The machines, for administrators."},
    {"/members", "nodes"},
    {"/join", "nodes"},
    {"/", "service", "The service itself."},
});

inline constexpr auto kPathNames = std::to_array<std::pair<std::string_view, std::string_view>>({
    {"ref",
     "UUID or name; for an instance, also current:UUID with the UUID of its creation; for an "
     "artifact: UUID, source URL, or the name of an upload or label. An "
     "ambiguous name returns 400."},
    {"uuid", "UUID"},
    {"name", "The object's name"},
    {"key", "The name of the key"},
    {"email", "The e-mail address of the person"},
    {"other", "The name of the other namespace"},
    {"file", "The name of the file: app.js, app.css, …; for a move, manifest or a file in it"},
    {"move", "The ID of the move"},
    {"path", "chart.js, xterm.js, xterm.css, or a file of noVNC, such as novnc/core/rfb.js"},
    {"ticket", "From POST /instances/{ref}/ticket"},
    {"snapshot", "The name of the snapshot"},
    {"index", "The version number"},
    {"algorithm", "sha256 or sha512"},
    {"digest", "128 hexadecimal digits"},
    {"offset", "A number of bytes"},
    {"port", "The external port"},
    {"namespace", "The name of a namespace"},
    {"address", "IPv4 address"},
});

inline constexpr auto kStatuses = std::to_array<std::pair<int, std::string_view>>({
    {400, "The request is invalid; the message names the field."},
    {401, "The token is missing or has expired, or only the system namespace may do this."},
    {403, "Refused."},
    {404, "There is no such object, or it belongs to another namespace."},
    {406, "Not ready: the object is still being created. Nothing was changed; try again."},
    {409, "Not possible in the object's current state."},
    {413, "The request body is too large."},
    {426, "This path requires a WebSocket connection."},
    {503,
     "The database or a node is unavailable; the message says which. `Retry-After` says when to "
     "try again. It is absent if the change may have been made."},
    {507, "No node has enough capacity, or no address is free."},
});

}  // namespace sf::api::openapi
