// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/instance_builder.h"

#include <system_error>
#include <utility>

#include "compute/domain_xml.h"
#include "compute/secure_boot.h"
#include "compute/tpm.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/request_scope.h"
#include "node/model/network_advice.h"
#include "node/types/action.h"
#include "node/types/codec.h"
#include "node/types/event.h"

namespace sf::reconcile {

using compute::InstanceFiles;

// A guest flushes only the disks that it writes to. Other files would be empty after a power cut.
Result<void> InstanceBuilder::FlushFiles(const InstanceId& id, const InstanceFiles& files) {
  if (compute::HasTpmState(id)) TRY(FlushToDisk(compute::TpmStateFile(id, files)));
  return FlushToDisk(files.folder());
}

// Disks and config drives may contain secrets of the guest. libvirt gives them to QEMU's user when
// the domain starts, and no other user needs to read them.
Result<void> InstanceBuilder::MakePrivate(const std::filesystem::path& file) {
  std::error_code error;
  std::filesystem::permissions(file, std::filesystem::perms(0600), error);
  if (error) return Fail(Code::kInternal, "cannot protect {}: {}", file.string(), error.message());
  return {};
}

Result<void> InstanceBuilder::Build(const InstanceId& id) {
  // The plan was made from these rows, or from older ones.
  const auto rows = rows_.Last();
  const auto row = rows->instances.find(id);
  if (row == rows->instances.end()) return {};
  Instance instance = *row->second;
  const RequestScope scope(instance.request);
  Steps steps("build", metrics_);
  auto claimed = steps.Run("claim", [&] { return store_.instances.Claim(id); });
  // Deleted or failed meanwhile.
  if (!claimed && claimed.error().code == Code::kConflict) return {};
  if (!claimed) return claimed;

  const auto images = steps.Run("images", [&] { return FindImages(instance); });
  // An image that was evicted since the plan was made is fetched again by the next plan.
  if (!images && images.error().code == Code::kNotReady) return {};
  // A restored row does not know that the instance was built later.
  const bool used = disposal_.IsUsed(id);
  const bool had_files = Exists(FilesOf(id).folder());
  auto made = images ? MakeAndStart(instance, *images, steps)
                     : Result<void>(std::unexpected(images.error()));
  if (!made && made.error().code != Code::kUnavailable && instance.restart &&
      instance.restart_is(RestartState::kStarting)) {
    auto given = GiveWay(instance, *instance.restart, had_files, made.error());
    if (given || given.error().code == Code::kUnavailable || given.error().code == Code::kNotReady)
      return given;
    log::Warn("a failed restart cannot be reverted instance={} error={}", id,
              given.error().message);
  }
  // The guest boots meanwhile, but the row must not say `created` before its files are safe.
  if (made) made = steps.Run("flush", [&] { return FlushFiles(id, FilesOf(id)); });
  if (!made && made.error().code == Code::kUnavailable) return made;
  if (!made) return OnFailedBuild(instance, used, made.error(), steps);

  std::vector<std::string> digests;
  // Restored disks keep the record of their original images.
  for (const auto& image : images->of_disk)
    digests.push_back(image && !instance.spec.restored ? image->sha256 : "");
  auto done = steps.Run("record", [&] {
    return store_.instances.Built(
        instance, digests,
        {Action::kInstanceCreated, id, {{"stages_ms", steps.milliseconds()}}, steps.seconds()});
  });
  // Deleted while it was built: the next plan removes what was made.
  if (!done && done.error().code == Code::kConflict) return {};
  if (!done) return done;
  log::Info("instance created instance={} seconds={:.3f}", id, steps.seconds());
  return disposal_.NoteName(instance);
}

Result<void> InstanceBuilder::OnFailedBuild(const Instance& instance, bool was_used,
                                            const Error& error, Steps& steps) {
  const InstanceId& id = instance.uuid;
  // A deletion takes the NICs away at once, which is no failure. The next plan removes the rest.
  if (IsEnding(TRY(store_.instances.Find(id)).state)) return {};
  // The disks of an undo or a restart stay with their owner, who can switch the instance on.
  const bool keeps_disks =
      (instance.takes_kept_disks() || instance.restart) && Exists(FilesOf(id).folder());
  if (!keeps_disks)
    TRY(RemoveFromHost(id, was_used ? Ending::kBuiltAnew : Ending::kFirstBuildFailed, steps));
  log::Warn("instance failed instance={} error={}", id, error.message);
  return store_.instances.Fail(id, error.message, keeps_disks);
}

Result<void> InstanceBuilder::MakeAndStart(Instance& instance, const Images& images, Steps& steps) {
  const InstanceFiles files = FilesOf(instance.uuid);
  const Restart* const restart = instance.restart && instance.restart_is(RestartState::kStarting)
                                     ? &*instance.restart
                                     : nullptr;
  if (restart != nullptr && restart->moves) {
    TRY(steps.Run("take_over", [&] { return TakeIncomingFiles(instance, *restart); }));
  } else if (instance.takes_kept_disks()) {
    TRY(steps.Run("take_over", [&] { return TakeOverFiles(instance); }));
  } else {
    TRY(MakeFiles(instance, images, steps));
  }
  if (restart != nullptr)
    TRY(steps.Run("grow", [&] { return GrowDisks(instance, restart->wish); }));
  const auto nics = TRY(steps.Run("mesh", [&] { return JoinMeshes(instance); }));
  if (instance.spec.has_config_drive()) {
    TRY(steps.Run("config_drive", [&] { return WriteConfigDrive(instance, nics); }));
  }
  // Only now is it known which images are CDs.
  for (const Nic& nic : nics) {
    const std::string warning = WarningAboutLanDhcp(instance, nic.interface, nic.network);
    if (warning.empty()) continue;
    TRY(store_.events.Add({Action::kInstanceWarning, instance.uuid, ToApi(WarningExtra{warning})}));
  }
  if (!instance.power_wanted)
    return hypervisor_.Define(instance.uuid, TRY(DomainXmlOf(instance, nics)));
  TRY(Start(instance, nics, steps));
  // libvirt makes the file at the first start.
  if (!instance.spec.secure_boot || !compute::HasOnlyOldCertificates(files.nvram())) return {};
  return store_.events.Add({Action::kInstanceCertificatesOutdated,
                            instance.uuid,
                            {{"problem", compute::kOldCertificatesProblem},
                             {"advice", compute::kOldCertificatesAdvice}}});
}

Result<std::vector<InstanceBuilder::Nic>> InstanceBuilder::JoinMeshes(
    const Instance& instance) const {
  std::vector<Nic> nics;
  for (const Interface& interface : instance.interfaces) {
    if (interface.state == "error") continue;  // libvirt has refused it.
    Network network = TRY(FindNetwork(interface.network));
    MeshEnd end = TRY(plugs_.join(network, interface));
    nics.push_back({interface, std::move(network), std::move(end)});
  }
  return nics;
}

Result<Network> InstanceBuilder::FindNetwork(const NetworkId& id) const {
  const auto rows = rows_.Last();
  const auto known = rows->networks.find(id);
  return known == rows->networks.end() ? store_.networks.Find(id) : *known->second;
}

Result<bool> InstanceBuilder::Runs(const InstanceId& id) const {
  const auto state = hypervisor_.State(id);
  if (!state && state.error().code != Code::kNotFound) return std::unexpected(state.error());
  return state && !IsOff(*state);
}

// Writes the new config drive first, because the next start reads it. Until then, QEMU keeps the
// old one open, so that keeps a name by which DriveKeys can reach it.
Result<void> InstanceBuilder::Plug(const InstanceId& id) {
  Steps steps("plug", metrics_);
  const Instance instance = TRY(store_.instances.Find(id));
  if (instance.state != InstanceState::kCreated) return {};
  const auto nics = TRY(steps.Run("mesh", [&] { return JoinMeshes(instance); }));
  const auto domain = TRY(ToDomainSpec(instance, nics));
  const std::string xml = TRY(compute::DomainXml(domain, templates_));
  TRY(steps.Run("files", [&]() -> Result<void> {
    TRY(WriteWhole(FilesOf(id).domain_xml(), xml, Readable::kByAll, Durability::kOrdinary));
    if (instance.spec.has_config_drive()) {
      std::error_code is_linked_already;
      std::filesystem::create_hard_link(FilesOf(id).config_drive(), FilesOf(id).open_config_drive(),
                                        is_linked_already);
      TRY(WriteConfigDrive(instance, nics));
    }
    return FlushFiles(id, FilesOf(id));
  }));
  for (const Nic& nic : nics) {
    if (nic.interface.state != "initial") continue;
    const std::string& mac = nic.interface.mac;
    const auto plugged = steps.Run("libvirt", [&]() -> Result<void> {
      return hypervisor_.Plug(id, mac, TRY(compute::InterfaceXml(xml, mac)));
    });
    if (!plugged && plugged.error().code == Code::kUnavailable) return plugged;
    const std::string error = plugged ? "" : plugged.error().message;
    if (!plugged) log::Warn("interface failed interface={} error={}", nic.interface.uuid, error);
    TRY(steps.Run("record", [&] { return store_.interfaces.Plugged(nic.interface, error); }));
  }
  return {};
}

}  // namespace sf::reconcile
