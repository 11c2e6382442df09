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

inline constexpr Endpoint<WriteFileRequest, AgentOperationView> kWriteGuestFile = {
    {.id = "writeGuestFile",
     .method = kPost,
     .path = "/instances/{ref}/agent/write",
     .summary = "Have the agent write a file of up to 64 KiB. It needs no upload and no quota. "
                "The content is never returned.",
     .errors = {409, 413, 507},
     .can_wait = true}};

inline constexpr Endpoint<GetFileRequest, AgentOperationView> kReadGuestFile = {
    {.id = "readGuestFile",
     .method = kPost,
     .path = "/instances/{ref}/agent/read",
     .summary = "Have the agent read a file. For five minutes, the result has its content in "
                "base64, and then content_expired. It has a content_blob instead if the file is "
                "larger than 64 KiB, or the namespace has read 16 MiB in that time.",
     .errors = {409, 507},
     .can_wait = true}};

inline constexpr Endpoint<RunCommandRequest, AgentOperationView> kRunInGuest = {
    {.id = "runInGuest",
     .method = kPost,
     .path = "/instances/{ref}/agent/run",
     .summary = "Have the agent run a shell command with input and a time limit. The command is "
                "killed at that limit, or when the operation is deleted. The result is that of "
                "execute, with timed_out, stdout_truncated and stderr_truncated. Output that is "
                "not UTF-8 is a blob, too.",
     .errors = {409, 413, 507},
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
     .summary = "Cancel or delete an agent operation. This kills the command of a run. Any other "
                "command that has begun may still finish."}};

}  // namespace sf::endpoints
