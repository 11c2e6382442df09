// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <compare>
#include <string>
#include <utility>

#include <cstdint>

#include "node/base/line_end.h"

namespace sf {

/// A string that identifies one kind of object, so that an instance's id cannot be used as a
/// network's. Most are UUIDs; nodes and namespaces have names.
///
/// Blanks at the end are dropped. SQL ignores them, and the cached rows must compare alike.
template <class Tag>
struct Id {
  std::string value;

  Id() = default;
  explicit Id(std::string text) : value(WithoutBlankEnd(std::move(text))) {}
  bool empty() const { return value.empty(); }
  auto operator<=>(const Id&) const = default;
};

using NodeId = Id<struct NodeTag>;
using InstanceId = Id<struct InstanceTag>;
using GroupId = Id<struct GroupTag>;
using ArtifactId = Id<struct ArtifactTag>;
using BlobId = Id<struct BlobTag>;
using NamespaceId = Id<struct NamespaceTag>;
using NetworkId = Id<struct NetworkTag>;
using InterfaceId = Id<struct InterfaceTag>;

/// A term of office: which node serves the networks, and may do what only one node may do. The
/// higher term is the newer one.
struct Tenure {
  std::uint64_t term = 0;
  NodeId holder;
  bool operator==(const Tenure&) const = default;
};

}  // namespace sf
