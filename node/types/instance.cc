// SPDX-License-Identifier: Apache-2.0
#include "node/types/instance.h"

#include <utility>

#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/types/codec.h"

namespace sf {

using nlohmann::json;

InstanceStatus StatusOf(InstanceState state, PowerState power, bool has_error) {
  if (state == InstanceState::kDeleted) return InstanceStatus::kDeleted;
  if (state == InstanceState::kDeleteWait) return InstanceStatus::kDeleting;
  if (state == InstanceState::kError) return InstanceStatus::kFailed;
  if (IsUnderConstruction(state)) return InstanceStatus::kStarting;
  switch (power) {
    case PowerState::kInitial: return InstanceStatus::kStarting;
    case PowerState::kUnknown:
    case PowerState::kOn: return InstanceStatus::kRunning;
    case PowerState::kPaused: return InstanceStatus::kPaused;
    case PowerState::kOff: return has_error ? InstanceStatus::kFailed : InstanceStatus::kOff;
    case PowerState::kCrashed: break;
  }
  return InstanceStatus::kFailed;
}

namespace {

/// Sets the fields of `object` that are missing or null.
void AddMissing(json& object, const json& defaults) {
  if (!object.is_object()) return;
  for (const auto& field : defaults.items()) {
    if (object[field.key()].is_null()) object[field.key()] = field.value();
  }
}

void AddWindowsDefaults(json& request) {
  AddMissing(request, {{"uefi", true},
                       {"hyperv", true},
                       {"agent", false},
                       {"video", ToApi(VideoSpec{.model = kWindowsVideo})}});
  AddMissing(request, {{"secure_boot", request["uefi"]}});
  for (const auto& [list, defaults] : {std::pair<const char*, json>{"disk", {{"bus", "sata"}}},
                                       {"network", {{"model", kWindowsNic}}}}) {
    if (!request.contains(list) || !request[list].is_array()) continue;
    for (json& entry : request[list]) AddMissing(entry, defaults);
  }
}

Result<json> WithImageAsDisk(json request) {
  const auto image = TRY(ReadField<std::optional<std::string>>(request, "image"));
  if (!image && request.contains("image") && request["image"].is_string() &&
      !request.contains("disk"))
    return WrongField("image", "is empty");
  request.erase("image");
  if (!image) return request;

  const InstanceSettings usual;
  const json defaults = {{"cpus", usual.cpus},
                         {"memory", usual.memory_mb},
                         {"disk", json::array()},
                         {"spare_disk", kSpareDiskGb},
                         {"network", json::array({{{"network_uuid", kDefaultNetwork}}})}};
  AddMissing(request, defaults);
  json& disks = request["disk"];
  if (!disks.is_array()) return WrongField("disk", "is not a list");
  disks.insert(disks.begin(), ToApi(DiskSpec{.base = image, .type = "disk"}));
  return request;
}

}  // namespace

Result<json> InLongForm(json request) {
  request = TRY(WithImageAsDisk(std::move(request)));
  if (TRY(ReadField<bool>(request, "windows"))) AddWindowsDefaults(request);
  return request;
}

Error InTermsOf(const json& request, Error error) {
  constexpr std::string_view kDisk = "disk[";
  const bool is_short = !TextAt(request, "image").empty();
  if (!is_short || !error.field.starts_with(kDisk)) return error;

  const std::size_t end = error.field.find(']');
  const int position =
      ToNumber<int>(error.field.substr(kDisk.size(), end - kDisk.size())).value_or(0);
  std::string field =
      position == 0 ? "image" : fmt::format("disk[{}{}", position - 1, error.field.substr(end));
  if (error.message.starts_with(error.field)) error.message.replace(0, error.field.size(), field);
  error.field = std::move(field);
  return error;
}

}  // namespace sf
