// SPDX-License-Identifier: Apache-2.0
#include "compute/hypervisor.h"

#include <fcntl.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "compute/apparmor.h"
#include "compute/cpu_shares.h"
#include "compute/domain_spec.h"
#include "compute/domain_xml.h"
#include "compute/libvirt_link.h"
#include "compute/native_io.h"
#include "compute/zfs.h"
#include "node/base/file.h"
#include "node/base/log.h"

namespace sf::compute {
namespace {

using std::chrono::steady_clock;

/// No screen of a guest needs a larger picture.
constexpr std::size_t kMaxScreenshotBytes = 64 << 20;

/// Works like virDomainCreate(), and stops the I/O thread from polling, which takes processor time
/// from other guests. The XML of libvirt before 9.4 cannot say that.
int CreateWithoutPolling(virDomainPtr domain) {
  if (virDomainCreate(domain) < 0) return -1;
  virTypedParameter longest_poll = {
      VIR_DOMAIN_IOTHREAD_POLL_MAX_NS, VIR_TYPED_PARAM_ULLONG, {.ul = 0}};
  // This fails with an older domain.xml, which has no such thread.
  virDomainSetIOThreadParams(domain, /*iothread_id=*/1, &longest_poll, 1, VIR_DOMAIN_AFFECT_LIVE);
  return 0;
}

Result<StartTimes> DefineAndCreate(virConnectPtr connection, const InstanceId& id,
                                   const std::string& xml) {
  const auto begun = steady_clock::now();
  const DomainHandle domain(virDomainDefineXML(connection, xml.c_str()));
  if (!domain) return LibvirtFailure("instance {} could not be defined", id);
  const auto defined = steady_clock::now();
  if (CreateWithoutPolling(domain.get()) < 0) {
    return LibvirtFailure("instance {} could not be started", id);
  }
  return StartTimes{.define = defined - begun, .create = steady_clock::now() - defined};
}

/// Makes libvirt forget a domain that is off, and with it a stale job. All its files stay.
Result<void> UndefineKeepingFiles(virDomainPtr domain, const InstanceId& id) {
  constexpr unsigned kFlags = VIR_DOMAIN_UNDEFINE_KEEP_NVRAM | VIR_DOMAIN_UNDEFINE_KEEP_TPM |
                              VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA;
  log::Warn("ending a stale job of libvirt instance={}", id);
  if (virDomainUndefineFlags(domain, kFlags) == 0) return {};
  return LibvirtFailure("instance {} could not be undefined", id);
}

/// The reason that libvirt stores with the state tells who has switched a domain off.
DomainState ToState(int state, int reason) {
  switch (state) {
    case VIR_DOMAIN_PAUSED: return {Power::kPaused, false, reason == VIR_DOMAIN_PAUSED_IOERROR};
    case VIR_DOMAIN_CRASHED: return {Power::kCrashed, false};
    case VIR_DOMAIN_SHUTOFF:
      if (reason == VIR_DOMAIN_SHUTOFF_CRASHED) return {Power::kCrashed, false};
      // Other reasons are a failed start, or none: libvirtd has started with its host.
      return {Power::kOff,
              reason == VIR_DOMAIN_SHUTOFF_SHUTDOWN || reason == VIR_DOMAIN_SHUTOFF_DESTROYED};
    default: return {Power::kOn, false};  // running, blocked, suspended, or shutting down
  }
}

Result<DomainState> StateOf(virDomainPtr domain) {
  const char* const name = virDomainGetName(domain);
  int state = 0;
  int reason = 0;
  if (virDomainGetState(domain, &state, &reason, 0) < 0) {
    return LibvirtFailure("state of domain {}", name);
  }
  return ToState(state, reason);
}

/// libvirt reboots by resetting the machine when the guest has powered off. Its API does not show
/// whether it still waits for that, but its status file does.
Result<bool> AwaitsRebootOf(virDomainPtr domain) {
  const auto status = ReadWhole(fmt::format("/run/libvirt/qemu/{}.xml", virDomainGetName(domain)));
  return status && status->contains("<fakereboot/>");
}

/// Starts a domain that is off. If an older release has defined it, first adds its display.
int Create(virDomainPtr domain) {
  constexpr unsigned kAll = VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE;
  const TextHandle xml(virDomainGetXMLDesc(domain, kAll));
  if (xml) {
    if (const std::string with = WithDisplay(xml.get()); with != xml.get()) {
      const DomainHandle ignored(virDomainDefineXML(virDomainGetConnect(domain), with.c_str()));
    }
  }
  return CreateWithoutPolling(domain);
}

/// A change of the power state: in which states it is possible, and in which it is done already.
struct PowerChange {
  std::string_view verb;
  std::vector<Power> from;
  std::vector<Power> done;
  int (*act)(virDomainPtr);
  bool starts_qemu = false;
  bool ends_qemu = false;
};

/// Whether the last call failed because QEMU ended meanwhile. libvirt then only reports a broken
/// pipe, and for a moment still considers the domain running.
bool LostQemu() {
  const virError* error = virGetLastError();
  return error != nullptr && error->domain == VIR_FROM_QEMU &&
         (error->code == VIR_ERR_SYSTEM_ERROR || error->code == VIR_ERR_OPERATION_FAILED);
}

Result<void> Change(LibvirtLink& link, const InstanceId& id, const PowerChange& change) {
  const auto work = [id, change](virDomainPtr domain) -> Result<void> {
    const Power power = TRY(StateOf(domain)).power;
    if (std::ranges::contains(change.done, power)) return {};
    if (!std::ranges::contains(change.from, power)) {
      return Fail(Code::kConflict, "instance {} is {}: it cannot be {}", id, ToString(power),
                  change.verb);
    }
    if (change.act(domain) == 0) return {};
    auto failure = LibvirtFailure("instance {} could not be {}", id, change.verb);
    if (LostQemu()) failure.error().code = Code::kUnavailable;
    return failure;
  };
  if (change.starts_qemu) return link.CallToStart(id, link.OnDomain(id, work));
  return change.ends_qemu ? link.CallToEnd(id, work) : link.CallOnDomain(id, work);
}

std::string VersionText(unsigned long version) {
  return fmt::format("{}.{}.{}", version / 1000000, version / 1000 % 1000, version % 1000);
}

/// Adds the NIC that `text` describes to the domain, unless the domain has it already: to the
/// running domain, or to its stored description, which the next start uses.
Result<void> Attach(virDomainPtr domain, const std::string& mac, const std::string& text,
                    bool running) {
  const TextHandle description(virDomainGetXMLDesc(domain, running ? 0 : VIR_DOMAIN_XML_INACTIVE));
  if (!description) return LibvirtFailure("a domain could not be read");
  if (std::string_view(description.get()).contains(mac)) return {};
  const unsigned where = running ? VIR_DOMAIN_AFFECT_LIVE : VIR_DOMAIN_AFFECT_CONFIG;
  const std::string nic = running ? WithPermittedDriver(text, description.get()) : text;
  if (virDomainAttachDeviceFlags(domain, nic.c_str(), where) < 0) {
    return LibvirtFailure("the NIC {} could not be plugged in", mac);
  }
  return {};
}

struct StreamRelease {
  void operator()(virStreamPtr stream) const { virStreamFree(stream); }
};
using StreamHandle = std::unique_ptr<virStream, StreamRelease>;

Result<std::string> ReadAll(virStreamPtr stream) {
  std::string bytes;
  char buffer[64 << 10];
  while (true) {
    const int count = virStreamRecv(stream, buffer, sizeof buffer);
    if (count < 0) return LibvirtFailure("screenshot");
    if (count == 0) break;
    bytes.append(buffer, static_cast<std::size_t>(count));
    if (bytes.size() > kMaxScreenshotBytes) {
      virStreamAbort(stream);
      return Fail(Code::kTooLarge, "the screenshot has more than {} bytes", kMaxScreenshotBytes);
    }
  }
  if (virStreamFinish(stream) < 0) return LibvirtFailure("screenshot");
  return bytes;
}

}  // namespace

std::string_view ToString(Power power) {
  switch (power) {
    case Power::kOn: return "on";
    case Power::kOff: return "off";
    case Power::kPaused: return "paused";
    case Power::kCrashed: return "crashed";
  }
  return "";
}

Hypervisor::Hypervisor(std::string uri, const std::string& cluster_id,
                       std::chrono::milliseconds patience)
    : link_(std::make_shared<LibvirtLink>(std::move(uri), DomainPrefix(cluster_id), patience)) {}

Hypervisor::~Hypervisor() = default;

Result<std::map<InstanceId, DomainState>> Hypervisor::List() {
  return link_->ReadDomains("domain list", VIR_DOMAIN_STATS_STATE, /*which=*/0,
                            [](std::span<virTypedParameter> figures) {
                              const int count = static_cast<int>(figures.size());
                              int state = VIR_DOMAIN_NOSTATE;
                              int reason = 0;
                              virTypedParamsGetInt(figures.data(), count, "state.state", &state);
                              virTypedParamsGetInt(figures.data(), count, "state.reason", &reason);
                              return ToState(state, reason);
                            });
}

Result<DomainState> Hypervisor::State(const InstanceId& id) {
  return link_->CallForState(id, StateOf);
}

Result<StartTimes> Hypervisor::Start(const InstanceId& id, const std::string& xml) {
  // Call() keeps the link alive.
  const auto start = [link = link_.get(), id, xml](virConnectPtr connection) -> Result<StartTimes> {
    std::string text = WithoutDirectIoOnZfs(WithDisplay(xml));
    if (const auto present = link->Find(connection, id)) {
      if (!IsOff(TRY(StateOf(present->get())))) return StartTimes{};
      const TextHandle before(virDomainGetXMLDesc(present->get(), VIR_DOMAIN_XML_INACTIVE));
      if (before) text = WithNicsAsIn(std::move(text), before.get());
      if (before && std::string_view(before.get()).contains(kStaleJobUri))
        TRY(UndefineKeepingFiles(present->get(), id));
    } else if (present.error().code != Code::kNotFound) {
      return std::unexpected(present.error());
    }
    if (!HasRoomForNativeIo()) {
      log::Warn("its disks use threads, because fs.aio-max-nr is nearly reached instance={}", id);
      text = WithDiskThreads(std::move(text));
    }
    auto started = DefineAndCreate(connection, id, text);
    // Further attempts are part of this call, because on a slow host nobody waits for the first
    // one's error.
    // A stale job has no mark if the domain stopped before we noticed. libvirt then waits for it.
    if (!started && started.error().code == Code::kTimeout) {
      TRY(UndefineKeepingFiles(TRY(link->Find(connection, id)).get(), id));
      started = DefineAndCreate(connection, id, text);
    }
    // A host without the cgroup cpu refuses shares. Only the code tells: libvirtd translates texts.
    if (!started && started.error().code == Code::kInvalid && CpuSharesIn(text) > 0) {
      log::Warn("trying without CPU shares instance={} error={}", id, started.error().message);
      text = WithoutCpuShares(std::move(text));
      started = DefineAndCreate(connection, id, text);
    }
    // A disk may not allow native I/O for other reasons.
    if (started || !started.error().message.contains("native")) return started;
    log::Warn("its disks use threads instance={} error={}", id, started.error().message);
    return DefineAndCreate(connection, id, WithDiskThreads(text));
  };
  auto started = link_->CallToStart(id, start);
  on_start_(started.has_value());
  return started;
}

Result<void> Hypervisor::Define(const InstanceId& id, const std::string& xml) {
  auto defined = link_->CallToStart(id, [id, xml](virConnectPtr connection) -> Result<void> {
    const DomainHandle domain(
        virDomainDefineXML(connection, WithoutDirectIoOnZfs(WithDisplay(xml)).c_str()));
    if (!domain) return LibvirtFailure("instance {} could not be defined", id);
    return {};
  });
  if (!defined) on_start_(false);
  return defined;
}

Result<std::string> Hypervisor::Describe(const InstanceId& id) {
  return link_->CallOnDomain(id, [id](virDomainPtr domain) -> Result<std::string> {
    const TextHandle xml(virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE));
    if (!xml) return LibvirtFailure("description of instance {}", id);
    return xml.get();
  });
}

Result<void> Hypervisor::Remove(const InstanceId& id, bool keep_nvram) {
  const unsigned nvram = keep_nvram ? VIR_DOMAIN_UNDEFINE_KEEP_NVRAM : VIR_DOMAIN_UNDEFINE_NVRAM;
  // First, because a call to a QEMU that hangs holds the lock of the domain.
  const auto off = PowerOff(id);
  if (!off && off.error().code == Code::kUnavailable) return off;
  auto removed = link_->CallToRemove(id, [id, nvram](virDomainPtr domain) -> Result<void> {
    // A start that was stuck may have succeeded since.
    if (virDomainIsActive(domain) == 1 && virDomainDestroy(domain) < 0) {
      const auto failure = LibvirtFailure("instance {} could not be stopped", id);
      // If it has ended by itself meanwhile, that is no failure.
      if (virDomainIsActive(domain) != 0) return failure;
    }
    constexpr unsigned kEverything = VIR_DOMAIN_UNDEFINE_MANAGED_SAVE |
                                     VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA |
                                     VIR_DOMAIN_UNDEFINE_CHECKPOINTS_METADATA;
    // libvirt's test driver refuses these flags.
    if (virDomainUndefineFlags(domain, kEverything | nvram) < 0 &&
        (virGetLastErrorCode() != VIR_ERR_INVALID_ARG || virDomainUndefine(domain) < 0)) {
      return LibvirtFailure("instance {} could not be undefined", id);
    }
    return {};
  });
  if (!removed && removed.error().code == Code::kNotFound) return {};
  return removed;
}

Result<void> Hypervisor::PowerOn(const InstanceId& id) {
  auto started = Change(*link_, id,
                        {.verb = "powered on",
                         .from = {Power::kOff, Power::kCrashed},
                         .done = {Power::kOn},
                         .act = &Create,
                         .starts_qemu = true});
  on_start_(started.has_value());
  return started;
}

Result<void> Hypervisor::PowerOff(const InstanceId& id) {
  return Change(*link_, id,
                {.verb = "powered off",
                 .from = {Power::kOn, Power::kPaused},
                 .done = {Power::kOff, Power::kCrashed},
                 .act = virDomainDestroy,
                 .ends_qemu = true});
}

Result<void> Hypervisor::ShutDown(const InstanceId& id) {
  return Change(*link_, id,
                {.verb = "shut down",
                 .from = {Power::kOn},
                 .done = {Power::kOff, Power::kCrashed},
                 .act = [](virDomainPtr domain) {
                   return virDomainShutdownFlags(domain, VIR_DOMAIN_SHUTDOWN_ACPI_POWER_BTN);
                 }});
}

Result<void> Hypervisor::RebootSoft(const InstanceId& id) {
  return Change(
      *link_, id,
      {.verb = "rebooted", .from = {Power::kOn}, .done = {}, .act = [](virDomainPtr domain) {
         return virDomainReboot(domain, VIR_DOMAIN_REBOOT_ACPI_POWER_BTN);
       }});
}

Result<bool> Hypervisor::AwaitsReboot(const InstanceId& id) {
  return link_->CallForState(id, AwaitsRebootOf);
}

Result<void> Hypervisor::RebootHard(const InstanceId& id) {
  return Change(*link_, id,
                {.verb = "reset", .from = {Power::kOn}, .done = {}, .act = [](virDomainPtr domain) {
                   return virDomainReset(domain, 0);
                 }});
}

Result<void> Hypervisor::Pause(const InstanceId& id) {
  return Change(
      *link_, id,
      {.verb = "paused", .from = {Power::kOn}, .done = {Power::kPaused}, .act = virDomainSuspend});
}

Result<void> Hypervisor::Unpause(const InstanceId& id) {
  return Change(
      *link_, id,
      {.verb = "resumed", .from = {Power::kPaused}, .done = {Power::kOn}, .act = virDomainResume});
}

Result<void> Hypervisor::Plug(const InstanceId& id, const std::string& mac,
                              const std::string& xml) {
  return link_->CallOnDomain(id, [mac, xml](virDomainPtr domain) -> Result<void> {
    if (virDomainIsActive(domain) == 1) {
      const auto attached = Attach(domain, mac, xml, /*running=*/true);
      // If the domain has ended meanwhile, it gets the NIC at its next start.
      if (!attached && virDomainIsActive(domain) != 0) return attached;
    }
    return Attach(domain, mac, xml, /*running=*/false);
  });
}

Result<std::string> Hypervisor::Screenshot(const InstanceId& id) {
  return link_->CallOnDomain(id, [id](virDomainPtr domain) -> Result<std::string> {
    if (virDomainIsActive(domain) == 0)
      return Fail(Code::kConflict, "instance {} is powered off", id);
    const StreamHandle stream(virStreamNew(virDomainGetConnect(domain), 0));
    if (!stream) return LibvirtFailure("screenshot of instance {}", id);
    const TextHandle kind(virDomainScreenshot(domain, stream.get(), /*screen=*/0, /*flags=*/0));
    if (!kind) return LibvirtFailure("screenshot of instance {}", id);
    std::string picture = TRY(ReadAll(stream.get()));
    // Before QEMU 7.1, it is a PPM.
    if (std::string_view(kind.get()) == "image/png") return picture;
    return Fail(Code::kInternal, "QEMU on this host takes screenshots as {}, not as PNG",
                kind.get());
  });
}

Result<Screen> Hypervisor::OpenScreen(const InstanceId& id, std::chrono::seconds validity) {
  return link_->CallOnDomain(id, [id, validity](virDomainPtr domain) -> Result<Screen> {
    if (virDomainIsActive(domain) == 0)
      return Fail(Code::kConflict, "instance {} is powered off", id);
    const TextHandle xml(virDomainGetXMLDesc(domain, /*flags=*/0));
    if (!xml) return LibvirtFailure("description of instance {}", id);
    const auto until = std::chrono::system_clock::now() + validity;
    const auto change = NewPassword(xml.get(), std::chrono::system_clock::to_time_t(until));
    if (!change) return Fail(change.error().code, "instance {}: {}", id, change.error().message);
    // This changes only the running domain: after a restart, the screen must be opened again.
    if (virDomainUpdateDeviceFlags(domain, change->graphics_xml.c_str(), VIR_DOMAIN_AFFECT_LIVE) <
        0) {
      return LibvirtFailure("cannot set the screen password of instance {}", id);
    }
    return change->screen;
  });
}

Result<FileDescriptor> Hypervisor::ConnectScreen(const InstanceId& id) {
  return link_->CallOnDomain(id, [id](virDomainPtr domain) -> Result<FileDescriptor> {
    if (virDomainIsActive(domain) == 0)
      return Fail(Code::kConflict, "instance {} is powered off", id);
    const TextHandle xml(virDomainGetXMLDesc(domain, /*flags=*/0));
    if (!xml) return LibvirtFailure("description of instance {}", id);
    const int display = FindDisplay(xml.get());
    if (display < 0) {
      return Fail(Code::kConflict, "instance {} has no VNC display yet: power it off and on again",
                  id);
    }
    FileDescriptor screen(virDomainOpenGraphicsFD(domain, static_cast<unsigned>(display),
                                                  VIR_DOMAIN_OPEN_GRAPHICS_SKIPAUTH));
    if (screen.get() < 0) return LibvirtFailure("cannot connect to the screen of instance {}", id);
    ::fcntl(screen.get(), F_SETFL, ::fcntl(screen.get(), F_GETFL) | O_NONBLOCK);
    return screen;
  });
}

bool Hypervisor::HasStuckCall() const { return link_->HasStuckCall(); }

Result<std::string> Hypervisor::Version() {
  return link_->Call("version query", [](virConnectPtr connection) -> Result<std::string> {
    unsigned long libvirt = 0;
    unsigned long qemu = 0;
    if (virConnectGetLibVersion(connection, &libvirt) < 0 ||
        virConnectGetVersion(connection, &qemu) < 0) {
      return LibvirtFailure("versions of libvirt and QEMU");
    }
    return fmt::format("libvirt {}, QEMU {}", VersionText(libvirt), VersionText(qemu));
  });
}

}  // namespace sf::compute
