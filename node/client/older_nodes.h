// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

#include "node/client/api_client.h"
#include "node/types/event.h"
#include "node/types/image_request.h"
#include "node/types/login.h"
#include "node/types/namespace.h"

namespace sf::client {

// These functions make up for what nodes of older releases lack. Only they read a node's English.

/// Derives the reason for an error of release 0.2.0, which has none.
Reason ReasonOfOlderNode(int status, std::string_view message);

/// Returns the shortage of a refused creation. An older node names none, and cannot tell whether it
/// is permanent.
Shortage ShortageOf(const Error& refusal);

/// Returns whether a call has failed because the node does not have its endpoint.
bool LacksEndpoint(int status, std::string_view message);

/// Returns whether the body of a request has `isolated`, `from` or `internet`, which an older node
/// would ignore or misread. See endpoints::kRevision2.
bool NeedsRevision2(const nlohmann::json& request);

/// Returns whether `event` lists names that a network may not reach.
bool IsRefusalOfNames(const EventView& event);

/// Makes the network kDefaultNetwork in `name_space` unless it is there, or the node will do it.
Result<void> MakeDefaultNetworkOnOlderNode(ApiClient& client, const std::string& name_space);

/// Reads the login from the console, for an instance whose node reports none.
LoginView LoginOnOlderNode(ApiClient& client, const std::string& instance);

/// Stands in for kAddImage. A node that inspects no files takes one that `is_packed` unchecked.
Result<void> AddImageOnOlderNode(ApiClient& client, const std::string& name,
                                 const ImageAdd& request, bool is_packed);

/// Stands in for kInvite, without a quota.
Result<InvitationView> InviteOnOlderNode(ApiClient& client, const std::string& name,
                                         const InvitationRequest& request);

/// Stands in for kCleanNamespace, and keeps the namespace.
Result<CleanView> CleanOnOlderNode(ApiClient& client, const DeleteAllRequest& request);

}  // namespace sf::client
