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
     .summary = "Write a file through the agent. Its content is an uploaded blob, or the result of "
                "an agent operation. 400 while agent_state does not begin with ready; 406 if the "
                "mode is invalid.",
     .errors = {406, 507},
     .can_wait = true}};

inline constexpr Endpoint<GetFileRequest, AgentOperationView> kGetGuestFile = {
    {.id = "getGuestFile",
     .method = kPost,
     .path = "/instances/{ref}/agent/get",
     .summary = "Read a file through the agent. It becomes the content_blob of the result.",
     .errors = {507},
     .can_wait = true}};

inline constexpr Endpoint<ExecuteRequest, AgentOperationView> kExecuteInGuest = {
    {.id = "executeInGuest",
     .method = kPost,
     .path = "/instances/{ref}/agent/execute",
     .summary = "Execute a shell command through the agent. The result has return-code, stdout and "
                "stderr; output that is over 10 KiB or not UTF-8 is in stdout_blob or stderr_blob "
                "instead. stdout_truncated, stderr_truncated, output_open and output_altered mark "
                "output that may differ from what the command wrote.",
     .errors = {507},
     .can_wait = true}};

inline constexpr Endpoint<WriteFileRequest, AgentOperationView> kWriteGuestFile = {
    {.id = "writeGuestFile",
     .method = kPost,
     .path = "/instances/{ref}/agent/write",
     .summary = "Write a file of up to 64 KiB through the agent. It needs no upload and no quota. "
                "The content is never returned.",
     .errors = {409, 413, 507},
     .can_wait = true}};

inline constexpr Endpoint<GetFileRequest, AgentOperationView> kReadGuestFile = {
    {.id = "readGuestFile",
     .method = kPost,
     .path = "/instances/{ref}/agent/read",
     .summary = "Read a file through the agent. The result has its content in base64 for five "
                "minutes, and content_expired after that. It has a content_blob instead if the "
                "file is larger than 64 KiB, or the namespace has read 16 MiB in that time.",
     .errors = {409, 507},
     .can_wait = true}};

inline constexpr Endpoint<RunCommandRequest, AgentOperationView> kRunInGuest = {
    {.id = "runInGuest",
     .method = kPost,
     .path = "/instances/{ref}/agent/run",
     .summary = "Run a shell command through the agent, with input and a timeout. The command is "
                "killed at the timeout, or when the operation is deleted. The result is as for "
                "execute, plus timed_out.",
     .errors = {409, 413, 507},
     .can_wait = true}};

inline constexpr Endpoint<Empty, PasswordView> kSetPassword = {
    {.id = "setPassword",
     .method = kPost,
     .path = "/instances/{ref}/password",
     .summary =
         "Generate a new password for the login user, and set it through the agent. It is shown "
         "only in this response, and is valid once the operation is complete with return-code 0.",
     .errors = {409, 507}}};

inline constexpr Endpoint<AgentOperationQuery, std::vector<AgentOperationView>>
    kListAgentOperations = {
        {.id = "listAgentOperations",
         .method = kGet,
         .path = "/instances/{ref}/agentoperations",
         .summary = "List the unfinished agent operations of an instance, in order"}};

inline constexpr Endpoint<Empty, AgentOperationView> kGetAgentOperation = {
    {.id = "getAgentOperation",
     .method = kGet,
     .path = "/agentoperations/{uuid}",
     .summary = "Get an agent operation",
     .can_wait = true}};

inline constexpr Endpoint<Empty, AgentOperationView> kDeleteAgentOperation = {
    {.id = "deleteAgentOperation",
     .method = kDelete,
     .path = "/agentoperations/{uuid}",
     .summary = "Cancel or delete an agent operation. This kills a command started by run. Any "
                "other command that has started may still finish."}};

}  // namespace sf::endpoints
