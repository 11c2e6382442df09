// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "node/model/instance.h"
#include "node/store/event_store.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// Records which predecessor an undo would bring back. The row of that predecessor stays for as
/// long. A node withdraws the offer before it deletes the disks, which changes the version of the
/// instance. So either an undo gets the disks, or it is refused before anything ends.
///
/// Thread: HTTP or worker (blocks).
class UndoStore {
 public:
  UndoStore(Database& database, EventStore& events) : database_(database), events_(events) {}

  /// Offers `old` to its successor for the time that its node has set. Returns these seconds, which
  /// are 0 if the node keeps no disks.
  Result<std::int64_t> Offer(const Instance& old, const InstanceId& successor);
  /// Returns a replaced instance with the interfaces that it had in the end.
  Result<Instance> FindReplaced(const InstanceId& old) const;

  /// Ends the offer of `old`, if there is one. An event gives its owner the reason.
  Result<void> Withdraw(const InstanceId& old, const std::string& reason);
  /// Ends the offers whose time is over, or whose node was deleted.
  Result<void> WithdrawExpired();

  /// Returns whether an instance has the disks of `old`, is about to get them, or is offered them.
  Result<bool> AreDisksWanted(const InstanceId& old) const;

 private:
  Database& database_;
  EventStore& events_;
};

/// Whether the node of the replaced instance `old` has missed its heartbeats. The owner cannot undo
/// the rebuild meanwhile, so the old disks get no tombstone, and go to lost-found.
Result<bool> IsOnSilentNode(Session& session, const InstanceId& old);

/// Offers `old` to `successor` for this many seconds from now. Returns false unless
/// UndoStore::Offer() has recorded `old`.
Result<bool> OfferUndo(Session& session, const InstanceId& old, const InstanceId& successor,
                       std::int64_t seconds);

}  // namespace sf::store
