// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <map>
#include <string>
#include <vector>

#include "node/types/device.h"
#include "node/types/endpoints/any_object.h"
#include "node/types/endpoints/endpoint.h"
#include "node/types/instance_view.h"
#include "node/types/node.h"
#include "node/types/node_removal.h"
#include "node/types/usage.h"

namespace sf::endpoints {

inline constexpr Endpoint<Empty, std::map<std::string, WorkView>> kListWork = {
    {.id = "listWork",
     .method = kGet,
     .path = "/admin/locks",
     .summary = "List the running operations of all nodes, keyed by instance/UUID, "
                "artifact/UUID/NODE, blob/UUID/NODE and role/NAME",
     .access = Access::kAdmin}};

inline constexpr Endpoint<Empty, Bytes> kGetTrustedAuthorities = {
    {.id = "getTrustedAuthorities",
     .method = kGet,
     .path = "/admin/cacert",
     .summary = "Get the CA certificates of the nodes, as PEM",
     .access = Access::kAdmin,
     .errors = {404},
     .media_type = "text/plain"}};

inline constexpr Endpoint<Empty, std::map<std::string, double>> kGetProcessMetrics = {
    {.id = "getProcessMetrics",
     .method = kGet,
     .path = "/nodes/{name}/processmetrics",
     .summary = "Get CPU and memory usage of sf-node (process_…_sf-node) and each QEMU "
                "(process_…_qemu-UUID): process_cpu_fraction_…, as a fraction of one CPU, and "
                "process_resident_bytes_…",
     .access = Access::kAdmin,
     .example =
         R"({"process_cpu_fraction_sf-node": 0.02, "process_resident_bytes_sf-node": 41943040})"}};

inline constexpr Endpoint<Empty, UsageView> kGetNodeUsage = {
    {.id = "getNodeUsage",
     .method = kGet,
     .path = "/nodes/{name}/usage",
     .summary = "Get CPU, memory, disk and network usage of the machine for the last hour. The "
                "disk is the one that contains STORAGE_PATH.",
     .access = Access::kAdmin}};

inline constexpr Endpoint<JoinRequest, std::map<std::string, std::string>> kJoinCluster = {
    {.id = "joinCluster",
     .method = kPost,
     .path = "/join",
     .summary = "Exchange a token from `sf-node setup` for the options that a new node needs, "
                "including the database password. Used by `sf-node join`. HTTPS only; each token "
                "is single-use and valid for an hour.",
     .access = Access::kPublic,
     .errors = {403, 409, 503},
     .example = R"({"SQL_URL": "mysql://…", "ZONE": "default"})"}};

inline constexpr Endpoint<Empty, std::vector<GossipView>> kListMembers = {
    {.id = "listMembers",
     .method = kGet,
     .path = "/members",
     .summary =
         "List the cluster members as this node currently sees them; works without the database",
     .access = Access::kAdmin}};

inline constexpr Endpoint<Empty, std::vector<DeviceView>> kListDevices = {
    {.id = "listDevices",
     .method = kGet,
     .path = "/devices",
     .summary = "List the PCI devices that the nodes offer to instances"}};

inline constexpr Endpoint<Empty, std::vector<NodeView>> kListNodes = {{.id = "listNodes",
                                                                       .method = kGet,
                                                                       .path = "/nodes",
                                                                       .summary = "List the nodes",
                                                                       .access = Access::kAdmin}};

inline constexpr Endpoint<Empty, NodeView> kGetNode = {{.id = "getNode",
                                                        .method = kGet,
                                                        .path = "/nodes/{name}",
                                                        .summary = "Get a node",
                                                        .access = Access::kAdmin}};

inline constexpr Endpoint<Empty, std::vector<InstanceView>> kDrainNode = {
    {.id = "drainNode",
     .method = kPost,
     .path = "/nodes/{name}/drain",
     .summary = "Stop placing instances on a node, and copy the files that no undrained node has. "
                "Returns the instances that are still on it. Safe to repeat.",
     .access = Access::kAdmin}};

inline constexpr Endpoint<NodeEvacuation, std::vector<MoveView>> kEvacuateNode = {
    {.id = "evacuateNode",
     .method = kPost,
     .path = "/nodes/{name}/move",
     .summary = "Drain a node, and move each of its instances that can move, two at a time. The "
                "field restart of an instance shows its progress. Safe to repeat.",
     .access = Access::kAdmin,
     .repeat = Repeat::kSafe,
     .errors = {409}}};

inline constexpr Endpoint<NodeRecovery, std::vector<RecoveryView>> kRecoverNode = {
    {.id = "recoverNode",
     .method = kPost,
     .path = "/nodes/{name}/recover",
     .summary = "Restore the instances of a lost node on other nodes. Its machine must be off, or "
                "their guests run twice.",
     .access = Access::kAdmin,
     .errors = {406, 409}}};

inline constexpr Endpoint<Empty, Bytes> kGetMovingFile = {
    {.id = "getMovingFile",
     .method = kGet,
     .path = "/moves/{uuid}/{move}/{file}",
     .summary = "Read a file of an instance that is moving. Only the node to which it moves may "
                "call this.",
     .access = Access::kAdmin,
     .errors = {403, 409},
     .media_type = "application/octet-stream",
     .latency = Latency::kTransfer}};

inline constexpr Endpoint<Empty, NodeView> kUndrainNode = {
    {.id = "undrainNode",
     .method = kPost,
     .path = "/nodes/{name}/undrain",
     .summary = "Resume placing instances on the node, and cancel its moves that have not begun",
     .access = Access::kAdmin}};

inline constexpr Endpoint<Empty, NodeContentsView> kGetNodeContents = {
    {.id = "getNodeContents",
     .method = kGet,
     .path = "/nodes/{name}/contents",
     .summary = "List the instances and files that must leave a node before it is deleted",
     .access = Access::kAdmin}};

inline constexpr Endpoint<NodeDeletion, NodeView> kDeleteNode = {
    {.id = "deleteNode",
     .method = kDelete,
     .path = "/nodes/{name}",
     .summary = "Delete a node that will not return, with its instances and their addresses",
     .access = Access::kAdmin,
     .errors = {409}}};

inline constexpr auto kListNodeEvents = EventsAt("/nodes/{name}/events", Access::kAdmin);
inline constexpr auto kNodeMetadata = MetadataAt("/nodes/{name}/metadata/{key}", Access::kAdmin);

}  // namespace sf::endpoints
