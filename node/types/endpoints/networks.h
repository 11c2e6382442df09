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
     .summary = "Your networks",
     .is_scoped = true,
     .has_etag = true}};

inline constexpr Endpoint<NetworkCreate, NetworkView> kCreateNetwork = {
    {.id = "createNetwork",
     .method = kPost,
     .path = "/networks",
     .summary = "Make a network",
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
     .summary = "Make a network as a whole request says. A network that is replaced is deleted "
                "with its last interface.",
     .errors = {409, 507}}};

inline constexpr Endpoint<ReachRequest, NetworkView> kSetNetworkReach = {
    {.id = "setNetworkReach",
     .method = kPut,
     .path = "/networks/{ref}/reach",
     .summary = "Set what the guests of a network may reach outside. A list switches its DNS on.",
     .errors = {409}}};

inline constexpr Endpoint<Scope, NetworkView> kGetNetwork = {
    {.id = "getNetwork",
     .method = kGet,
     .path = "/networks/{ref}",
     .summary = "A network. A deleted one can be read by its UUID for an hour.",
     .can_wait = true}};

inline constexpr Endpoint<Scope, NetworkView> kDeleteNetwork = {
    {.id = "deleteNetwork",
     .method = kDelete,
     .path = "/networks/{ref}",
     .summary = "Delete a network. If instances use it, its state is delete-wait until the last of "
                "them is deleted; waits_for names them.",
     .errors = {403},
     .can_wait = true}};

inline constexpr Endpoint<Empty, NetworkView> kUndeleteNetwork = {
    {.id = "undeleteNetwork",
     .method = kPost,
     .path = "/networks/{ref}/undelete",
     .summary = "Keep a network that is in delete-wait. A name means the network of that name in "
                "delete-wait."}};

inline constexpr Endpoint<Empty, std::vector<InterfaceView>> kListNetworkInterfaces = {
    {.id = "listNetworkInterfaces",
     .method = kGet,
     .path = "/networks/{ref}/interfaces",
     .summary = "Its interfaces"}};

inline constexpr Endpoint<Empty, std::vector<AddressView>> kListAddresses = {
    {.id = "listAddresses",
     .method = kGet,
     .path = "/networks/{ref}/addresses",
     .summary = "The addresses in use, with the floating addresses that lead to the network"}};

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
     .summary = "The DNS records of a network. The names of instances are not among them."}};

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
     .summary = "The output of ping(8) to the address, run inside the network",
     .errors = {406},
     .latency = Latency::kGuest}};

inline constexpr auto kListNetworkEvents = EventsAt("/networks/{ref}/events");
inline constexpr auto kNetworkMetadata = MetadataAt("/networks/{ref}/metadata/{key}");

}  // namespace sf::endpoints
