// SPDX-License-Identifier: Apache-2.0
#include "node/control/images/save_image.h"

#include <string>

#include "node/control/images/add_image.h"
#include "node/control/images/image_names.h"
#include "node/control/instances/instance_create.h"
#include "node/model/snapshot.h"
#include "node/types/error.h"

namespace sf::control {
namespace {

ImageSaveView ViewOfSave(const Snapshot& save) {
  ImageSaveView view{.image_url = LabelUrl(save.image_namespace, save.image_name),
                     .blob_uuid = save.blob.value,
                     .instance_uuid = save.instance.value,
                     .device = save.device,
                     .progress = {save.bytes, save.total_bytes}};
  if (save.state == "error") view.error_message = save.error_message;
  return view;
}

Result<std::string> DeviceToSave(const Instance& instance, const ImageSave& wanted) {
  for (const InstanceDisk& disk : instance.disks) {
    if (disk.type != "cdrom" && wanted.device.value_or(disk.device) == disk.device)
      return disk.device;
  }
  return InField("device", Fail(Code::kNotFound, "{} has no disk{}{:.40}", instance.spec.name,
                                wanted.device ? " " : "", wanted.device.value_or("")));
}

Result<void> WarnOfDisplacedVersion(Context& context, const Request& request,
                                    const NamespaceId& owner, const std::string& url) {
  for (const Artifact& image :
       TRY(context.store.artifacts.List({.source_url = url, .owner = owner, .type = "label"}))) {
    if (std::ssize(image.versions) < image.max_versions) continue;
    request.warnings.push_back(
        fmt::format("version {} of {} is deleted, because max_versions is {}",
                    image.versions.front().index, url, image.max_versions));
  }
  return {};
}

}  // namespace

Result<ImageSaveView> SaveImage(Context& context, const Request& request, const Instance& instance,
                                const ImageSave& wanted) {
  const NamespaceId owner =
      TRY(AdmitImage(context, request.caller, wanted.name, {.name_space = wanted.image_namespace}));
  // Any other one could be deleted during the copy, and its name be given to a stranger.
  if (owner != request.caller.name_space && owner != instance.spec.name_space)
    return WrongField("image_namespace", "must be your own namespace, or that of the instance");
  TRY(CheckIsCreated(instance));
  Snapshot save;
  save.device = TRY(DeviceToSave(instance, wanted));
  save.thin = wanted.thin;
  save.image_namespace = owner;
  save.image_name = wanted.name;

  const std::string url = LabelUrl(owner, wanted.name);
  TRY(WarnOfDisplacedVersion(context, request, owner, url));
  // The image of a tenant's instance is probably meant for that instance.
  if (instance.spec.name_space != owner)
    TRY(WarnOfUnreachable(context, request, instance.spec.name_space, url));
  save = TRY(context.store.snapshots.RequestSave(instance, save));
  context.wake(instance.node);
  return ViewOfSave(save);
}

Result<std::vector<ImageSaveView>> ListImageSaves(Context& context, const Caller& caller,
                                                  const Instance& instance) {
  std::vector<ImageSaveView> views;
  for (const Snapshot& save : TRY(context.store.snapshots.SavesOf(instance.uuid))) {
    if (caller.Manages(save.image_namespace)) views.push_back(ViewOfSave(save));
  }
  return views;
}

}  // namespace sf::control
