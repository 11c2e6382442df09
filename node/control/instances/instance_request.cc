// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/instance_request.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "compute/domain_spec.h"
#include "images/cloud_config.h"
#include "images/image_ref.h"
#include "images/ssh_keys.h"
#include "images/user_data.h"
#include "node/base/pci_device.h"
#include "node/base/text.h"
#include "node/control/instances/architecture_fit.h"
#include "node/control/metadata.h"
#include "node/control/networks/port_requests.h"
#include "node/model/machine.h"
#include "node/types/codec.h"
#include "node/types/side_channels.h"
#include "node/types/tags.h"

namespace sf::control {
namespace {

using nlohmann::json;

/// Returns the disk for `spec`. `url` is empty for a blank disk, and for an image in the cloud,
/// which ResolveBases() finds later.
Result<InstanceDisk> ResolveDisk(const DiskSpec& spec, const std::string& where) {
  InstanceDisk disk;
  disk.type = spec.type.value_or("");
  if (disk.type.empty()) disk.type = "disk";
  if (disk.type != "disk" && disk.type != "cdrom")
    return WrongField(where + ".type", "must be disk or cdrom");
  disk.size_gb = spec.size_gb.value_or(0);
  const auto ref = images::ParseImageRef(spec.base.value_or(""));
  if (!ref) return Blame(where + ".base", ref.error());
  if (const auto* url = std::get_if<images::ImageUrl>(&*ref)) {
    disk.url = ToString(*url);
  } else if (std::holds_alternative<images::BlankDisk>(*ref) && disk.size_gb == 0) {
    return WrongField(where, "requires a base or a size");
  }
  return disk;
}

Result<std::vector<InstanceDisk>> ResolveDisks(const InstanceSpec& spec) {
  if (spec.disks.empty()) return WrongField("disk", "must be a list of at least one disk");
  std::vector<InstanceDisk> disks;
  disks.reserve(spec.disks.size());
  for (const DiskSpec& disk : spec.disks)
    disks.push_back(TRY(ResolveDisk(disk, fmt::format("disk[{}]", disks.size()))));
  return disks;
}

Result<void> CheckNamesFile(const char* field, const std::optional<std::string>& text) {
  if (!text) return {};
  const auto ref = images::ParseImageRef(*text);
  if (!ref) return Blame(field, {Code::kInvalid, ref.error().message});
  const auto* const image = std::get_if<images::StoredImage>(&*ref);
  if (image == nullptr || (image->kind != images::StoredImage::Kind::kLabel &&
                           image->kind != images::StoredImage::Kind::kBlob)) {
    return WrongField(field, "must be a label or sf://blob/UUID");
  }
  return {};
}

Result<void> CheckFirmware(const InstanceSettings& settings) {
  if (settings.secure_boot && !settings.uefi) return WrongPair("secure_boot", "requires", "uefi");
  if (settings.nvram_template && !settings.uefi)
    return WrongPair("nvram_template", "requires", "uefi");
  if (settings.tpm_template && !settings.windows)
    return WrongPair("tpm_template", "requires", "windows");
  TRY(CheckNamesFile("nvram_template", settings.nvram_template));
  return CheckNamesFile("tpm_template", settings.tpm_template);
}

Result<void> CheckSettings(const MemberCreate& request) {
  if (!request.force && request.memory_mb < kLeastMemoryMb) {
    return WrongField(
        "memory",
        "is {} MB, too little for a guest (the unit is MB); set force to true to use it anyway",
        request.memory_mb);
  }
  if (request.ssh_key) {
    const auto keys = images::ReadSshKeys(*request.ssh_key);
    if (!keys) return InField("ssh_key", std::unexpected(keys.error()));
  }
  if (request.user_data && !DecodeBase64(*request.user_data))
    return WrongField("user_data", "is not valid base64");
  if (!compute::IsVideoModel(request.video.model)) {
    return WrongField("video.model", "{:.40} is not a known model", request.video.model);
  }
  if (!std::ranges::all_of(request.side_channels, IsName)) {
    return WrongField("side_channels", "has an entry that is not a name");
  }
  if (request.agent == true &&
      !(request.has_config_drive() && HasAgentChannel(request.side_channels)))
    return WrongField("agent", "requires a config drive and the side channel sf-agent");
  return CheckFirmware(request);
}

/// Only the short form has defaults for these fields.
Result<void> CheckHasSize(const json& long_form) {
  if (!IsGiven(long_form, "disk") && (!IsGiven(long_form, "cpus") || !IsGiven(long_form, "memory")))
    return MissingField("image", "; specify one, or specify cpus, memory and disk");
  for (const char* const field : {"cpus", "memory", "disk"}) {
    if (!IsGiven(long_form, field))
      return MissingField(field, "; it is required unless you specify an image");
  }
  return {};
}

}  // namespace

Result<std::vector<std::string>> ReadDeviceModels(const std::vector<std::string>& typed) {
  std::vector<std::string> models;
  for (const std::string& text : typed) {
    const auto model = ReadPciModel(text);
    if (!model) {
      return WrongField("devices",
                        "has the invalid entry '{:.40}': expected VENDOR:PRODUCT, like 10de:2684; "
                        "see sf node devices",
                        text);
    }
    models.push_back(*model);
  }
  std::ranges::sort(models);
  return models;
}

Result<InterfaceSpec> ToInterfaceSpec(const InterfaceCreate& request, const std::string& where) {
  InterfaceSpec spec;
  spec.network_name = request.network;
  spec.with_address = request.address != kNoAddress;
  if (spec.with_address) spec.address = request.address.value_or("");
  if (request.mac) spec.mac = CanonicalMac(*request.mac);
  spec.model = request.model;
  spec.floating = request.floating;
  spec.open_ports = TRY(ParseOpenPorts(request.open_ports, where + ".open_ports"));
  spec.floating_from = TRY(ParseSources(request.from, where + ".from"));

  if (request.mac && spec.mac.empty()) {
    return WrongField(where + ".macaddress", "{:.40} is not a unicast MAC address", *request.mac);
  }
  if (!compute::IsNicModel(spec.model))
    return WrongField(where + ".model", "{:.40} is not a known model", spec.model);
  if (spec.floating && !spec.with_address)
    return WrongField(where + ".float", "requires an interface with an address");
  if (spec.open_ports && !spec.floating)
    return WrongPair(where + ".open_ports", "requires", "float");
  if (spec.floating_from && !spec.floating) return WrongPair(where + ".from", "requires", "float");
  return spec;
}

Result<WantedInstance> ParseInstanceRequest(const json& body, const Caller& caller) {
  const json long_form = TRY(InLongForm(body));
  const auto request = TRY(ReadRequest<InstanceCreate>(long_form));
  TRY(CheckInstanceName(request.name, "name"));
  const NamespaceId named(request.name_space.value_or(""));
  const NamespaceId name_space = named.empty() ? caller.name_space : named;
  if (!caller.Manages(name_space)) {
    return InField("namespace", Fail(Code::kNotFound, "namespace {:.63} not found", name_space));
  }
  TRY(CheckHasSize(long_form));
  TRY(CheckSettings(request));
  TRY(CheckAllMetadata(request.metadata, CheckInstanceMetadata));

  WantedInstance instance;
  InstanceSpec& spec = instance.spec;
  static_cast<InstanceSettings&>(spec) = static_cast<const InstanceSettings&>(request);
  spec.name = request.name;
  spec.name_space = name_space;
  spec.disks = request.disks;
  spec.detects_firmware = !IsGiven(long_form, "uefi");
  spec.devices = TRY(ReadDeviceModels(request.devices));
  if (request.placed_on) spec.placed_on = NodeId(*request.placed_on);
  spec.lifetime_s = request.delete_after_s;
  // The ports get their interfaces later, but a malformed one is refused before any lookup.
  for (std::size_t i = 0; i < request.ports.size(); ++i)
    TRY(ToPortSpec(request.ports[i], fmt::format("ports[{}]", i)));
  spec.ports = request.ports;
  instance.leased = request.lease;
  instance.metadata = request.metadata;
  instance.disks = TRY(ResolveDisks(spec));
  TRY(NameDisks(instance));
  for (const InterfaceCreate& nic : request.interfaces) {
    spec.interfaces.push_back(
        TRY(ToInterfaceSpec(nic, fmt::format("network[{}]", spec.interfaces.size()))));
  }
  return instance;
}

Result<void> CheckNewValues(const WantedInstance& before, const WantedInstance& wanted) {
  const InstanceSpec& old = before.spec;
  const InstanceSpec& spec = wanted.spec;
  for (const auto& [name, field] :
       {std::pair("user_data", &InstanceSpec::user_data), {"ssh_key", &InstanceSpec::ssh_key}}) {
    const bool is_new = spec.*field != old.*field || old.has_config_drive();
    if (is_new && spec.*field && !spec.has_config_drive())
      return WrongField(name, "cannot reach the guest, because configdrive is none");
  }
  if (spec.user_data && spec.user_data != old.user_data) {
    const std::string text = images::MendUserData(TRY(DecodeBase64(*spec.user_data))).text;
    if (const auto error = images::FindCloudConfigError(text))
      return WrongField("user_data", "is not a valid cloud-config: {}", *error);
  }
  if (spec.spare_disk_gb > 0 && spec.spare_disk_gb != old.spare_disk_gb &&
      spec.disks.front().size_gb.value_or(0) > 0)
    return WrongField("spare_disk", "cannot be combined with a size for the first disk");
  return CheckNewTags(TagsOf(before.metadata), TagsOf(wanted.metadata), "metadata.tags");
}

Result<std::string> CommandToAddKeys(const std::string& ssh_key) {
  return sf::CommandToAddKeys(TRY(images::ReadSshKeys(ssh_key)));
}

void WarnOfIgnored(Architecture architecture, const InstanceSpec& spec,
                   std::vector<std::string>& warnings) {
  WarnOfNoBoot(architecture, spec, warnings);
  const auto mended = images::MendUserData(DecodeBase64(spec.user_data.value_or("")).value_or(""));
  if (!mended.warning.empty()) warnings.push_back("user data: " + mended.warning);
}

}  // namespace sf::control
