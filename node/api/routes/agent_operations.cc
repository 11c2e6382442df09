// SPDX-License-Identifier: Apache-2.0
// /instances/{ref}/agent/… and /agentoperations: a request for the agent in an instance becomes a
// row, and the instance's node carries it out.
#include <string>
#include <utility>

#include "node/api/resources.h"
#include "node/base/uuid.h"
#include "node/control/instances/agent_operations.h"
#include "node/control/instances/key_removal.h"
#include "node/store/schema.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/ssh_keys.h"
#include "node/types/error.h"

namespace sf::api::agent_operations {
namespace {

/// Saves a statement. The router has just refreshed the cache to admit the caller, and the store
/// checks the instance again under its lock.
Result<Instance> ResolveFromCache(Context& api, Call call) {
  if (store::Reading rows = api.rows.Read(); !rows.stale) call.rows = std::move(rows);
  return instances::Resolve(api, call);
}

Result<AgentOperationView> Put(Context& api, const Call& call, const PutFileRequest& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return View(TRY(control::PutGuestFile(api.control, call.ToRequest(), instance, request)));
}

Result<AgentOperationView> Get(Context& api, const Call& call, const GetFileRequest& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return View(TRY(control::GetGuestFile(api.control, instance, request.path)));
}

Result<AgentOperationView> Execute(Context& api, const Call& call, const ExecuteRequest& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return View(TRY(control::ExecuteInGuest(api.control, instance, request.command_line)));
}

Result<AgentOperationView> Write(Context& api, const Call& call, const WriteFileRequest& request) {
  const Instance instance = TRY(ResolveFromCache(api, call));
  return View(TRY(control::WriteGuestFile(api.control, instance, request)));
}

Result<AgentOperationView> Read(Context& api, const Call& call, const GetFileRequest& request) {
  const Instance instance = TRY(ResolveFromCache(api, call));
  return View(TRY(control::ReadGuestFile(api.control, instance, request.path)));
}

Result<AgentOperationView> Run(Context& api, const Call& call, const RunCommandRequest& request) {
  const Instance instance = TRY(ResolveFromCache(api, call));
  return View(TRY(control::RunInGuest(api.control, instance, request)));
}

Result<PasswordView> SetPassword(Context& api, const Call& call) {
  return control::SetGuestPassword(api.control, TRY(instances::Resolve(api, call)));
}

Result<KeyRemovalView> RemoveKey(Context& api, const Call& call, const KeyRemovalRequest& request) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return control::RemoveSshKeys(api.control, call.ToRequest(), instance.uuid, request.ssh_key);
}

Result<std::vector<AgentOperationView>> List(Context& api, const Call& call,
                                             const AgentOperationQuery& query) {
  const Instance instance = TRY(instances::Resolve(api, call));
  return ViewAll(TRY(api.store.agent_operations.List(instance.uuid, query.all)));
}

Result<AgentOperation> Resolve(Context& api, const Call& call) {
  const std::string& uuid = call.names.at(0);
  if (!IsUuid(uuid)) return Fail(Code::kNotFound, "agent operation {:.100} not found", uuid);
  AgentOperation found = TRY(api.store.agent_operations.Find(AgentOperationId(uuid)));
  if (call.caller.Owns(found.name_space)) return found;
  return Fail(Code::kNotFound, "agent operation {} not found", uuid);
}

Result<AgentOperationView> Show(Context& api, const Call& call) {
  return View(TRY(Resolve(api, call)));
}

Result<AgentOperationView> Delete(Context& api, const Call& call) {
  return View(TRY(control::DeleteAgentOperation(api.control, TRY(Resolve(api, call)))));
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kPutGuestFile, Put);
  table.Add(endpoints::kGetGuestFile, Get);
  table.Add(endpoints::kExecuteInGuest, Execute);
  table.Add(endpoints::kWriteGuestFile, Write);
  table.Add(endpoints::kReadGuestFile, Read);
  table.Add(endpoints::kRunInGuest, Run);
  table.Add(endpoints::kSetPassword, SetPassword);
  table.Add(endpoints::kRemoveSshKey, RemoveKey);
  table.Add(endpoints::kListAgentOperations, List);
  table.Add(endpoints::kGetAgentOperation, Show);
  table.Add(endpoints::kDeleteAgentOperation, Delete);
}

}  // namespace sf::api::agent_operations
