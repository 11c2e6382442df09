// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <future>
#include <thread>

#include "node/http/message.h"

namespace sf::http {

/// Runs a streamed body up to its first piece. An error before that piece can still become the
/// answer, although cpp-httplib sends the head before it asks for the body. The stream runs on a
/// thread of its own, where it waits for its sink.
///
/// Thread: any, one at a time.
class BegunStream {
 public:
  explicit BegunStream(BodyStream stream);
  /// Ends a stream that was not sent.
  ~BegunStream();
  BegunStream(const BegunStream&) = delete;
  BegunStream& operator=(const BegunStream&) = delete;

  /// Waits for the first piece, or for the error that comes instead. Call it once.
  Result<void> AwaitFirstPiece();
  /// Writes the whole body to `sink`. Only the first call can succeed.
  Result<void> SendTo(ByteSink sink);

 private:
  void Run(const BodyStream& stream);

  std::promise<Result<void>> first_piece_;
  std::future<Result<void>> first_piece_seen_ = first_piece_.get_future();
  std::promise<ByteSink> sink_;
  std::future<ByteSink> sink_given_ = sink_.get_future();
  Result<void> outcome_;  // It is valid once the thread has ended.
  std::thread thread_;
};

}  // namespace sf::http
