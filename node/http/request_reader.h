// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>

#include "node/base/result.h"
#include "node/http/request_head.h"
#include "node/http/socket.h"

namespace sf::http {

/// Reads one request after another from a connection: the head, then exactly the bytes of its body,
/// for any method (clients of this API send JSON with GET and DELETE).
/// After an error, the start of the next request is unknown, so the connection must be closed.
///
/// It never waits, except in StreamBody(): a slow client uses no thread.
///
/// Thread: as the socket's.
class RequestReader {
 public:
  explicit RequestReader(Socket& socket) : socket_(socket) {}

  /// The next head; nothing if it has not arrived completely.
  Result<std::optional<RequestHead>> ReadHead(std::size_t limit);

  /// Prepares to read the body that `head` announces, of at most `limit` bytes.
  Result<void> BeginBody(const RequestHead& head, std::size_t limit);
  /// Appends what has arrived of it to `body`, up to `most` bytes. True at the end of the body.
  Result<bool> ReadBody(std::string& body, std::size_t most);
  /// Passes the body to `sink` in pieces. Each must arrive within `patience`.
  Result<void> StreamBody(const ByteSink& sink, std::chrono::milliseconds patience);

  /// Whether some of the next data was read already.
  bool HasBuffered() const { return !buffer_.empty(); }
  std::size_t buffered() const { return buffer_.capacity(); }
  std::string TakeBuffered() { return Take(buffer_.size()); }

 private:
  enum class Part { kBytes, kChunkSize, kChunkEnd, kTrailers, kEnd };

  /// Each reads one part, or a piece of it. False if more data must arrive first.
  Result<bool> ReadPart(std::string& body, std::size_t most);
  Result<bool> ReadLine(const std::string& line);
  /// A line up to CRLF, which is removed.
  Result<std::optional<std::string>> TakeLine(std::size_t limit);
  /// Everything up to and including `end`. kTooLarge if that is not within the next `limit` bytes.
  Result<std::optional<std::string>> TakeThrough(std::string_view end, std::size_t limit);
  std::string Take(std::size_t count);

  Socket& socket_;
  std::string buffer_;  // received, but not taken yet
  std::size_t searched_ = 0;

  // The state of the body.
  Part part_ = Part::kEnd;
  bool chunked_ = false;
  std::size_t left_ = 0;     // of the chunk, or of the whole body
  std::size_t allowed_ = 0;  // for further chunks
  int trailers_ = 0;
};

}  // namespace sf::http
