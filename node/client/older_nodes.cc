// SPDX-License-Identifier: Apache-2.0
#include "node/client/older_nodes.h"

#include <algorithm>
#include <array>

#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/client/wait.h"
#include "node/types/console_signs.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/namespaces.h"
#include "node/types/endpoints/networks.h"

namespace sf::client {
namespace {

Result<void> AwaitVerdict(ApiClient& client, ArtifactView artifact, bool is_packed) {
  // The inspection stays pending if its node has died.
  const auto has_verdict = [&](Elapsed waited) -> Result<bool> {
    if (NewestVersionOf(artifact).inspection != Inspection::kPending) return true;
    if (waited < std::chrono::hours(1)) return false;
    return Fail(Code::kNotReady, "no node inspected the file within an hour; see sf status");
  };
  TRY(Watch(client, endpoints::kGetArtifact, {artifact.uuid}, artifact, has_verdict,
            /*text=*/nullptr, kMaxRestart));
  const VersionView version = NewestVersionOf(artifact);
  if (version.virtual_size > 0) return {};
  if (!version.inspection && is_packed) {
    client.WarnOnce("the file was not checked because the node runs an older release");
    return {};
  }
  return InField(
      KeyOf(&ImageAdd::upload_uuid),
      Fail(Code::kConflict, "the file is not a valid disk image: {}",
           version.inspection_error.value_or("it may be truncated or refer to other files")));
}

/// The blob gets its metadata first, so a name never lacks its origin.
Result<void> LabelBlob(ApiClient& client, const std::string& name, const std::string& blob,
                       const nlohmann::json& metadata) {
  for (const auto& entry : metadata.items())
    TRY(client.Call(endpoints::kBlobMetadata.set, {blob, entry.key()}, {.value = entry.value()}));
  TRY(client.Call(endpoints::kSetLabel, {name}, {.blob_uuid = blob}));
  return {};
}

}  // namespace

Reason ReasonOfOlderNode(int status, std::string_view message) {
  const Reason general = ReasonOfStatus(status);
  if (general == Reason::kInvalid && message.starts_with("the agent in instance "))
    return Reason::kAgentNotReady;
  if (general == Reason::kNotReady && message.find(" is error") != std::string_view::npos)
    return Reason::kInError;
  if (message.starts_with("no instance of group")) return Reason::kNoMemberReady;
  return general;
}

Shortage ShortageOf(const Error& refusal) {
  if (refusal.shortage != Shortage::kUnset) return refusal.shortage;
  if (refusal.field == "devices" || refusal.field == "windows") return Shortage::kUnset;
  switch (refusal.reason) {
    case Reason::kQuotaExceeded: return Shortage::kQuota;
    case Reason::kNoRoom: return Shortage::kCapacity;
    case Reason::kDeviceBusy: return Shortage::kDevice;
    default: return Shortage::kUnset;
  }
}

bool LacksEndpoint(int status, std::string_view message) {
  return status == 405 || (status == 404 && message == "path not found");
}

// NOLINTNEXTLINE(misc-no-recursion): a request has only a few levels
bool NeedsRevision2(const nlohmann::json& request) {
  if (request.is_array()) return std::ranges::any_of(request, NeedsRevision2);
  if (!request.is_object()) return false;
  const auto is_internet = [](const nlohmann::json& entry) {
    return entry.is_string() && Lowered(Trimmed(entry.get_ref<const std::string&>())) == "internet";
  };
  const auto field = [&request](const char* name) { return request.value(name, nlohmann::json()); };
  if (field("isolated") == true || IsGiven(request, "from") ||
      std::ranges::any_of(field("reach"), is_internet))
    return true;
  // Other fields, such as metadata, may have any keys.
  constexpr std::array kParts = {"steps", "request", "instance", "network", "ports"};
  return std::ranges::any_of(kParts, NeedsRevision2, field);
}

bool IsRefusalOfNames(const EventView& event) {
  return event.extra.contains(KeyOf(&RefusalExtra::refused_names)) ||
         event.message.starts_with("names refused");
}

Result<void> MakeDefaultNetworkOnOlderNode(ApiClient& client, const std::string& name_space) {
  if (!TRY(client.NodeIsOlder())) return {};
  const auto is_there = [&]() -> Result<bool> {
    auto found = client.Call(endpoints::kGetNetwork, {kDefaultNetwork}, {name_space});
    if (!found && found.error().code == Code::kNotFound) return false;
    return TRY(std::move(found)).state == NetworkState::kCreated;
  };
  if (TRY(is_there())) return {};
  const auto made = client.Call(endpoints::kCreateNetwork, {}, DefaultNetworkIn(name_space));
  // Another job may have made it at the same time.
  if (made || is_there() == true) return {};
  return tl::unexpected(made.error());
}

LoginView LoginOnOlderNode(ApiClient& client, const std::string& instance) {
  ConsoleSigns signs;
  signs.Read(client.Call(endpoints::kGetConsoleLog, {instance}, {.length = -1}).value_or(""));
  LoginView login;
  if (!signs.user().empty()) login.user = signs.user();
  login.host_keys = signs.host_keys();
  login.boot = login.host_keys.empty() ? signs.boot() : BootState::kComplete;
  return login;
}

Result<void> AddImageOnOlderNode(ApiClient& client, const std::string& name,
                                 const ImageAdd& request, bool is_packed) {
  if (request.blob_uuid) return LabelBlob(client, name, *request.blob_uuid, request.metadata);
  UploadFinish finish;
  finish.upload_uuid = request.upload_uuid;
  const ArtifactView interim = TRY(client.Call(
      endpoints::kFinishUpload, {fmt::format("{}-new-{}", name, RandomHex(4))}, finish));
  auto named = AwaitVerdict(client, interim, is_packed);
  if (named) named = LabelBlob(client, name, NewestVersionOf(interim).uuid, request.metadata);
  if (const auto deleted = client.Call(endpoints::kDeleteArtifact, {interim.uuid}); !deleted)
    client.WarnOnce(fmt::format("cannot delete temporary artifact {}: {}", interim.uuid,
                                deleted.error().message));
  return named;
}

Result<InvitationView> InviteOnOlderNode(ApiClient& client, const std::string& name,
                                         const InvitationRequest& request) {
  if (const auto space = client.Call(endpoints::kGetNamespace, {name});
      !space || space->state != "created")
    TRY(client.Call(endpoints::kCreateNamespace, {}, In<NamespaceCreate>(name)));
  const NamedKeyRequest key = {{static_cast<const KeyRights&>(request), RandomHex(16)},
                               request.key_name.value_or("invited-" + RandomHex(4))};
  TRY(client.Call(endpoints::kAddKey, {name}, key));
  // The key exists now, and must be shown even if its rights cannot be read.
  const LesserKeyView rights = client.Call(endpoints::kGetNamespace, {name})
                                   .value_or(NamespaceView())
                                   .lesser_keys[key.key_name];
  return InvitationView{name, key.key_name, key.key, rights.read_only, rights.expires_at};
}

Result<CleanView> CleanOnOlderNode(ApiClient& client, const DeleteAllRequest& request) {
  CleanView cleaned;
  cleaned.instances = TRY(client.Call(endpoints::kDeleteAllInstances, {}, request));
  cleaned.networks =
      TRY(client.Call(endpoints::kDeleteAllNetworks, {}, {request, /*clean_wait=*/true}));
  cleaned.artifacts = TRY(client.Call(endpoints::kDeleteAllArtifacts, {}, request));
  return cleaned;
}

}  // namespace sf::client
