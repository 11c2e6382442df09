// SPDX-License-Identifier: Apache-2.0
// /instances/{ref}/agent/… and /agentoperations: a request for the agent in an instance becomes a
// row, and the instance's node carries it out.
#include <charconv>
#include <string>

#include "node/api/resources.h"
#include "node/base/number.h"
#include "node/base/uuid.h"
#include "node/control/instances/password.h"
#include "node/store/schema.h"
#include "node/types/error.h"

namespace sf::api::agent_operations {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxPath = 4096;
constexpr std::size_t kMaxCommandLine = 64 * 1024;
constexpr int kMostMode = 0177777;

/// A text that can be an argument of a program in the guest.
Result<std::string> Argument(const Call& call, const char* key, std::size_t most) {
  std::string text = TRY(Fields(call.body).Required(key));
  if (text.empty() || text.size() > most || text.find('\0') != std::string::npos) {
    return Fail(Code::kInvalid, "{} is not 1 to {} bytes, none of them 0", key, most);
  }
  return text;
}

/// Some clients send the number 33188 as a text, and people write "0644" or "755". Three digits
/// above 511 are octal, because the decimal number would set the sticky bit of a file.
std::optional<int> ModeInDigits(const Call& call, const std::string& text) {
  constexpr int kPermissions = 0777;
  const auto decimal = ToNumber<int>(text);
  int octal = 0;
  const char* const end = text.data() + text.size();
  const bool may_be_octal = decimal && std::from_chars(text.data(), end, octal, 8).ptr == end;
  if (text.starts_with('0')) return may_be_octal ? std::optional(octal) : std::nullopt;
  if (!may_be_octal || text.size() > 4) return decimal;
  if (text.size() == 3 && decimal > kPermissions) return octal;
  call.warnings.push_back(
      fmt::format("mode {0} is read as a decimal number; for an octal one, write 0{0}", text));
  return decimal;
}

/// A number, also as a string of digits, or a symbolic mode of chmod(1). The API requires kNotReady
/// for anything else.
Result<json> Mode(const Call& call) {
  const json* const mode = Fields(call.body).Any("mode");
  if (mode == nullptr) return Fail(Code::kInvalid, "mode is missing");
  if (mode->is_string()) {
    const auto& text = mode->get_ref<const std::string&>();
    if (text.size() <= kMaxPath && IsSymbolicMode(text)) return *mode;
    const auto number = ModeInDigits(call, text);
    if (number && *number >= 0 && *number <= kMostMode) return json(*number);
  } else if (const auto number = ToWholeNumber(*mode);
             number && *number >= 0 && *number <= kMostMode) {
    return json(*number);
  }
  return Fail(Code::kNotReady, "mode is neither a number up to {} nor like u+x,go=r", kMostMode);
}

/// The instance in the path. kInvalid: its agent is not ready.
Result<Instance> ReadyInstance(Context& api, const Call& call) {
  Instance instance = TRY(instances::Resolve(api, call));
  if (instance.state == InstanceState::kCreated && instance.agent.ready()) return instance;
  const char* const why =
      instance.spec.has_agent ? "" : "; its config drive has none, so its image must bring one";
  return Because(Reason::kAgentNotReady, Fail(Code::kInvalid, "the agent in instance {} is {}{}",
                                              instance.uuid, instance.agent.state, why));
}

Answer Ask(Context& api, const Instance& instance, const json& commands) {
  const AgentOperation made = TRY(api.store.agent_operations.Create(instance.uuid, commands));
  api.wake(instance.node);
  return Json(View(made));
}

Answer Put(Context& api, const Call& call) {
  const Instance instance = TRY(ReadyInstance(api, call));
  const std::string path = TRY(Argument(call, "path", kMaxPath));
  const std::string uuid = TRY(Fields(call.body).Required("blob_uuid"));
  const json mode = TRY(Mode(call));
  const Blob blob = TRY(control::FindBlob(api.store.blobs, call.caller, uuid)).blob;
  if (!blob.stored) {
    return Fail(
        Code::kInvalid,
        "blob {} is an image from a URL, which cannot be sent to a guest: upload the file instead",
        blob.uuid);
  }
  TRY(api.store.namespaces.RoomForAgentFiles(instance.spec.name_space, blob.size));
  json commands = json::array();
  commands.push_back(PutBlobCommand(blob.uuid, path));
  commands.push_back(ChmodCommand(path, mode));
  return Ask(api, instance, commands);
}

Answer Get(Context& api, const Call& call) {
  const Instance instance = TRY(ReadyInstance(api, call));
  TRY(api.store.namespaces.RoomForAgentFiles(instance.spec.name_space, 1));
  return Ask(api, instance, json::array({GetFileCommand(TRY(Argument(call, "path", kMaxPath)))}));
}

Answer Execute(Context& api, const Call& call) {
  const Instance instance = TRY(ReadyInstance(api, call));
  const std::string command_line = TRY(Argument(call, "command_line", kMaxCommandLine));
  return Ask(api, instance, json::array({ExecuteCommand(command_line)}));
}

Answer SetPassword(Context& api, const Call& call) {
  const Instance instance = TRY(ReadyInstance(api, call));
  TRY(api.store.nodes.CheckAllKnow(store::kPasswordSchema));
  const control::Password password = TRY(control::MakePassword());
  const AgentOperation made = TRY(api.store.agent_operations.Create(
      instance.uuid, json::array({SetPasswordCommand(password.hash)})));
  api.wake(instance.node);
  return Json({{"password", password.text}, {"operation_uuid", made.uuid.value}});
}

Answer List(Context& api, const Call& call) {
  const Instance instance = TRY(instances::Resolve(api, call));
  const bool all = TRY(Fields(call.body).Flag("all", false));
  return Json(ViewAll(TRY(api.store.agent_operations.List(instance.uuid, all))));
}

Result<AgentOperation> Resolve(Context& api, const Call& call) {
  const std::string& uuid = call.names.at(0);
  if (!IsUuid(uuid)) return Fail(Code::kNotFound, "agent operation {:.100} not found", uuid);
  AgentOperation found = TRY(api.store.agent_operations.Find(AgentOperationId(uuid)));
  if (call.caller.Owns(found.name_space)) return found;
  return Fail(Code::kNotFound, "agent operation {} not found", uuid);
}

Answer Show(Context& api, const Call& call) { return Json(View(TRY(Resolve(api, call)))); }

/// Also ends an operation in progress. The guest may have run a part of it.
Answer Delete(Context& api, const Call& call) {
  const AgentOperation operation = TRY(Resolve(api, call));
  TRY(api.store.agent_operations.Delete(operation.uuid));
  const auto instance = api.store.instances.Find(operation.instance);
  if (instance) api.wake(instance->node);
  return Json(View(TRY(api.store.agent_operations.Find(operation.uuid))));
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"POST", "/instances/{ref}/agent/put", Put});
  table.push_back({"POST", "/instances/{ref}/agent/get", Get});
  table.push_back({"POST", "/instances/{ref}/agent/execute", Execute});
  table.push_back({"POST", "/instances/{ref}/password", SetPassword});
  table.push_back({"GET", "/instances/{ref}/agentoperations", List});
  table.push_back({"GET", "/agentoperations/{uuid}", Show});
  table.push_back({"DELETE", "/agentoperations/{uuid}", Delete});
}

}  // namespace sf::api::agent_operations
