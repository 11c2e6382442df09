// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/types/change.h"
#include "node/types/endpoints/any_object.h"
#include "node/types/endpoints/endpoint.h"
#include "node/types/interface.h"
#include "node/types/network.h"
#include "node/types/network_request.h"
#include "node/types/scope.h"

namespace sf::endpoints {

inline constexpr Endpoint<ListQuery, std::vector<NetworkView>> kListNetworks = {
    {.id = "listNetworks",
     .method = kGet,
     .path = "/networks",
     .summary = "List your networks",
     .is_scoped = true,
     .has_etag = true}};

inline constexpr Endpoint<NetworkCreate, NetworkView> kCreateNetwork = {
    {.id = "createNetwork",
     .method = kPost,
     .path = "/networks",
     .summary = "Create a network",
     .is_scoped = true,
     .errors = {404, 409, 507},
     .can_wait = true}};

inline constexpr Endpoint<DeleteNetworksRequest, std::vector<std::string>> kDeleteAllNetworks = {
    {.id = "deleteAllNetworks",
     .method = kDelete,
     .path = "/networks",
     .summary = "Delete all networks of a namespace; returns their UUIDs",
     .is_scoped = true,
     .errors = {403},
     .example = R"(["6f0e6c1e-8d6c-4b0f-9a55-5b8d5e2f2a10"])"}};

inline constexpr Endpoint<NetworkUpdate, ChangeView> kUpdateNetwork = {
    {.id = "updateNetwork",
     .method = kPut,
     .path = "/networks/{ref}",
     .summary = "Update a network to match a complete request. A replaced network is deleted with "
                "its last interface.",
     .errors = {409, 507}}};

inline constexpr Endpoint<ReachRequest, NetworkView> kSetNetworkReach = {
    {.id = "setNetworkReach",
     .method = kPut,
     .path = "/networks/{ref}/reach",
     .summary = "Set the external destinations that the guests of a network may reach. A list "
                "enables its DNS.",
     .errors = {409}}};

inline constexpr Endpoint<Scope, NetworkView> kGetNetwork = {
    {.id = "getNetwork",
     .method = kGet,
     .path = "/networks/{ref}",
     .summary = "Get a network. A deleted one can be read by its UUID for an hour.",
     .can_wait = true}};

inline constexpr Endpoint<Scope, NetworkView> kDeleteNetwork = {
    {.id = "deleteNetwork",
     .method = kDelete,
     .path = "/networks/{ref}",
     .summary = "Delete a network. If instances use it, its state is delete-wait until the last of "
                "them is deleted; waits_for lists them.",
     .errors = {403},
     .can_wait = true}};

inline constexpr Endpoint<Empty, NetworkView> kUndeleteNetwork = {
    {.id = "undeleteNetwork",
     .method = kPost,
     .path = "/networks/{ref}/undelete",
     .summary = "Cancel the deletion of a network in delete-wait. A name refers to the network of "
                "that name in delete-wait."}};

inline constexpr Endpoint<Empty, std::vector<InterfaceView>> kListNetworkInterfaces = {
    {.id = "listNetworkInterfaces",
     .method = kGet,
     .path = "/networks/{ref}/interfaces",
     .summary = "List the interfaces of a network"}};

inline constexpr Endpoint<Empty, std::vector<AddressView>> kListAddresses = {
    {.id = "listAddresses",
     .method = kGet,
     .path = "/networks/{ref}/addresses",
     .summary = "List the addresses in use, including the floating addresses that forward to the "
                "network"}};

inline constexpr Endpoint<Empty, std::string> kAddRoutedAddress = {
    {.id = "addRoutedAddress",
     .method = kPost,
     .path = "/networks/{ref}/route",
     .summary = "Route a floating address to the network without NAT; returns the address",
     .errors = {406, 507},
     .example = R"("192.168.20.14")"}};

inline constexpr Endpoint<Empty, void> kDeleteRoutedAddress = {
    {.id = "deleteRoutedAddress",
     .method = kDelete,
     .path = "/networks/{ref}/route/{address}",
     .summary = "Release a routed address",
     .errors = {403}}};

inline constexpr Endpoint<Empty, std::vector<DnsRecordView>> kListDnsRecords = {
    {.id = "listDnsRecords",
     .method = kGet,
     .path = "/networks/{ref}/dns",
     .summary = "List the DNS records of a network. Instance names are not included."}};

inline constexpr Endpoint<DnsRecordView, void> kSetDnsRecord = {
    {.id = "setDnsRecord",
     .method = kPost,
     .path = "/networks/{ref}/dns",
     .summary = "Set a DNS record; a record of the same name is replaced. 406 if the network has "
                "no DNS (provide_dns) or the name is not a host name",
     .errors = {406, 507}}};

inline constexpr Endpoint<DnsNameRequest, void> kDeleteDnsRecord = {
    {.id = "deleteDnsRecord",
     .method = kDelete,
     .path = "/networks/{ref}/dns",
     .summary = "Delete a DNS record",
     .errors = {406}}};

inline constexpr Endpoint<Empty, PingView> kPing = {
    {.id = "ping",
     .method = kGet,
     .path = "/networks/{ref}/ping/{address}",
     .summary = "Ping an address from inside the network; returns the output of ping(8)",
     .errors = {406},
     .latency = Latency::kGuest}};

inline constexpr auto kListNetworkEvents = EventsAt("/networks/{ref}/events");
inline constexpr auto kNetworkMetadata = MetadataAt("/networks/{ref}/metadata/{key}");

}  // namespace sf::endpoints
