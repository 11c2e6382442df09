// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

#include "node/base/option_text.h"
#include "node/client/settings.h"
#include "node/protocols/http_client.h"

// sf --local: calls to the node on this host, through its Unix socket.
namespace sf::client {

/// The STORAGE_PATH of this host's node, as sf-node finds it: in the environment, in `config_file`,
/// or by default. kUnauthorized: this user may not read the file.
Result<std::filesystem::path> FindStorage(
    const Environment& environment, const std::filesystem::path& config_file = kDefaultConfigFile);

/// Whether this host seems to be a node. Any user can find that out.
bool IsOnNode(const Environment& environment);

/// Moves the fields in the JSON body of a GET to its query: the socket reads no such body.
void MoveFieldsToQuery(HttpRequest& request);

/// Sends `request` to the socket in `storage`. An error says why the socket cannot be used.
Result<HttpResponse> SendLocally(HttpClient& http, HttpRequest request,
                                 const std::filesystem::path& storage);

/// Aims `request` at `path` on the node's public port, which has the streams. The node is known by
/// its public key, so its certificate may have expired.
Result<void> AimAtPublicPort(HttpRequest& request, std::string_view path,
                             const std::filesystem::path& storage);

}  // namespace sf::client
