// SPDX-License-Identifier: Apache-2.0
#include "node/commands/host_check.h"

#include <fcntl.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "compute/capacity.h"
#include "compute/domain_xml.h"
#include "compute/hypervisor.h"
#include "compute/kvm_probe.h"
#include "compute/platform.h"
#include "compute/secure_boot.h"
#include "compute/self_test.h"
#include "compute/system_disks.h"
#include "compute/tpm.h"
#include "compute/zfs.h"
#include "images/image_ref.h"
#include "net/docker.h"
#include "net/guest_nics.h"
#include "net/nat_rules.h"
#include "net/services_spec.h"
#include "net/wireguard.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/number.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/one_architecture.h"
#include "node/cluster/storage_id.h"
#include "node/commands/firewall_check.h"
#include "node/commands/restart_check.h"
#include "node/commands/server_check.h"
#include "node/daemon/certificates.h"
#include "node/daemon/host_hardware.h"
#include "node/daemon/settings.h"
#include "node/options/host_facts.h"
#include "node/store/schema.h"
#include "node/store/sql/server_settings.h"
#include "templates/render.h"

namespace sf {
namespace {

using namespace std::chrono_literals;
using Verdict = Finding::Verdict;

constexpr double kClockTolerance = 2;  // seconds

Finding CheckLibvirt(const Config& config) {
  compute::Hypervisor hypervisor(config.libvirt_uri, "00000000");
  const auto version = hypervisor.Version();
  if (version) return {"libvirt", Verdict::kOk, *version, ""};
  if (hypervisor.HasStuckCall()) {
    return {"libvirt", Verdict::kFailed, version.error().message,
            "libvirtd is slow or hung: try again, then see journalctl -u libvirtd"};
  }
  return {"libvirt", Verdict::kFailed, version.error().message,
          fmt::format("install libvirt-daemon-system, {}, and start libvirtd",
                      compute::PlatformOf(config.guest_architecture).packages)};
}

/// A host has the emulator for its own architecture, because the package depends on it.
Finding CheckEmulator(Architecture guests) {
  const std::string text = fmt::format("{} guests are emulated on this {} host", ToString(guests),
                                       ToString(kHostArchitecture));
  if (Exists(fmt::format("/usr/bin/qemu-system-{}", KernelName(guests))))
    return {"KVM", Verdict::kNote, text,
            "emulation is much slower; it is selected by GUEST_ARCHITECTURE"};
  return {"KVM", Verdict::kFailed, text + ", but their QEMU is missing",
          fmt::format("install {}", compute::PlatformOf(guests).packages)};
}

Finding CheckKvm(const Config& config) {
  if (config.guest_architecture != kHostArchitecture)
    return CheckEmulator(config.guest_architecture);
  const auto usable = compute::KvmUsable("/proc/self/exe", 5s);
  if (usable) return {"KVM", Verdict::kOk, "ran a guest", ""};
  if (usable.error().code == Code::kTimeout) {
    return {"KVM", Verdict::kNote, usable.error().message,
            "the host may just be busy: the node will retry, and sf node list shows the result"};
  }
  const bool needed = config.virt_type == VirtTypeChoice::kKvm;
  return {"KVM", needed ? Verdict::kFailed : Verdict::kNote, usable.error().message,
          needed ? "enable virtualisation in the firmware, or set VIRT_TYPE to auto or qemu"
                 : "instances will be emulated, which is much slower"};
}

Finding CheckDocker() {
  // Uses the same version of the API as the daemon, because Docker may refuse it.
  const auto containers = net::Docker(net::kDockerSocket, "").List();
  if (containers) return {"Docker", Verdict::kOk, "responding", ""};
  return {"Docker", Verdict::kNote, containers.error().message,
          Exists(net::kDockerSocket)
              ? "dockerd is slow or has failed: try again, then see journalctl -u docker"
              : "install docker.io and start dockerd: without it this node cannot run the network "
                "services"};
}

/// A node silently drops frames that are larger than its own MTU allows.
Finding CheckMtu(const Config& config, const std::vector<NodeRecord>& nodes) {
  const int own = MtuOf(config.node_mesh_nic);
  std::string others;
  for (const NodeRecord& node : nodes) {
    if (node.mtu != 0 && node.mtu != own && node.name.value != config.node_name)
      others += fmt::format(", {} on {}", node.mtu, node.name);
  }
  if (others.empty() || own == 0) return {"MTU", Verdict::kOk, std::to_string(own), ""};
  return {"MTU", Verdict::kNote,
          fmt::format("{} here{}: large guest packets are dropped", own, others),
          "set the same MTU for NODE_MESH_NIC on all nodes"};
}

/// As the daemon has reported it.
Finding CheckEncryption(const Config& config, const store::ClusterStore& cluster,
                        const std::vector<NodeRecord>& nodes) {
  const auto own = std::ranges::find(nodes, NodeId(config.node_name), &NodeRecord::name);
  if (own == nodes.end()) return {"mesh", Verdict::kOk, "this node has not started yet", ""};
  if (own->mesh_problem.empty()) {
    constexpr int kEncrypted = static_cast<int>(net::Encryption::kOnly);
    if (own->mesh_stage == kEncrypted) return {"mesh", Verdict::kOk, "encrypted", ""};
    if (cluster.GetOrEmpty(store::kMeshEncryption) == std::to_string(kEncrypted))
      return {"mesh", Verdict::kOk, "this node has not reported its encryption yet", ""};
    return {"mesh", Verdict::kNote, "not encrypted", "run sudo sf-node encrypt mesh"};
  }
  return {"mesh", Verdict::kFailed, own->mesh_problem,
          fmt::format("all nodes need WireGuard in the kernel, wireguard-tools, and {}/udp open",
                      config.gossip_port + 1)};
}

std::vector<Finding> CheckDatabase(const Config& config) {
  if (const auto missing = config.missing.find("SQL_URL"); missing != config.missing.end()) {
    return {{"MySQL", Verdict::kFailed, missing->second,
             "set SQL_URL in /etc/shakenfist/node.conf: mysql://user:password@host/database"}};
  }
  const auto store = OpenStore(config);
  const auto begun = std::chrono::system_clock::now();
  const auto rows = store->database.Query("SELECT VERSION(), UNIX_TIMESTAMP(NOW(6))");
  const auto ended = std::chrono::system_clock::now();
  if (!rows) {
    return {{"MySQL", Verdict::kFailed, rows.error().message,
             IsOwnDatabase(config)
                 ? fmt::format("start the database. If it is closed to this host, run on a node: "
                               "sudo sf-node database admit {}",
                               config.node_ip)
                 : "start the server, and check SQL_URL: host, user, password, database"}};
  }
  // The other clock was read at some moment in between. On a slow host, that can be a long time.
  const auto seconds = [](auto time) {
    return std::chrono::duration<double>(time.time_since_epoch()).count();
  };
  const double there = rows->front().Real(1);
  const double apart = std::max({0.0, seconds(begun) - there, there - seconds(ended)});
  Finding clock{"clock", Verdict::kOk, fmt::format("{:.1f} s offset from the database", apart), ""};
  if (apart > kClockTolerance) {
    clock.verdict = Verdict::kFailed;
    clock.advice = "synchronise the clocks of all hosts with chrony or systemd-timesyncd";
  }
  const auto nodes = store->nodes.List().value_or(std::vector<NodeRecord>());
  if (const auto same = CheckArchitecture(store->cluster, config.guest_architecture);
      !same && same.error().code == Code::kConflict) {
    return {{"cluster", Verdict::kFailed, same.error().message, "see docs/installation.md#arm64"}};
  }
  auto [settings, advice] = store::CheckServerSettings(store->database, ToDatabaseOptions(config));
  return {{"MySQL", Verdict::kOk, rows->front().Text(0), ""},
          {"MySQL", advice.empty() ? Verdict::kOk : Verdict::kNote, settings, advice},
          std::move(clock),
          CheckMtu(config, nodes),
          CheckEncryption(config, store->cluster, nodes)};
}

/// Whether files in `folder` can bypass the host's cache, as QEMU opens the disks of guests.
bool AllowsDirectIo(const std::filesystem::path& folder) {
  std::string path = folder / ".sf-check-XXXXXX";
  const FileDescriptor file(::mkostemp(path.data(), O_CLOEXEC));
  if (file.get() < 0) return true;  // Without the right to write, nothing can be said.
  const FileDescriptor direct(::open(path.c_str(), O_RDWR | O_DIRECT | O_CLOEXEC));
  const bool is_refused = direct.get() < 0 && errno == EINVAL;
  ::unlink(path.c_str());
  return !is_refused;
}

Finding CheckDisk(const Config& config) {
  // The folder may not exist yet, so its file system is found through its parents.
  std::filesystem::path path = config.storage_path;
  while (!std::filesystem::exists(path) && path.has_relative_path()) path = path.parent_path();
  const auto space = compute::ReadDiskSpace(path);
  if (!space) {
    return {"disk", Verdict::kFailed, space.error().message, "make STORAGE_PATH readable"};
  }
  if (!compute::IsOnZfs(path) && !AllowsDirectIo(path)) {
    return {"disk", Verdict::kFailed,
            fmt::format("the file system of {} does not support O_DIRECT, so guests cannot start",
                        path.string()),
            "put STORAGE_PATH on a file system that supports it, such as ext4 or XFS"};
  }
  const std::uint64_t free_gib = space->free_bytes / kGigabyte;
  const std::string text =
      fmt::format("{} GiB free for {}", free_gib, config.storage_path.string());
  if (free_gib > config.disk_reserve_gib) return {"disk", Verdict::kOk, text, ""};
  return {"disk", Verdict::kFailed, text,
          fmt::format("free up disk space: {} GiB are reserved (DISK_RESERVE)",
                      config.disk_reserve_gib)};
}

Finding CheckTemplates(const Config& config) {
  const auto templates = Templates::Load(config.template_path);
  Result<void> checked = templates
                             ? compute::CheckDomainTemplate(*templates, config.guest_architecture)
                             : Result<void>(std::unexpected(templates.error()));
  if (checked) checked = net::CheckDnsmasqTemplate(*templates);
  if (checked) checked = net::CheckNatTemplates(*templates);
  if (checked) {
    if (const auto names = images::ReadShortNames(*templates, config.guest_architecture); !names)
      checked = std::unexpected(names.error());
  }
  if (checked) checked = net::CheckNicTemplate(*templates);
  if (checked && !config.has_console_ports &&
      compute::AlwaysOpensConsolePort(*templates, config.guest_architecture)) {
    return {"templates", Verdict::kNote,
            "with your domain.xml, every account on this machine can open all serial consoles",
            "copy the element <serial> from the built-in text, and remove <console>"};
  }
  if (checked) return {"templates", Verdict::kOk, "valid", ""};
  return {"templates", Verdict::kFailed, checked.error().message,
          "fix the copy in TEMPLATE_PATH, or remove it to use the built-in text"};
}

/// A node runs without these parts, so the findings are only notes.
std::vector<Finding> CheckHardware(const Config& config) {
  const auto templates = Templates::Load(config.template_path);
  if (!templates) return {};
  const Hardware hardware = HostHardware(*templates, config.guest_architecture).Describe(1);
  constexpr const char* kLines = "add them from the built-in text, or remove the copy";
  std::vector<Finding> findings;
  if (hardware.devices.empty()) {
    findings.push_back({"devices", Verdict::kOk,
                        "none offered; to offer one, bind it: driverctl set-override SLOT vfio-pci",
                        ""});
  }
  const std::string lack = compute::LackForDevices(*templates);
  for (const PciDevice& device : hardware.devices) {
    if (device.problem.empty()) {
      findings.push_back({"devices", Verdict::kOk, device.Title() + " is offered", ""});
      continue;
    }
    findings.push_back({"devices", Verdict::kNote,
                        fmt::format("{} is not offered: {}", device.Title(), device.problem),
                        device.problem == lack
                            ? kLines
                            : "see docs/hardware.md; another slot may have a better IOMMU group"});
  }
  if (!compute::PlatformOf(hardware.architecture).WhyNot(compute::Feature::kWindows).empty())
    return findings;
  if (hardware.windows_problem.empty()) {
    findings.push_back({"Windows", Verdict::kOk, "TPM emulation available", ""});
  } else {
    findings.push_back(
        {"Windows", Verdict::kNote, hardware.windows_problem,
         compute::HasTpmEmulator() ? kLines : "install them if instances need --windows"});
  }
  if (const auto variables = compute::FindSecureBootVariables();
      variables && compute::HasOnlyOldCertificates(*variables)) {
    findings.push_back({"firmware", Verdict::kNote, compute::kOldCertificatesProblem,
                        compute::kOldCertificatesAdvice});
  }
  return findings;
}

Finding CheckHttps(const Config& config) {
  const auto certificates = Certificates::Read(config);
  if (!certificates) {
    return {"HTTPS", Verdict::kFailed, certificates.error().message,
            "set the options as docs/https.md describes them"};
  }
  if (const std::string& problem = (*certificates)->public_problem(); !problem.empty())
    return {"HTTPS", Verdict::kFailed, problem,
            "set API_PUBLIC_CERT as docs/https.md describes it"};
  if ((*certificates)->server() == nullptr) {
    if (StorageId(config).empty())
      return {"HTTPS", Verdict::kOk, "this node has not started yet", ""};
    return {"HTTPS", Verdict::kNote, "plain HTTP, so keys travel unencrypted",
            "give the nodes certificates: see docs/https.md"};
  }
  const std::string concern = (*certificates)->Concern();
  if (concern.empty()) return {"HTTPS", Verdict::kOk, "certificate is usable", ""};
  return {"HTTPS", Verdict::kNote, "the certificate: " + concern, "renew it: see docs/https.md"};
}

Finding CheckMeshNic(const Config& config) {
  if (const auto missing = config.missing.find("NODE_IP"); missing != config.missing.end()) {
    return {"mesh NIC", Verdict::kNote, missing->second, "the daemon will wait for an address"};
  }
  const std::filesystem::path nic = std::filesystem::path("/sys/class/net") / config.node_mesh_nic;
  std::string state;
  std::ifstream(nic / "operstate") >> state;
  if (config.node_mesh_nic.empty() || state.empty()) {
    return {"mesh NIC", Verdict::kFailed,
            fmt::format("no interface {} for {}", config.node_mesh_nic, config.node_ip),
            "set NODE_IP to an address of this host, or NODE_MESH_NIC to its interface"};
  }
  if (state == "down") {
    return {"mesh NIC", Verdict::kFailed, config.node_mesh_nic + " is down", "bring it up"};
  }
  return {"mesh NIC", Verdict::kOk, fmt::format("{} is {}", config.node_mesh_nic, state), ""};
}

/// Whether the running kernel has `module`: loaded, built in or loadable.
bool KernelHas(const std::string& module) {
  if (std::filesystem::exists("/sys/module/" + module)) return true;
  utsname system{};
  uname(&system);
  const std::filesystem::path modules = std::filesystem::path("/lib/modules") / system.release;
  // A custom kernel without modules has no list of its contents.
  if (!std::filesystem::exists(modules)) return true;
  for (const char* list : {"modules.builtin", "modules.dep"}) {
    std::ifstream file(modules / list);
    for (std::string line; std::getline(file, line);) {
      if (line.contains("/" + module + ".ko")) return true;
    }
  }
  return false;
}

Finding CheckKernel() {
  std::string missing;
  for (const char* module : {"bridge", "vxlan", "veth", "tun", "nf_tables"}) {
    if (!KernelHas(module)) missing += missing.empty() ? module : fmt::format(", {}", module);
  }
  if (missing.empty()) return {"kernel", Verdict::kOk, "required modules available", ""};
  return {"kernel", Verdict::kNote, "modules not found: " + missing,
          "networks need them: install the distribution's standard kernel"};
}

/// The first word of a file below /proc/sys; empty if there is no such file.
std::string ReadSetting(const std::string& name) {
  std::string value;
  std::ifstream("/proc/sys/" + name) >> value;
  return value;
}

/// Frames between guests must not pass a packet filter.
Finding CheckBridges() {
  const std::string setting = "net/bridge/bridge-nf-call-iptables";
  if (ReadSetting(setting) != "1") return {"bridges", Verdict::kOk, "not filtered", ""};
  return {"bridges", Verdict::kNote,
          "bridged frames go through this host's packet filter, which may drop guest traffic",
          "set net.bridge.bridge-nf-call-iptables=0 in /etc/sysctl.d, then run sysctl --system"};
}

Finding CheckDns(const Config& config) {
  if (!config.dns_servers.empty()) {
    return {"DNS", Verdict::kOk, "guests use " + ToString(config.dns_servers), ""};
  }
  return {"DNS", Verdict::kNote,
          "guests on NAT networks have no DNS server: this host's resolvers are local only",
          "set DNS_SERVER to the address of a resolver that guests can reach"};
}

}  // namespace

std::vector<Finding> CheckHost(const Config& config) {
  std::vector<Finding> findings{CheckLibvirt(config), CheckKvm(config), CheckDocker()};
  for (Finding& finding : CheckDatabase(config)) findings.push_back(std::move(finding));
  for (Finding& finding : CheckNetwork(config)) findings.push_back(std::move(finding));
  for (Finding& finding : CheckFirewall(config)) findings.push_back(std::move(finding));
  findings.push_back(CheckDisk(config));
  if (const std::string full = compute::DescribeFullSystemDisks(); !full.empty())
    findings.push_back({"disk", Verdict::kNote, full,
                        "free up disk space: instances cannot start when the disk is full"});
  for (Finding& finding : CheckServer(config)) findings.push_back(std::move(finding));
  findings.push_back(CheckTemplates(config));
  for (Finding& finding : CheckHardware(config)) findings.push_back(std::move(finding));
  findings.push_back(CheckHttps(config));
  return findings;
}

void AddSelfTest(const Config& config, std::vector<Finding>& findings) {
  const auto is_ok = [&](std::string_view part) {
    return std::ranges::any_of(findings, [&](const Finding& finding) {
      return finding.part == part && finding.verdict == Verdict::kOk;
    });
  };
  const auto templates = Templates::Load(/*folder=*/"");
  if (!templates || !is_ok("libvirt")) return;
  const bool uses_kvm = is_ok("KVM") && !config.wants_emulation();
  compute::SelfTest self_test(config.libvirt_uri, config.guest_architecture, *templates);
  const auto passed = self_test.Run(uses_kvm ? compute::VirtType::kKvm : compute::VirtType::kQemu);
  if (passed) return findings.push_back({"self-test", Verdict::kOk, "started a domain", ""});
  findings.push_back({"self-test", Verdict::kFailed, passed.error().message,
                      self_test.found_virtlogd_hung()
                          ? "run systemctl restart virtlogd"
                          : "free or repair the disk, or reinstall QEMU with its modules and "
                            "firmware; see journalctl -u libvirtd"});
}

void LogFindings(const std::vector<Finding>& findings) {
  for (const Finding& finding : findings) {
    if (finding.verdict == Verdict::kOk) continue;
    log::Warn("{}: {}; to fix it: {}", finding.part, finding.text, finding.advice);
  }
}

std::string ToLines(const std::vector<Finding>& findings, bool also_ok) {
  std::string table;
  for (const Finding& finding : findings) {
    if (finding.verdict == Verdict::kOk && !also_ok) continue;
    const char* verdict = finding.verdict == Verdict::kOk     ? "ok"
                          : finding.verdict == Verdict::kNote ? "note"
                                                              : "FAILED";
    table += fmt::format("{:<10} {:<7} {}\n", finding.part, verdict, finding.text);
    if (!finding.advice.empty()) table += fmt::format("{:<18} -> {}\n", "", finding.advice);
  }
  return table;
}

std::string ToTable(const std::vector<Finding>& findings) {
  return ToLines(findings, /*also_ok=*/true) + (AllWell(findings)
                                                    ? "This host can run sf-node.\n"
                                                    : "This host cannot run sf-node yet.\n");
}

bool AllWell(const std::vector<Finding>& findings) {
  return std::none_of(findings.begin(), findings.end(),
                      [](const Finding& finding) { return finding.verdict == Verdict::kFailed; });
}

std::vector<Finding> CheckNetwork(const Config& config) {
  return {CheckMeshNic(config), CheckKernel(), CheckBridges(), CheckDns(config)};
}

Command CheckCommand() {
  const auto run = [](const Invocation& invocation) -> Result<void> {
    auto findings = CheckHost(invocation.config);
    AddSelfTest(invocation.config, findings);
    for (const Finding& finding : CheckRestarts(invocation.config)) findings.push_back(finding);
    fmt::print("{}", ToTable(findings));
    if (!AllWell(findings)) return Fail(Code::kUnavailable, "see the lines marked FAILED");
    return {};
  };
  return {.name = "check",
          .description =
              "Check whether this host meets the requirements for a node, and suggest fixes.",
          .needs = Needs::kOptions,
          .run = run};
}

}  // namespace sf
