// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/base/result.h"
#include "node/protocols/byte_stream.h"

namespace sf::http {

using Headers = std::vector<std::pair<std::string, std::string>>;

/// Receives the data of a body in pieces. An error ends the transfer.
using ByteSink = std::function<Result<void>(std::string_view)>;

/// One request, read completely, also the body of a GET. For uploads, see read_body.
struct Request {
  std::string method;  ///< HEAD arrives as GET; its answer is sent without the body.
  std::string path;    ///< Up to the '?', still percent-encoded: the router decodes each segment.
  std::map<std::string, std::string> query;  ///< Decoded; the first value of a name counts.
  std::string target;                        ///< Path and query as received, to forward them.
  Headers headers;
  std::string body;
  /// Set if the body was not read yet and may have any size; `body` is then empty. Passes all of it
  /// to the sink. If the handler does not call it, the connection is closed after the answer.
  std::function<Result<void>(const ByteSink&)> read_body;
  std::string remote_address;  ///< Of the client: see ClientOf().
  std::string request_id;      ///< From X-Request-ID if that is valid, or a new one.
  bool from_root = false;      ///< It came through the local socket, and needs no key.

  /// The first header called `name`, ignoring case; empty if there is none.
  std::string_view Header(std::string_view name) const;
  /// Whether If-None-Match has this ETag, compared weakly: proxies that compress add "W/".
  bool HasCached(std::string_view tag) const;
};

/// A body that is never in memory as a whole.
struct BodyStream {
  std::uint64_t bytes = 0;
  /// Writes exactly `bytes` to the sink. An error before the first byte becomes the answer. After
  /// that, the connection can only be closed, and the client sees an incomplete body.
  std::function<Result<void>(const ByteSink&)> write;
};

/// A large body of parts that exist already. It is put together while it is sent, so a slow client
/// holds little memory.
struct BodyParts {
  std::uint64_t bytes = 0;
  /// Appends the next part. It is called until `bytes` were appended.
  std::function<void(std::string&)> append;
};

/// The other end of a connection that is no longer HTTP after its answer.
struct Tunnel {
  std::unique_ptr<ByteStream> target;
  /// The client speaks WebSocket here. Otherwise, its bytes are passed on as they are.
  bool web_socket = true;
  std::shared_ptr<void> held = {};  ///< destroyed when the connection ends
};

class Deferred;

struct Response {
  int status = 200;
  std::string body = {};
  std::string content_type = "application/json";
  Headers headers = {};
  std::optional<BodyParts> parts = {};    ///< instead of `body`
  std::optional<BodyStream> stream = {};  ///< the same
  std::shared_ptr<Tunnel> tunnel = {};    ///< with status 101 only
  /// `body` is sent with gzip if the client takes that. Not for secrets, whose length would tell.
  bool compressible = false;
  std::shared_ptr<Deferred> deferred = {};  ///< instead of all else; not for uploads
};

using Handler = std::function<Response(const Request&)>;

/// An error in the format of this API: see ErrorBody().
Response ErrorResponse(int status, Error error);
Response ErrorResponse(int status, std::string_view message);

/// Compares names as HTTP does: ignores the case of ASCII letters.
bool EqualIgnoringCase(std::string_view a, std::string_view b);

/// Decodes the %-escapes of a query: a plus means a space, and an invalid escape is not changed.
std::string DecodeFormText(std::string_view text);

}  // namespace sf::http
