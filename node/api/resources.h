// SPDX-License-Identifier: Apache-2.0
#pragma once

#include "node/api/api.h"
#include "node/api/body.h"
#include "node/api/expect.h"
#include "node/api/references.h"
#include "node/api/rows.h"
#include "node/api/views.h"
#include "node/control/images/disk_bases.h"
#include "node/control/instances/instance_change.h"
#include "node/control/metadata.h"
#include "node/store/metadata.h"
#include "node/types/artifact.h"
#include "node/types/change.h"
#include "node/types/endpoints/any_object.h"
#include "node/types/port.h"

namespace sf::api {

// Each resource has a file and a namespace of its name, with its handlers and, at the end, their
// routes. This header has what they share.

/// Answers GET …/events for an object that the caller may see.
Result<std::vector<EventView>> EventsOf(const store::EventStore& events, const Call& call,
                                        const EventQuery& query, std::string_view object_type,
                                        const std::string& object);

/// Returns the namespaces whose objects a list shows. Only for reads.
Result<Owners> ListedOwners(const Call& call, const ListScope& scope);

/// Calls `body`. In a dry run, all changes of `body` are rolled back.
template <class T>
Result<T> RunOrTry(Context& api, bool dry_run,
                   const std::function<Result<T>(control::Context&)>& body) {
  if (!dry_run) return body(api.control);
  return control::Together<T>(api.control, store::Finish::kRollBack, body);
}

using control::Annotated;

/// Stores an entry of the metadata, if the call's `expect` holds for its `value`.
Result<void> SetMetadata(Context& api, const Call& call, const Annotated& object,
                         const MetadataEntryRequest& entry);

/// `Find` returns the Annotated object of a call, and checks the caller's rights.
template <auto Find>
struct MetadataHandlers {
  static Result<MetadataView> Show(Context& api, const Call& call) {
    return ReadAnswer<MetadataView>(TRY(Find(api, call)).metadata);
  }

  static Result<void> Add(Context& api, const Call& call, const MetadataEntryRequest& entry) {
    return SetMetadata(api, call, TRY(Find(api, call)), entry);
  }

  static Result<void> Set(Context& api, const Call& call, const MetadataValueRequest& request) {
    return Add(api, call, {call.names.at(1), request.value});
  }

  static Result<void> Remove(Context& api, const Call& call) {
    return control::SetMetadata(api.control, TRY(Find(api, call)), call.names.at(1), std::nullopt);
  }
};

template <auto Find>
void AddMetadataRoutes(RouteTable& table, const endpoints::MetadataEndpoints& metadata) {
  table.Add(metadata.get, MetadataHandlers<Find>::Show);
  table.Add(metadata.add, MetadataHandlers<Find>::Add);
  table.Add(metadata.set, MetadataHandlers<Find>::Set);
  table.Add(metadata.remove, MetadataHandlers<Find>::Remove);
  AllowExpect(table, metadata.set);
}

namespace agent_operations {
void AddRoutes(RouteTable& table);
}
namespace artifacts {
void AddRoutes(RouteTable& table);
/// Returns the artifact as the caller may see it: other namespaces may use the same blobs.
Result<ArtifactView> Describe(Context& api, const Call& call, const ArtifactId& id);
}  // namespace artifacts
namespace blobs {
void AddRoutes(RouteTable& table);
}  // namespace blobs
namespace apply_lock {
void AddRoutes(RouteTable& table);
}
namespace lab_deadlines {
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
/// Finds the caller's instance {ref}, which is a UUID, a name, or current:UUID. Returns kNotFound
/// also for an instance of others, to hide that it exists. Returns kInvalid if the name is not
/// unique.
Result<Instance> Resolve(Context& api, const Call& call);
Result<NodeId> Host(Context& api, const Call& call);  ///< Returns the node of that instance.
/// Answers as `create` does, or with the instance that an earlier call with the same
/// Idempotency-Key has made.
Answer CreateOnce(Context& api, const Call& call,
                  const std::function<Answer(const store::Repeatable&)>& create);
/// Answers with the successor that `replace` makes, or in a dry run with the change.
Answer AnswerWithSuccessor(
    Context& api, const Call& call, bool dry_run,
    const std::function<Result<control::RebuiltInstance>(control::Context&)>& replace);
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
std::vector<PublicAddress> PublicAddresses(Context& api, bool with_ipv6);
/// Returns the answer for a port. A port that is not public is reached at PUBLISH_ADDRESS or at
/// the gateway of `network`.
PortView Describe(Context& api, const PublishedPort& port, const Network& network);
/// Returns the fields of this one of the `ports`, or null.
nlohmann::json FindPort(const std::vector<PublishedPort>& ports, PortRange port);
/// Returns the ports of its group that lead to `instance`.
std::vector<InstancePortView> OfGroup(Context& api, const Instance& instance);
void AddRoutes(RouteTable& table);
}  // namespace ports
namespace restore {
void AddRoutes(RouteTable& table);
}
namespace snapshots {
void AddRoutes(RouteTable& table);
}
namespace sso {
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
