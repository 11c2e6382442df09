// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <memory>

#include "node/api/auth/ticket.h"
#include "node/protocols/byte_stream.h"
#include "node/store/access/namespace_store.h"
#include "node/store/cache/current_picture.h"

namespace sf::api {

/// Ends the streams of deleted keys. Those of a replaced or expired key stay, so that jobs outlive
/// a change of their key. Root on a node has no key.
///
/// Thread: HTTP or worker (blocks).
class KeyWatch {
 public:
  static constexpr std::chrono::seconds kPeriod{3};

  KeyWatch(store::CurrentPicture& rows, const store::NamespaceStore& namespaces);

  /// kUnauthorized if the ticket's key was deleted.
  Result<void> Check(const Ticket& ticket) const;
  /// Returns `stream`, which now fails when the ticket's key is deleted. It may outlive this
  /// object.
  std::unique_ptr<ByteStream> Watch(const Ticket& ticket, std::unique_ptr<ByteStream> stream);
  /// Call every kPeriod, on one thread at a time. It reads the rows only if a stream is open, and
  /// ends nothing while the database is away.
  void Sweep();

 private:
  struct Use;
  struct Uses;
  class Watched;

  /// After a replacement, `use` gets the new nonce.
  bool IsDeleted(const store::FreshRows& rows, Use& use) const;

  store::CurrentPicture& rows_;
  const store::NamespaceStore& namespaces_;
  const std::shared_ptr<Uses> uses_;
};

}  // namespace sf::api
