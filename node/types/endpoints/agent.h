// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <vector>

#include "node/types/agent_operation.h"
#include "node/types/endpoints/endpoint.h"

namespace sf::endpoints {

inline constexpr Endpoint<PutFileRequest, AgentOperationView> kPutGuestFile = {
    {.id = "putGuestFile",
     .method = kPost,
     .path = "/instances/{ref}/agent/put",
     .summary = "Have the agent write a file. Its content is a blob that was uploaded, or that is "
                "the result of an agent operation. 400 while agent_state does not begin with "
                "ready; 406 if the mode is invalid.",
     .errors = {406, 507},
     .can_wait = true}};

inline constexpr Endpoint<GetFileRequest, AgentOperationView> kGetGuestFile = {
    {.id = "getGuestFile",
     .method = kPost,
     .path = "/instances/{ref}/agent/get",
     .summary = "Have the agent read a file. It becomes the content_blob of the result.",
     .errors = {507},
     .can_wait = true}};

inline constexpr Endpoint<ExecuteRequest, AgentOperationView> kExecuteInGuest = {
    {.id = "executeInGuest",
     .method = kPost,
     .path = "/instances/{ref}/agent/execute",
     .summary = "Have the agent execute a shell command. The result has return-code, stdout and "
                "stderr; output of more than 10 KiB is in stdout_blob or stderr_blob instead.",
     .errors = {507},
     .can_wait = true}};

inline constexpr Endpoint<Empty, PasswordView> kSetPassword = {
    {.id = "setPassword",
     .method = kPost,
     .path = "/instances/{ref}/password",
     .summary = "Make a new password for the login user, and have the agent set it. Only this "
                "answer shows it. It is valid when the operation is complete with return-code 0.",
     .errors = {409, 507}}};

inline constexpr Endpoint<AgentOperationQuery, std::vector<AgentOperationView>>
    kListAgentOperations = {
        {.id = "listAgentOperations",
         .method = kGet,
         .path = "/instances/{ref}/agentoperations",
         .summary = "The unfinished agent operations of an instance, in order"}};

inline constexpr Endpoint<Empty, AgentOperationView> kGetAgentOperation = {
    {.id = "getAgentOperation",
     .method = kGet,
     .path = "/agentoperations/{uuid}",
     .summary = "An agent operation",
     .can_wait = true}};

inline constexpr Endpoint<Empty, AgentOperationView> kDeleteAgentOperation = {
    {.id = "deleteAgentOperation",
     .method = kDelete,
     .path = "/agentoperations/{uuid}",
     .summary = "Cancel or delete an agent operation. A command that has begun may still finish."}};

}  // namespace sf::endpoints
