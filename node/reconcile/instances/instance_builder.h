// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "compute/domain_spec.h"
#include "compute/hypervisor.h"
#include "compute/instance_files.h"
#include "images/boot_firmware.h"
#include "images/image_cache.h"
#include "node/base/metrics.h"
#include "node/model/instance.h"
#include "node/model/network.h"
#include "node/reconcile/agents/guest_flush.h"
#include "node/reconcile/disposal.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/reconcile/images/image_access.h"
#include "node/reconcile/instances/drive_keys.h"
#include "node/reconcile/steps.h"
#include "node/store/cache/current_picture.h"
#include "node/store/store.h"
#include "templates/render.h"

namespace sf::reconcile {

/// Adds this node to the mesh of a network, if necessary, and creates the host's end of an
/// interface in it. Thread: worker.
struct MeshEnd {
  std::string tap;
  int mtu = 1500;
};
struct Plugs {
  std::function<Result<MeshEnd>(const Network&, const Interface&)> join;
  std::function<Result<void>(const InstanceId&)> leave;  ///< removes all interfaces of the instance
};

/// See control::GiveWay().
using RevertRestart = std::function<Result<void>(const InstanceId&, const std::string& error,
                                                 const std::vector<std::uint64_t>& disk_bytes)>;

/// Settings for all instances of this host.
struct HostSettings {
  NodeId self;
  std::string cluster_id;
  std::string zone;
  std::filesystem::path instances_folder;
  std::function<compute::VirtType()> virt_type;  ///< for a guest that starts now
  std::string console_address;                   ///< where serial consoles and screens listen
  bool has_console_ports = false;                ///< Otherwise, consoles are Unix sockets.
  std::function<std::vector<IpAddress>()> dns_servers;  ///< for networks with NAT; may be empty
  int iops = 0;                                         ///< GUEST_IOPS
  std::function<std::vector<PciDevice>()> pci_devices = {};  ///< as they are now
};

/// The steps from a row to a running domain, and back. All steps are idempotent, so after a crash
/// the operation is simply repeated. A step that fails undoes its work and records the reason in
/// the row.
///
/// Thread: worker, one job per instance at a time.
class InstanceBuilder {
 public:
  struct Options {
    HostSettings settings;
    store::Store& store;
    store::CurrentPicture& rows;
    images::ImageCache& cache;
    const ImageAccess& access;
    BlobShelf& shelf;
    Disposal& disposal;
    compute::Hypervisor& hypervisor;
    Plugs plugs;
    FlushGuest flush;
    RevertRestart give_way;
    const Templates& templates;
    Metrics& metrics;
  };

  explicit InstanceBuilder(Options options)
      : settings_(std::move(options.settings)),
        store_(options.store),
        rows_(options.rows),
        cache_(options.cache),
        access_(options.access),
        shelf_(options.shelf),
        disposal_(options.disposal),
        hypervisor_(options.hypervisor),
        plugs_(std::move(options.plugs)),
        flush_(std::move(options.flush)),
        give_way_(std::move(options.give_way)),
        templates_(options.templates),
        metrics_(options.metrics),
        drive_keys_(settings_.instances_folder) {}

  /// In the end, the row is created, in error, or in a state that its owner has caused meanwhile.
  /// An Error means that the result could not be recorded, and the next pass tries again.
  Result<void> Build(const InstanceId& id);

  /// Plugs in those interfaces of a built instance that its domain does not have yet. If libvirt
  /// refuses one, it is in error and not tried again.
  Result<void> Plug(const InstanceId& id);

  /// Removes the domain and the files, then ends the row, if there is one in delete-wait.
  Result<void> Remove(const InstanceId& id, Ending ending);

  /// Removes the domain and the NICs of a replaced instance, and lets its successor be built.
  Result<void> Retire(const InstanceId& id, const InstanceId& successor);

  /// An interface of the instance, with the data for its guest and its domain.
  struct Nic {
    Interface interface;
    Network network;
    MeshEnd end;
  };

  // These are the last steps of a build. PowerKeeper repeats them for each later start.
  Result<std::vector<Nic>> JoinMeshes(const Instance& instance) const;
  Result<void> Start(Instance& instance, const std::vector<Nic>& nics, Steps& steps);

  DriveKeys& drive_keys() { return drive_keys_; }

 private:
  struct Images {
    std::vector<std::optional<images::CachedImage>> of_disk;  ///< unset for a blank disk
  };

  Result<void> MakeAndStart(Instance& instance, const Images& images, Steps& steps);
  Result<void> MakeFiles(Instance& instance, const Images& images, Steps& steps);
  /// Gives it the files of the predecessor that an undo brings back, or that a restart replaces.
  Result<void> TakeOverFiles(const Instance& instance);
  Result<void> TakeIncomingFiles(const Instance& instance, const Restart& move) const;
  Result<void> GrowDisks(const Instance& instance, const RestartWish& wish) const;
  /// Reverts the restart that has failed with `error`. `had_files`: before this attempt.
  Result<void> GiveWay(const Instance& instance, const Restart& restart, bool had_files,
                       const Error& error);
  static Result<void> FlushFiles(const InstanceId& id, const compute::InstanceFiles& files);
  static Result<void> MakePrivate(const std::filesystem::path& file);
  Result<void> OnFailedBuild(const Instance& instance, bool was_used, const Error& error,
                             Steps& steps);
  Result<Network> FindNetwork(const NetworkId& id) const;
  Result<Images> FindImages(const Instance& instance) const;
  /// kInvalid if `owner` may not have the image. kNotReady: the database could not tell.
  Result<void> CheckAccess(const NamespaceId& owner, const std::string& url,
                           const images::CachedImage& image) const;
  /// Records what only the images tell: the room that disks take, and which of them are CDs.
  Result<void> FitDisks(Instance& instance, const Images& images);
  /// Gives it UEFI if its request has left the choice open, and its first disk needs that.
  Result<void> FitFirmware(Instance& instance, const Images& images);
  Result<void> MakeDisks(const Instance& instance, const Images& images) const;
  Result<void> WriteConfigDrive(const Instance& instance, const std::vector<Nic>& nics) const;
  void NoteConsole(const Instance& instance, bool has_socket);
  Result<void> AvoidTakenPorts(Instance& instance);
  /// Whether its guest may skip IPv6's duplicate address detection.
  static bool MaySkipDad(const Instance& instance, const std::vector<Nic>& nics);
  Result<compute::DomainSpec> ToDomainSpec(const Instance& instance,
                                           const std::vector<Nic>& nics) const;
  Result<std::string> DomainXmlOf(const Instance& instance, const std::vector<Nic>& nics) const;
  /// kConflict if one of its devices is gone or in doubt.
  Result<std::vector<PciDevice>> DevicesOf(const Instance& instance) const;
  /// Like Disposal::Decide(), but silences the guest while a snapshot holds its ending back.
  Result<DiskFate> AwaitSnapshots(const InstanceId& id, Ending ending);
  void FlushForUndo(const InstanceId& id, const InstanceId& successor);
  /// If its disks are set aside, its UEFI variables and the state of its TPM stay with them.
  Result<void> RemoveDomain(const DiskFate& fate);
  Result<void> RemoveFromHost(const InstanceId& id, Ending ending, Steps& steps);
  Result<bool> Runs(const InstanceId& id) const;
  compute::InstanceFiles FilesOf(const InstanceId& id) const {
    return {settings_.instances_folder, id};
  }
  compute::InstanceFiles IncomingFilesOf(const Restart& move) const {
    return compute::InstanceFiles::Incoming(settings_.instances_folder, move.id);
  }

  const HostSettings settings_;
  store::Store& store_;
  store::CurrentPicture& rows_;
  images::ImageCache& cache_;
  const ImageAccess& access_;
  BlobShelf& shelf_;
  Disposal& disposal_;
  compute::Hypervisor& hypervisor_;
  const Plugs plugs_;
  const FlushGuest flush_;
  const RevertRestart give_way_;
  const Templates& templates_;
  Metrics& metrics_;
  images::FirmwareProbe firmware_;
  DriveKeys drive_keys_;
};

}  // namespace sf::reconcile
