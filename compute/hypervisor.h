// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "compute/screen.h"
#include "compute/usage.h"
#include "node/base/file_descriptor.h"
#include "node/base/id.h"
#include "node/base/result.h"

namespace sf::compute {

class LibvirtLink;  // keeps libvirt.h out of the files that include this one

/// kCrashed: QEMU ended by itself or was killed, or the guest panicked.
enum class Power { kOn, kOff, kPaused, kCrashed };
std::string_view ToString(Power power);

struct DomainState {
  Power power = Power::kOff;
  /// True if the guest or its owner switched the domain off. False if QEMU or the host failed, so
  /// that we should start it again. When libvirtd restarts, it forgets why a domain is off, and
  /// this becomes false. So the caller must store it as soon as it is true.
  bool by_guest_or_owner = false;
  bool is_stalled = false;  ///< QEMU has paused the guest, because it could not write to a disk.
  bool operator==(const DomainState&) const = default;
};

/// Neither running nor paused.
inline bool IsOff(const DomainState& state) {
  return state.power == Power::kOff || state.power == Power::kCrashed;
}

/// How long Start() took; both are zero if the domain was running already.
struct StartTimes {
  std::chrono::steady_clock::duration define{0};
  std::chrono::steady_clock::duration create{0};
};

/// The progress of copying disks.
struct CopyProgress {
  bool done = false;
  std::uint64_t bytes = 0;
  std::uint64_t total_bytes = 0;
};

/// The virtual machines of our cluster on this host. Domains whose names do not begin with
/// DomainPrefix() are never listed, and cannot be addressed here.
///
/// Each call reads the state from libvirt, and can be repeated. The connection is opened when it is
/// first needed, and again after a restart of libvirtd. Without a connection, calls return
/// kUnavailable. They also do if libvirtd does not answer in time. Such a call may still take
/// effect, and until it ends, other calls for the same domain are refused in the same way.
/// PowerOff() still works. So do State() and Remove(), unless that call starts or removes the
/// domain.
///
/// Thread: worker (libvirt blocks).
class Hypervisor {
 public:
  /// `uri` is libvirt's, for example "qemu:///system". `patience` is the time limit for one call.
  /// libvirt needs ten seconds to end a QEMU that hangs: only then does it send SIGKILL.
  Hypervisor(std::string uri, const std::string& cluster_id,
             std::chrono::milliseconds patience = std::chrono::seconds(15));
  ~Hypervisor();

  /// `listener` is called after each Start() and PowerOn(), and after a failed Define(). Set it
  /// before these.
  void OnStart(std::function<void(bool succeeded)> listener) { on_start_ = std::move(listener); }

  Result<std::map<InstanceId, DomainState>> List();
  Result<DomainState> State(const InstanceId& id);
  /// For running domains only.
  Result<std::map<InstanceId, Usage>> ReadUsage();

  /// Defines and starts the domain that `xml` describes. A domain that is off is defined again, and
  /// a running one is left alone. After a failure, the domain may remain defined: call Remove().
  Result<StartTimes> Start(const InstanceId& id, const std::string& xml);
  /// Defines the domain, and leaves it off.
  Result<void> Define(const InstanceId& id, const std::string& xml);
  /// Returns libvirt's text for the next start of the domain, with the addresses of its devices.
  Result<std::string> Describe(const InstanceId& id);

  /// Stops and undefines the domain. Nothing remains in libvirt. Deletes no files except nvram.
  Result<void> Remove(const InstanceId& id, bool keep_nvram = false);

  // Changes of the power state. They succeed if the domain is in that state already. kConflict: the
  // change is impossible, such as pausing a domain that is off. kNotFound: there is no domain.
  Result<void> PowerOn(const InstanceId& id);
  Result<void> PowerOff(const InstanceId& id);    ///< immediately
  Result<void> ShutDown(const InstanceId& id);    ///< asks the guest by its power button
  Result<void> RebootSoft(const InstanceId& id);  ///< asks the guest as well
  /// Whether the guest has yet to obey a RebootSoft(). In doubt, it is false.
  Result<bool> AwaitsReboot(const InstanceId& id);
  /// Resets the machine; its QEMU process, ports and logs remain. It is not switched off and on,
  /// because after a crash in between it would look as if its owner had switched it off.
  Result<void> RebootHard(const InstanceId& id);
  Result<void> Pause(const InstanceId& id);
  Result<void> Unpause(const InstanceId& id);

  /// Adds the NIC that `xml` describes, both to the running domain and for its next start. Does
  /// nothing if the domain has a NIC with this MAC address.
  Result<void> Plug(const InstanceId& id, const std::string& mac, const std::string& xml);

  /// The content of the screen as a PNG. kConflict if the domain is off.
  Result<std::string> Screenshot(const InstanceId& id);
  /// Sets a new password for the screen, with which viewers can connect for this time. Connected
  /// viewers stay connected. The previous password becomes invalid. kConflict if the domain is off.
  Result<Screen> OpenScreen(const InstanceId& id, std::chrono::seconds validity);
  /// A connection to the screen by the VNC protocol, without a password. kConflict if the domain is
  /// off, or was started by a release without this.
  Result<FileDescriptor> ConnectScreen(const InstanceId& id);

  /// Starts the copy that `xml`, made by CopyXml(), describes. The guest continues to write to the
  /// same disk files. libvirt copies in the background until the copy is complete or aborted, or
  /// the domain is off. kConflict if the domain is off, or is being copied. A `checkpoint`, made by
  /// CheckpointXml(), is of the same moment, and remains even if the copy fails.
  Result<void> BeginCopy(const InstanceId& id, const std::string& xml,
                         const std::string& checkpoint = "");
  /// kInternal if the copy has failed: its files are incomplete. kConflict if the domain is off.
  Result<CopyProgress> FollowCopy(const InstanceId& id);
  /// Also succeeds if there is no copy. The copy may take a moment to end.
  Result<void> AbortCopy(const InstanceId& id);

  /// Returns how much a running domain has written or discarded since a checkpoint, by device. It
  /// fails or omits a disk if its bitmap is missing or incomplete, as after a crash.
  Result<std::map<std::string, std::uint64_t>> ChangedBytes(const InstanceId& id,
                                                            const std::string& checkpoint);
  /// Adds the checkpoint that `xml`, made by CheckpointXml(), describes to a running domain.
  Result<void> AddCheckpoint(const InstanceId& id, const std::string& xml);
  /// Removes all checkpoints of a running domain, with their bitmaps.
  Result<void> RemoveCheckpoints(const InstanceId& id);

  /// For display: "libvirt 9.0.0, QEMU 7.2.22".
  Result<std::string> Version();
  /// Whether a call has timed out, and has not returned since.
  bool HasStuckCall() const;

 private:
  const std::shared_ptr<LibvirtLink> link_;  // shared with calls that are stuck
  std::function<void(bool)> on_start_ = [](bool) {};
};

}  // namespace sf::compute
