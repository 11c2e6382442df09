// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>

#include "node/api/auth/ticket.h"
#include "node/protocols/byte_stream.h"
#include "node/store/cache/current_picture.h"

namespace sf::api {

/// Ends the streams of a key that is deleted or replaced, or has expired. Root on a node has no
/// key.
///
/// Thread: HTTP or worker (blocks).
class KeyWatch {
 public:
  static constexpr std::chrono::seconds kPeriod{3};

  explicit KeyWatch(store::CurrentPicture& rows);

  /// kUnauthorized if the ticket's key has ended.
  Result<void> Check(const Ticket& ticket) const;
  /// Returns `stream`, which now fails when the ticket's key ends. It may outlive this
  /// object.
  std::unique_ptr<ByteStream> Watch(const Ticket& ticket, std::unique_ptr<ByteStream> stream);
  /// Call every kPeriod, on one thread at a time. It reads the rows only if a stream is open.
  /// While the database is down, only an expiry ends a stream.
  void Sweep();

 private:
  struct Use;
  struct Uses;
  class Watched;

  store::CurrentPicture& rows_;
  const std::shared_ptr<Uses> uses_;
};

}  // namespace sf::api
