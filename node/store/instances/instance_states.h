// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "node/base/id.h"
#include "node/store/sql/database.h"

namespace sf::store {

/// An instance gets from one state to another by these transitions.
///
///     initial -> creating -> created -> delete-wait -> deleted
///
/// Each of the first three states can become error or delete-wait. An instance stays in error until
/// its owner deletes it or switches it on again, or until its lost node is back.
enum class Transition : std::uint8_t {
  kClaim,            ///< Its node begins to build it, or begins again after a crash.
  kBuilt,            ///< Its guest runs for the first time.
  kFail,             ///< It has failed. The argument is the message.
  kGuestPoweredOff,  ///< The guest of a group's member has powered off by itself.
  kRevive,           ///< Its owner switches it on after a failure.
  kLose,             ///< Its node is lost. The argument is the message.
  kTakeBack,         ///< Its lost node is back.
  kLoseDisks,      ///< All machines are lost. It is as if never built. The argument is the message.
  kBeginDeletion,  ///< Its deletion begins. The argument is the id of the request.
  kEnd,            ///< Its node has removed it, or will do that later.
};

/// This is the only function that changes the state of an instance. Returns false, and changes
/// nothing, if the transition is not possible from the present state.
Result<bool> ChangeState(Session& session, const InstanceId& id, Transition transition,
                         const std::string& argument = "");

}  // namespace sf::store
