// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/api/api.h"
#include "node/api/body.h"
#include "node/api/references.h"
#include "node/api/rows.h"
#include "node/api/views.h"
#include "node/control/images/disk_bases.h"
#include "node/control/metadata.h"
#include "node/store/metadata.h"
#include "node/types/change.h"

namespace sf::api {

// Each resource has a file and a namespace of its name, with its handlers and, at the end, their
// routes. This header has what they share.

/// Answers GET …/events for an object that the caller may see.
Answer EventsOf(const store::EventStore& events, const Call& call, std::string_view object_type,
                const std::string& object);

/// Returns the namespace in which a DELETE removes everything. The call must have `confirm`, and
/// administrators must name the namespace, so that no mistake empties the cluster.
Result<NamespaceId> ConfirmedNamespace(const Call& call);

/// Returns the namespace whose objects a list shows. Nothing means all namespaces, which only
/// administrators get.
Result<std::optional<NamespaceId>> ListedNamespace(const Call& call);

/// Calls `body`. If the call has `dry_run`, all changes of `body` are rolled back.
template <class T>
Result<T> RunOrTry(Context& api, const Call& call,
                   const std::function<Result<T>(control::Context&)>& body) {
  if (!TRY(Fields(call.body).Flag("dry_run", false))) return body(api.control);
  return control::Together<T>(api.control, store::Finish::kRollBack, body);
}

/// Answers a PUT with a whole request, which may have `replace` and `dry_run`.
Answer AnswerWithChange(Context& api, const Call& call,
                        const std::function<Result<ChangeView>(control::Context&)>& change);

/// Describes an object that has metadata.
struct Annotated {
  std::string key;  ///< This is the object's key in its table.
  nlohmann::json metadata;
  NamespaceId holder = {};  ///< For a blob, this namespace owns the metadata.
};
/// Adds the four routes below `path`/metadata. `find` checks the caller's rights.
void AddMetadataRoutes(RouteTable& table, const std::string& path, store::MetadataTable where,
                       Result<Annotated> (*find)(Context&, const Call&),
                       Access access = Access::kUser,
                       decltype(&control::CheckMetadata) check = control::CheckMetadata);

namespace agent_operations {
void AddRoutes(RouteTable& table);
}
namespace artifacts {
void AddRoutes(RouteTable& table);
/// Answers with the artifact as the caller may see it: other namespaces may use the same blobs.
Answer AnswerWith(Context& api, const Call& call, const ArtifactId& id);
}  // namespace artifacts
namespace blobs {
void AddRoutes(RouteTable& table);
}  // namespace blobs
namespace apply_lock {
void AddRoutes(RouteTable& table);
}
namespace client_program {
void AddRoutes(RouteTable& table);
}
namespace devices {
void AddRoutes(RouteTable& table);
}
namespace dry_run {
void AddRoutes(RouteTable& table);
}

namespace events {
void AddRoutes(RouteTable& table);
}

namespace groups {
void AddRoutes(RouteTable& table);
}  // namespace groups
namespace instances {
void AddRoutes(RouteTable& table);
/// Finds the caller's instance {ref}, which is a UUID or a name. Returns kNotFound also for an
/// instance of others, to hide that it exists. Returns kInvalid if the name is not unique.
Result<Instance> Resolve(Context& api, const Call& call);
Result<NodeId> Host(Context& api, const Call& call);  ///< Returns the node of that instance.
}  // namespace instances
namespace interfaces {
void AddRoutes(RouteTable& table);
}
namespace joins {
void AddRoutes(RouteTable& table);
}
namespace labels {
void AddRoutes(RouteTable& table);
}
namespace named_images {
void AddRoutes(RouteTable& table);
}
namespace namespaces {
void AddRoutes(RouteTable& table);
}
namespace networks {
void AddRoutes(RouteTable& table);
/// Reads the field `reach` of a call. Returns kConflict for a list while a node would ignore it.
Result<Reach> ReadReach(Context& api, const Call& call);
}  // namespace networks
namespace nodes {
void AddRoutes(RouteTable& table);
/// Returns the node {name}.
Result<NodeId> Named(Context& api, const Call& call);
}  // namespace nodes
namespace pages {
void AddRoutes(RouteTable& table);
}
namespace ports {
/// Returns the addresses at which the nodes answer public ports.
std::vector<PublicAddress> PublicAddresses(Context& api);
/// Reads the port that a call to …/ports or …/public-ports asks for.
Result<PublishedPort> ReadPort(const Call& call, bool is_public);
/// Returns the answer for a port. A port that is not public is reached at PUBLISH_ADDRESS or at
/// `gateway`.
nlohmann::json PortView(Context& api, const PublishedPort& port, const std::string& gateway);
void AddRoutes(RouteTable& table);
}  // namespace ports
namespace snapshots {
void AddRoutes(RouteTable& table);
}
namespace status {
void AddRoutes(RouteTable& table);
}

namespace streams {
void AddRoutes(RouteTable& table);
}
namespace uploads {
void AddRoutes(RouteTable& table);
}
namespace usage {
void AddRoutes(RouteTable& table);
}

}  // namespace sf::api
