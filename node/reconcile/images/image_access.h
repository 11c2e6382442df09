// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "images/fetch_rules.h"
#include "images/image_ref.h"
#include "images/route.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"

namespace sf::reconcile {

/// Decides which namespaces may have the file at a URL. All namespaces share one download and one
/// cache, so it judges the route by which the file came: each private server on it must be in the
/// namespace's reach, or in IMAGE_ALLOW. The URLs that the operator offers to all are exempt.
///
/// Each `url` is that of an artifact. For an empty route, it takes the last one that any node has
/// seen, or else looks the host up.
///
/// Thread: HTTP or worker (blocks).
class ImageAccess {
 public:
  struct Options {
    NodeId self;
    store::CurrentPicture& rows;
    images::ServerList allowed;
    images::ShortNames short_names;
    std::optional<IpAddress> publish_address;
  };

  /// The namespaces that use a URL, divided by a route.
  struct Verdict {
    NamespaceScope permitted = NamespaceScope::All();
    /// These wait for this node, but may not have the file. Each has its message.
    std::map<NamespaceId, std::string> refused = {};
    bool is_wanted = true;  ///< false if all namespaces that wait are refused
  };

  explicit ImageAccess(Options options) : options_(std::move(options)) {}

  Result<Verdict> Judge(const store::Store& store, const std::string& url,
                        const images::Route& route) const;

  /// Returns the first server of the route that `owner` may not fetch from.
  Result<std::optional<images::Server>> FindBlocked(const store::Store& store,
                                                    const NamespaceId& owner,
                                                    const std::string& url,
                                                    const images::Route& route = {}) const;
  /// Returns kInvalid if there is such a server.
  Result<void> Check(const store::Store& store, const NamespaceId& owner, const std::string& url,
                     const images::Route& route = {}) const;

 private:
  /// Returns the servers that a namespace needs in its reach.
  Result<std::vector<images::Server>> PrivateServers(const store::Store& store,
                                                     const std::string& url,
                                                     images::Route route) const;
  bool IsPrivate(const images::Server& server) const;

  const Options options_;
};

}  // namespace sf::reconcile
