// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/base/address_block.h"
#include "node/http/message.h"
#include "node/http/request_head.h"

namespace sf::http {

struct Reply {
  std::string bytes;  ///< status line, headers and body, as sent
  bool keep_alive = false;
  std::optional<BodyParts> parts = {};      ///< follow `bytes`
  std::optional<BodyStream> stream = {};    ///< follows `bytes`
  std::shared_ptr<Tunnel> tunnel = {};      ///< the same
  std::shared_ptr<Deferred> deferred = {};  ///< instead of all else
};

/// Converts a request of `peer` for a handler, without its body. Moves the texts out of `head`.
Request ToRequest(RequestHead& head, const std::string& peer,
                  const std::vector<AddressBlock>& proxies);

/// Calls `handler` in the scope of the request, and logs the call. An exception becomes a 500.
Response Respond(const Request& request, const Handler& handler);

/// Answers `request` with `handler`. `without_body` is for HEAD.
Reply Answer(const Request& request, bool without_body, bool keep_alive, const Handler& handler);

/// Encodes `response`. An empty `request_id` is replaced by a new one.
Reply ToReply(Response response, const std::string& request_id, bool without_body, bool keep_alive);

}  // namespace sf::http
