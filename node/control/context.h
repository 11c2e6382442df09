// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <initializer_list>
#include <string_view>
#include "images/image_ref.h"
#include "node/cluster/cluster_view.h"
#include "node/model/caller.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"

namespace sf::control {

/// Hints to the reconciler of the node that its rows have changed. It does not wait.
using Wake = std::function<void(const NodeId&)>;

/// Has a node fetch the image at a URL for a namespace, or inspect the blob of a BlobSource().
using FetchImage = std::function<Result<void>(const NamespaceId&, const std::string& url)>;

/// Returns kInvalid if the image at a URL is known to be outside the reach of a namespace.
using CheckImage =
    std::function<Result<void>(const store::Store&, const NamespaceId&, const std::string& url)>;

/// Holds all that the functions of this folder use.
///
/// Thread: HTTP or worker (blocks).
struct Context {
  store::Store& store;
  store::CurrentPicture& rows;
  images::ShortNames short_names = {};
  ReadCluster cluster = {};
  Wake wake = {};
  FetchImage fetch_image = {};
  CheckImage check_image = {};
  bool shares_ports = false;  ///< All networks publish their ports at one address.
  bool gives_agent = true;    ///< This is the option GUEST_AGENT.
  Architecture architecture = Architecture::kAmd64;  ///< All guests have this one.
  std::chrono::seconds lost_grace = {};              ///< This is the option NODE_LOST_GRACE.
};

/// Holds a request and its caller.
struct Request {
  const Caller& caller;
  const nlohmann::json& body;
  std::vector<std::string>& warnings;  ///< They go to the caller, with the response.

  /// Returns kInvalid if one of `fields` is set. The message is the field, followed by `why`.
  Result<void> CheckLacks(std::initializer_list<const char*> fields, std::string_view why) const;
};

/// Returns the namespace `named`, or else the caller's own. Returns kNotFound unless the caller
/// manages it.
Result<NamespaceId> ManagedNamespace(const Caller& caller, const std::optional<std::string>& named);

/// Returns `body`, a whole request for an object of `owner`, with that namespace. Returns kInvalid
/// if it names another one.
Result<nlohmann::json> InNamespace(nlohmann::json body, const NamespaceId& owner);

/// Implements FetchImage for the node `self`.
Result<void> RequestImage(store::Store& store, const NodeId& self, const Wake& wake,
                          const NamespaceId& owner, const std::string& url);

/// Runs `body` with a context whose changes all belong to one transaction. Nodes are woken when
/// that is committed. Images are fetched afterwards, however it ends.
///
/// A dry run is the real call within a transaction that is rolled back. So it checks the same.
Result<void> Together(Context& context, store::Finish finish,
                      const std::function<Result<void>(Context&)>& body);

/// Does the same for a `body` with a result.
template <class T>
Result<T> Together(Context& context, store::Finish finish,
                   const std::function<Result<T>(Context&)>& body) {
  std::optional<T> result;
  TRY(Together(context, finish, [&](Context& within) -> Result<void> {
    result = TRY(body(within));
    return {};
  }));
  return *std::move(result);
}

/// Returns true unless gossip has proof that the node is away.
bool Answers(const ClusterView& cluster, const NodeId& node);

/// Wakes the node that serves the networks and keeps the groups.
void WakeHolder(const Context& context);
/// Wakes the holder first, and then all other nodes.
void WakeAll(const Context& context);

}  // namespace sf::control
