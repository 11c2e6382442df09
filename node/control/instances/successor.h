// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <utility>

#include "node/control/context.h"
#include "node/model/instance.h"

namespace sf::control {

/// An instance for which another one may end: each of its images was inspected, fits its disk, and
/// is on a node that answers. An undo or a restart needs no image, because its disks exist.
/// node/reconcile/disposal.h has the node's half of this gate.
class Successor {
 public:
  /// The images of `wanted` must have been looked up. Returns kNotReady while nothing is known
  /// about one of them, and has this node fetch and inspect it.
  static Result<Successor> Admit(Context& context, Instance wanted);

  /// Its room includes the true sizes of its images.
  const Instance& instance() const { return instance_; }

 private:
  explicit Successor(Instance instance) : instance_(std::move(instance)) {}

  Instance instance_;
};

}  // namespace sf::control
