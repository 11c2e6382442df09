// SPDX-License-Identifier: Apache-2.0
// These steps of InstanceBuilder tell the guest its settings.
#include <utility>

#include "images/config_drive.h"
#include "images/ssh_keys.h"
#include "images/user_data.h"
#include "node/base/text.h"
#include "node/reconcile/instances/instance_builder.h"
#include "node/types/action.h"

namespace sf::reconcile {
namespace {

/// Whether a disk is from a snapshot or a saved image. An imported VM is no copy, but has moved.
Result<bool> MayBeCopy(const store::BlobStore& blobs, const Instance& instance) {
  if (instance.spec.restored || (!instance.disks_from.empty() && !instance.takes_kept_disks()))
    return true;
  for (const InstanceDisk& disk : instance.disks) {
    if (!disk.url.starts_with("sf://")) continue;
    for (const StoredBlob& stored : TRY(blobs.List({.uuid = disk.blob}))) {
      if (stored.blob.is_snapshot()) return true;
    }
  }
  return false;
}

/// Empty for a mesh without DNS and NAT.
std::vector<IpAddress> DnsServersOf(const Network& network, const std::vector<IpAddress>& outside) {
  if (network.lan) return {network.lan->dns_server};
  if (network.HasResolver()) return {network.netblock.gateway()};
  return network.provide_nat ? outside : std::vector<IpAddress>();
}

/// The configuration of `interface` for its guest. DHCP gives the same.
images::ConfigDriveInterface ToDriveInterface(const Interface& interface, const Network& network,
                                              int mtu,
                                              const std::vector<IpAddress>& outside_dns_servers) {
  images::ConfigDriveInterface drive;
  drive.mac = interface.mac;
  drive.mtu = mtu;
  drive.dhcp = network.provide_dhcp && !interface.ipv4.empty();
  drive.ipv4 = interface.ipv4;
  drive.prefix = network.netblock.prefix_length();
  if (network.provide_nat) drive.gateway = ToString(network.netblock.gateway());
  if (network.lan) drive.gateway = ToString(network.lan->router);
  for (const IpAddress server : DnsServersOf(network, outside_dns_servers))
    drive.dns_servers.push_back(ToString(server));
  if (network.HasResolver()) drive.search_domain = kGuestDomain;
  drive.has_ipv6 = Ipv6Of(interface).has_value();
  return drive;
}

}  // namespace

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
  drive.may_be_copy = TRY(MayBeCopy(store_.blobs, instance));
  drive.metadata = instance.metadata;
  for (const Nic& nic : nics) {
    drive.interfaces.push_back(
        ToDriveInterface(nic.interface, nic.network, nic.end.mtu, settings_.dns_servers()));
  }
  const std::filesystem::path path = FilesOf(instance.uuid).config_drive();
  TRY(images::WriteConfigDrive(path, drive));
  return MakePrivate(path);
}

}  // namespace sf::reconcile
