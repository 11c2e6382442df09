// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/api/openapi/shape.h"
#include "node/http/message.h"
#include "node/types/endpoints/endpoint.h"

// A read-only key sees the state of objects, but not their contents: user data, commands and their
// results, consoles, files, and the queries of URLs, which may be signed. The router applies these
// functions to every route, so no handler has to.
namespace sf::api {

/// Whether `endpoint` changes something, opens a way into a guest, or returns only contents.
bool NeedsFullKey(const endpoints::Operation& endpoint);

/// Removes the contents from a successful response in JSON, whose type is `shape`.
void HideContents(const Shape& shape, http::Response& response);

}  // namespace sf::api
