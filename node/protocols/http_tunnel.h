// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>

#include "node/protocols/byte_stream.h"
#include "node/protocols/http_client.h"

namespace sf {

/// The answer to a request to switch to another protocol. If `stream` is set, the server has
/// switched (101), and the stream is the connection. Otherwise, `response` is complete.
struct HttpSwitch {
  HttpResponse response;
  std::unique_ptr<ByteStream> stream;
};

/// Sends a request with the header "Upgrade", and waits for the answer. Errors are as of
/// HttpClient. A method or body is ignored: it is always a GET.
///
/// Thread: any (blocks).
Result<HttpSwitch> SwitchProtocol(const HttpRequest& request);

}  // namespace sf
