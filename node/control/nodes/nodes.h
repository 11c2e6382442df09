// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/control/context.h"
#include "node/types/node.h"

namespace sf::control {

/// Uses up the token of a machine that joins. After a refusal, the token stays valid.
///
/// If the database is closed, it admits the machine's address and `source`, from which its packets
/// come. It returns the database's clients then, and otherwise an empty text.
Result<std::string> AdmitNode(Context& context, const JoinRequest& request,
                              const std::string& source);

/// A drained node gets no new instances, and others copy the files that no undrained node has.
Result<void> SetDrained(Context& context, const NodeId& name, bool drained);

/// Deletes a node that is gone for good, with its instances. If it does come back, it counts as a
/// new node, and sets their disks aside. Without `force`, kConflict if it has the last copy of a
/// file, and is not lost.
Result<void> DeleteNode(Context& context, const NodeId& name, bool force);

}  // namespace sf::control
