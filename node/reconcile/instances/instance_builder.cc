// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/instance_builder.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "compute/cpu_shares.h"
#include "compute/domain_xml.h"
#include "compute/platform.h"
#include "compute/secure_boot.h"
#include "compute/tpm.h"
#include "images/config_drive.h"
#include "images/image_file.h"
#include "images/image_ref.h"
#include "images/qcow2.h"
#include "images/qemu_img.h"
#include "images/ssh_keys.h"
#include "images/user_data.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/base/request_scope.h"
#include "node/base/text.h"
#include "node/model/machine.h"
#include "node/model/network_advice.h"
#include "node/protocols/tcp_port.h"
#include "node/reconcile/instances/checkpoint_record.h"
#include "node/reconcile/instances/nvram.h"
#include "node/types/action.h"
#include "node/types/codec.h"
#include "node/types/event.h"
#include "node/types/side_channels.h"

namespace sf::reconcile {
namespace {

using compute::InstanceFiles;

constexpr int kPortAttempts = 3;

/// A guest flushes only the disks that it writes to. Other files would be empty after a power cut.
Result<void> FlushFiles(const InstanceId& id, const InstanceFiles& files) {
  if (compute::HasTpmState(id)) TRY(FlushToDisk(compute::TpmStateFile(id, files)));
  return FlushToDisk(files.folder());
}

/// Disks and config drives may contain secrets of the guest. libvirt gives them to QEMU's user when
/// the domain starts, and no other user needs to read them.
Result<void> MakePrivate(const std::filesystem::path& file) {
  std::error_code error;
  std::filesystem::permissions(file, std::filesystem::perms(0600), error);
  if (error) return Fail(Code::kInternal, "cannot protect {}: {}", file.string(), error.message());
  return {};
}

/// A copy of a difference is an overlay like any other. So a disk never has more than one file
/// below it, and the base need not be rewritten.
Result<void> CopyDifference(const std::filesystem::path& difference,
                            const std::filesystem::path& base, std::uint64_t virtual_bytes,
                            const std::filesystem::path& disk) {
  std::filesystem::path part = disk;
  part += ".part";
  std::error_code error;
  std::filesystem::copy_file(difference, part, std::filesystem::copy_options::overwrite_existing,
                             error);
  if (error) return Fail(Code::kInternal, "cannot write {}: {}", part.string(), error.message());
  TRY(images::QemuImgName(part, base));
  if (virtual_bytes > TRY(images::IdentifyThinCopy(part)))
    TRY(images::QemuImgGrow(part, virtual_bytes));
  return ReplaceFile(part, disk, Durability::kOrdinary);
}

/// Empty for a mesh without DNS and NAT.
std::string DnsServerOf(const Network& network, const std::string& outside) {
  if (network.lan) return ToString(network.lan->dns_server);
  if (network.HasResolver()) return ToString(network.netblock.gateway());
  return network.provide_nat ? outside : "";
}

/// The configuration of `interface` for its guest. DHCP gives the same.
images::ConfigDriveInterface ToDriveInterface(const Interface& interface, const Network& network,
                                              int mtu, const std::string& outside_dns_server) {
  images::ConfigDriveInterface drive;
  drive.mac = interface.mac;
  drive.mtu = mtu;
  drive.dhcp = network.provide_dhcp && !interface.ipv4.empty();
  drive.ipv4 = interface.ipv4;
  drive.prefix = network.netblock.prefix_length();
  if (network.provide_nat) drive.gateway = ToString(network.netblock.gateway());
  if (network.lan) drive.gateway = ToString(network.lan->router);
  drive.dns_server = DnsServerOf(network, outside_dns_server);
  if (network.HasResolver()) drive.search_domain = kGuestDomain;
  drive.has_ipv6 = Ipv6Of(interface).has_value();
  return drive;
}

}  // namespace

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
  auto made = images ? MakeAndStart(instance, *images, steps)
                     : Result<void>(std::unexpected(images.error()));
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
  // The disks that an undo has brought back stay with their owner, who can switch the instance on.
  const bool keeps_disks = !instance.disks_from.empty() && Exists(FilesOf(id).folder());
  if (!keeps_disks)
    TRY(RemoveFromHost(id, was_used ? Ending::kBuiltAnew : Ending::kFirstBuildFailed, steps));
  log::Warn("instance failed instance={} error={}", id, error.message);
  return store_.instances.Fail(id, error.message, keeps_disks);
}

Result<void> InstanceBuilder::TakeOverFiles(const Instance& instance) {
  auto taken = disposal_.HandOver(instance);
  // As long as the disks exist, the next pass tries again.
  if (!taken && taken.error().code != Code::kNotFound) taken.error().code = Code::kUnavailable;
  if (!taken || TRY(Runs(instance.uuid))) return taken;
  // The old text would show a boot that is complete.
  return RemoveAll(FilesOf(instance.uuid).console_log());
}

Result<void> InstanceBuilder::MakeFiles(Instance& instance, const Images& images, Steps& steps) {
  const InstanceFiles files = FilesOf(instance.uuid);
  // A domain that already runs was started before a crash or a restore, and keeps its disks.
  const bool runs = TRY(Runs(instance.uuid));
  if (!runs) TRY(FitDisks(instance, images));
  if (!runs && disposal_.IsUsed(instance.uuid)) {
    const store::FreshRows rows = TRY(rows_.Fresh());
    TRY(disposal_.Dispose(TRY(disposal_.Decide(rows, instance.uuid, Ending::kBuiltAnew))));
  }
  TRY(steps.Run("folder", [&] { return MakeFolder(files.folder(), Readable::kByAll); }));
  if (!runs) TRY(steps.Run("disks", [&] { return MakeDisks(instance, images); }));
  return steps.Run("nvram", [&]() -> Result<void> {
    TRY(MakeTpmState(shelf_, instance.spec, files.tpm_state()));
    return MakeNvram(store_, shelf_, instance.spec, files.nvram());
  });
}

Result<void> InstanceBuilder::MakeAndStart(Instance& instance, const Images& images, Steps& steps) {
  const InstanceFiles files = FilesOf(instance.uuid);
  if (instance.disks_from.empty()) {
    TRY(MakeFiles(instance, images, steps));
  } else {
    TRY(steps.Run("take_over", [&] { return TakeOverFiles(instance); }));
  }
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
  if (!instance.power_wanted) {
    const compute::DomainSpec domain = TRY(ToDomainSpec(instance, nics));
    return hypervisor_.Define(instance.uuid, TRY(compute::DomainXml(domain, templates_)));
  }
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

// The cache may have the image from the fetch of another namespace.
Result<void> InstanceBuilder::CheckAccess(const NamespaceId& owner, const std::string& url,
                                          const images::CachedImage& image) const {
  auto permitted = access_.Check(store_, owner, url, image.route);
  if (permitted) return {};
  const Error& error = permitted.error();
  if (error.code != Code::kInvalid) return Fail(Code::kNotReady, "{}", error.message);
  TRY(store_.artifacts.RecordFailure(url, error.message, {owner}));
  return permitted;
}

Result<InstanceBuilder::Images> InstanceBuilder::FindImages(const Instance& instance) const {
  Images images;
  for (const InstanceDisk& disk : DisksToMake(instance)) {
    if (disk.url.empty()) {
      images.of_disk.emplace_back();
      continue;
    }
    const images::ImageUrl source = TRY(images::ParseImageSource(disk.url));
    auto image = cache_.Find(source);
    if (!image) return Fail(Code::kNotReady, "{} is not in the cache", disk.url);
    if (!images::BlobOf(source)) TRY(CheckAccess(instance.spec.name_space, disk.url, *image));
    const auto wanted = static_cast<std::uint64_t>(disk.size_gb) * kGigabyte;
    if (disk.size_gb > 0 && wanted < image->virtual_bytes) {
      return Fail(Code::kInvalid, "disk {} is only {} GB, but its image {} needs {} bytes",
                  disk.device, disk.size_gb, disk.url, image->virtual_bytes);
    }
    cache_.Touch(image->sha256);
    images.of_disk.push_back(std::move(image));
  }
  return images;
}

Result<void> InstanceBuilder::FitDisks(Instance& instance, const Images& images) {
  std::int64_t disk_gb = 0;
  bool has_new_cd = false;
  for (std::size_t i = 0; i < instance.disks.size(); ++i) {
    InstanceDisk& disk = instance.disks[i];
    const auto& image = images.of_disk[i];
    if (image && disk.type == "disk" && image->source_format == "raw" &&
        images::IsCd(image->path)) {
      disk.type = "cdrom";
      has_new_cd = true;
    }
    disk_gb += DiskGb(disk, image ? image->virtual_bytes : 0) + SpareGb(instance, i);
  }
  TRY(store_.instances.ClaimDisk(instance, disk_gb));
  if (!has_new_cd) return {};
  TRY(NameDisks(instance));
  return store_.instances.RecordDevices(instance);
}

Result<void> InstanceBuilder::MakeDisks(const Instance& instance, const Images& images) const {
  const InstanceFiles files = FilesOf(instance.uuid);
  for (std::size_t i = 0; i < instance.disks.size(); ++i) {
    const auto& image = images.of_disk[i];
    const auto asked = static_cast<std::uint64_t>(instance.disks[i].size_gb) * kGigabyte;
    const auto spare = static_cast<std::uint64_t>(SpareGb(instance, i)) * kGigabyte;
    const std::uint64_t size = std::max(asked, image ? image->virtual_bytes + spare : 0);
    const BlobId difference =
        instance.spec.restored ? instance.spec.restored->disks.at(i).difference : BlobId();
    if (image && !difference.empty()) {
      // The verification of the restore has just read it.
      const auto file = TRY(shelf_.BringForBuild(
          difference, "the snapshot of " + instance.disks[i].device, Reread::kNo));
      TRY(CopyDifference(file, image->path, size, files.Disk(i)));
    } else {
      TRY(images::WriteOverlay(files.Disk(i), size,
                               image ? std::optional(image->path) : std::nullopt));
    }
    TRY(MakePrivate(files.Disk(i)));
  }
  return {};
}

Result<void> InstanceBuilder::WriteConfigDrive(const Instance& instance,
                                               const std::vector<Nic>& nics) const {
  images::ConfigDriveSpec drive;
  drive.uuid = GuestIdOf(instance);
  drive.name = instance.spec.name;
  drive.hostname = instance.spec.name;
  drive.owner = instance.spec.name_space;
  drive.availability_zone = settings_.zone;
  if (const auto& given = instance.spec.ssh_key) {
    // Older releases accepted any text.
    drive.ssh_keys = images::ReadSshKeys(*given).value_or(std::vector{*given});
  }
  if (instance.spec.user_data) {
    auto mended = images::MendUserData(TRY(DecodeBase64(*instance.spec.user_data)));
    drive.user_data = std::move(mended.text);
    if (!mended.warning.empty()) mended.changes.push_back("WARNING: " + mended.warning);
    for (const std::string& note : mended.changes) {
      TRY(store_.events.Add({Action::kInstanceUserDataChecked, instance.uuid, {{"note", note}}}));
    }
  }
  drive.has_agent = instance.spec.has_agent;
  drive.password_hash = instance.spec.password_hash;
  // Only that key takes long to make. A service keeps it, because its clients may be old.
  drive.skips_rsa_host_key = instance.leased;
  // A member has time to spare before a job takes it. Other guests might start user units unasked.
  drive.starts_user_manager = !instance.member.group.empty();
  drive.metadata = instance.metadata;
  for (const Nic& nic : nics) {
    drive.interfaces.push_back(
        ToDriveInterface(nic.interface, nic.network, nic.end.mtu, settings_.dns_server()));
  }
  const std::filesystem::path path = FilesOf(instance.uuid).config_drive();
  TRY(images::WriteConfigDrive(path, drive));
  return MakePrivate(path);
}

Result<void> InstanceBuilder::Start(Instance& instance, const std::vector<Nic>& nics,
                                    Steps& steps) {
  TRY(compute::RestoreTpmState(instance.uuid, FilesOf(instance.uuid)));
  log::IfFailed("dropping a checkpoint",
                DropDoubtfulCheckpoint(FilesOf(instance.uuid), instance.disks.size()));
  // Another program on this host may use a port that is free in the database.
  for (int attempt = 1;; ++attempt) {
    TRY(steps.Run("ports", [&] { return AvoidTakenPorts(instance); }));
    const std::string xml = TRY(steps.Run("domain_xml", [&]() -> Result<std::string> {
      return compute::DomainXml(TRY(ToDomainSpec(instance, nics)), templates_);
    }));
    // For the operator to read; libvirt has its own copy.
    TRY(WriteWhole(FilesOf(instance.uuid).domain_xml(), xml, Readable::kByAll,
                   Durability::kOrdinary));
    const auto started =
        steps.Run("libvirt", [&] { return hypervisor_.Start(instance.uuid, xml); });
    if (started) {
      steps.Took("libvirt_define", started->define);
      steps.Took("libvirt_create", started->create);
      return {};
    }
    // A rebuild frees the device in the database before the old QEMU has ended.
    const std::string& cause = started.error().message;
    if (cause.contains("is in use by driver QEMU, domain " +
                       compute::DomainPrefix(settings_.cluster_id)))
      return Fail(Code::kUnavailable, "{}", cause);
    const bool port_taken = !IsPortFree(settings_.console_address, instance.console_port) ||
                            !IsPortFree(settings_.console_address, instance.vdi_port);
    if (!port_taken || attempt >= kPortAttempts) return std::unexpected(started.error());
  }
}

Result<void> InstanceBuilder::AvoidTakenPorts(Instance& instance) {
  // The instance's own QEMU may use them, if it was started before a crash.
  if (TRY(Runs(instance.uuid))) return {};
  for (int attempt = 1; attempt <= kPortAttempts; ++attempt) {
    if (IsPortFree(settings_.console_address, instance.console_port) &&
        IsPortFree(settings_.console_address, instance.vdi_port)) {
      return {};
    }
    TRY(store_.instances.ReplacePorts(instance.uuid));
    const Instance fresh = TRY(store_.instances.Find(instance.uuid));
    instance.console_port = fresh.console_port;
    instance.vdi_port = fresh.vdi_port;
  }
  return Fail(Code::kNoCapacity, "no free console port found after {} attempts", kPortAttempts);
}

Result<std::vector<PciDevice>> InstanceBuilder::DevicesOf(const Instance& instance) const {
  std::vector<PciDevice> devices;
  if (instance.devices.list.empty()) return devices;
  const std::vector<PciDevice> present = settings_.pci_devices();
  for (const PciDevice& held : instance.devices.list)
    devices.push_back(TRY(FindDevice(held, present)));
  return devices;
}

// This overrides a setting of the guest, so it is only for guests that are made to be replaced.
// The node must also filter all their neighbours, and a PCI device may be a NIC on any network.
bool InstanceBuilder::MaySkipDad(const Instance& instance, const std::vector<Nic>& nics) {
  const bool is_disposable = instance.leased || !instance.member.group.empty();
  const auto is_filtered = [](const Nic& nic) {
    return !nic.network.lan && !nic.network.any_address;
  };
  return is_disposable && instance.devices.list.empty() && !nics.empty() &&
         std::ranges::all_of(nics, is_filtered);
}

Result<compute::DomainSpec> InstanceBuilder::ToDomainSpec(const Instance& instance,
                                                          const std::vector<Nic>& nics) const {
  const InstanceFiles files = FilesOf(instance.uuid);
  const InstanceSpec& spec = instance.spec;
  compute::DomainSpec domain;
  domain.id = instance.uuid;
  domain.title = spec.name;
  domain.cluster_id = settings_.cluster_id;
  domain.virt_type = settings_.virt_type();
  domain.cpus = static_cast<int>(spec.cpus);
  domain.cpu_shares = compute::CpuSharesFor(domain.cpus);
  domain.memory_mib = static_cast<int>(spec.memory_mb);
  domain.new_devices = spec.new_devices;
  domain.hyperv = spec.has_hyperv;
  domain.windows = spec.windows;
  domain.skips_dad = MaySkipDad(instance, nics);
  domain.pci_devices = TRY(DevicesOf(instance));
  domain.iops = settings_.iops;
  domain.architecture = spec.architecture;
  domain.machine = MachineOf(spec);
  domain.uefi = spec.uefi;
  domain.secure_boot = spec.secure_boot;
  domain.nvram = files.nvram().string();
  const compute::DeviceLayout layout = TRY(LayoutOf(instance));
  for (std::size_t i = 0; i < layout.disks.size(); ++i) {
    // Read from the disk itself: by now the cache may hold a newer image of the same URL.
    const auto backing = TRY(images::ReadBackingFile(files.Disk(i)));
    domain.disks.push_back({.path = files.Disk(i).string(),
                            .format = "qcow2",
                            .device = layout.disks[i],
                            .read_only = instance.disks[i].type == "cdrom",
                            .backing = backing ? cache_.QuickestBase(*backing).string() : ""});
  }
  if (layout.config_drive) {
    domain.disks.push_back({.path = files.config_drive().string(),
                            .format = "raw",
                            .device = *layout.config_drive,
                            .read_only = true,
                            .bootable = false});
  }
  for (const Nic& nic : nics) {
    domain.interfaces.push_back({nic.end.tap, nic.interface.mac, nic.interface.model, nic.end.mtu});
  }
  domain.console = {settings_.console_address, static_cast<std::uint16_t>(instance.console_port)};
  domain.console_log = files.console_log().string();
  domain.vdi_type =
      spec.video.vdi == ScreenProtocol::kVnc ? compute::VdiType::kVnc : compute::VdiType::kSpice;
  domain.vdi = {settings_.console_address, static_cast<std::uint16_t>(instance.vdi_port)};
  domain.video_model = spec.video.model;
  domain.video_memory_kib = static_cast<int>(spec.video.memory_kib);
  for (const std::string& channel : SerialPorts(spec.side_channels)) {
    domain.side_channels.push_back({channel, files.Channel(channel).string()});
  }
  return domain;
}

// Writes the new config drive first, because the next start reads it. Until then, QEMU keeps the
// old one open.
Result<void> InstanceBuilder::Plug(const InstanceId& id) {
  Steps steps("plug", metrics_);
  const Instance instance = TRY(store_.instances.Find(id));
  if (instance.state != InstanceState::kCreated) return {};
  const auto nics = TRY(steps.Run("mesh", [&] { return JoinMeshes(instance); }));
  const auto domain = TRY(ToDomainSpec(instance, nics));
  const std::string xml = TRY(compute::DomainXml(domain, templates_));
  TRY(steps.Run("files", [&]() -> Result<void> {
    TRY(WriteWhole(FilesOf(id).domain_xml(), xml, Readable::kByAll, Durability::kOrdinary));
    if (instance.spec.has_config_drive()) TRY(WriteConfigDrive(instance, nics));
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
