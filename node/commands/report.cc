// SPDX-License-Identifier: Apache-2.0
#include "node/commands/report.h"

#include <fmt/chrono.h>
#include <fmt/ranges.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <future>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "node/base/file.h"
#include "node/base/option_text.h"
#include "node/base/text.h"
#include "node/commands/redaction.h"
#include "node/process/child_process.h"
#include "node/process/own_programs.h"

namespace sf {
namespace {

using namespace std::chrono_literals;
using Words = std::vector<std::string>;

constexpr std::size_t kMaxPartsBytes = 950'000;  // The rest of 1 MB is for the headings.
constexpr auto kTimeToDie = 5s;

constexpr std::string_view kPreface = R"(Shaken Fist report, {:%F %T} UTC

This report contains names and addresses: of hosts, users, namespaces, instances and networks.
Read it before you share it. Passwords, keys, tokens, the paths of URLs and user data are left out.
It has not been sent anywhere.
)";

struct Part {
  std::string title;
  Words command;
  std::chrono::seconds deadline = 30s;
};

/// `filter` selects the journal's entries.
Part Journal(std::string_view name, const Words& filter, int lines = 300) {
  Words command = {"journalctl", "--no-pager", "--no-hostname", "--output=short-iso",
                   fmt::format("--lines={}", lines)};
  command.insert(command.end(), filter.begin(), filter.end());
  return {fmt::format("Journal of {}", name), std::move(command)};
}

/// The longest parts come last, because they get the space that earlier ones have left.
std::vector<Part> ListParts(const Invocation& invocation) {
  // Unlike the program's path, this also works after an upgrade has replaced the file.
  const std::string self = fmt::format("/proc/{}/exe", ::getpid());
  const auto sf_node = [&](const char* command) -> Words {
    if (invocation.config_file == kDefaultConfigFile) return {self, command};
    return {self, command, "--config", invocation.config_file};
  };
  return {
      {"Version", {self, "--version"}},
      {"System", {"grep", "PRETTY_NAME", "/etc/os-release"}},
      {"Kernel", {"uname", "--all"}},
      {"Packages",
       {"dpkg-query", "--show", "shakenfist", "qemu-system-common", "libvirt0", "docker*",
        "mariadb-server-core", "galera-4", "dnsmasq-base", "nftables", "systemd"}},
      {"Uptime", {"uptime"}},
      {"Machine",
       {"grep", ".", "/sys/class/dmi/id/sys_vendor", "/sys/class/dmi/id/product_name",
        "/sys/class/dmi/id/bios_version"}},
      {"Processors", {"lscpu"}},
      {"Memory", {"free", "--human"}},
      {"Disks", {"lsblk", "--output=NAME,TYPE,SIZE,ROTA,MODEL,FSTYPE,MOUNTPOINT"}},
      {"Disk space", {"df", "--local", "--human-readable", "--print-type", "--exclude-type=tmpfs"}},
      {"PCI devices",
       {"find", "/sys/bus/pci/devices", "-type", "l", "-exec", "paste", "-s", "{}/uevent", ";"}},
      {"Network interfaces", {"ip", "-statistics", "address"}},
      {"Routes", {"ip", "route"}},
      {"Services",
       {"systemctl", "list-units", "--all", "--no-legend", "--plain", "sf-*", "libvirtd.service",
        "virtlogd.service", "docker.service"}},
      {"Settings", sf_node("config")},
      {"Check", sf_node("check"), 120s},
      {"Members", sf_node("members")},
      {"Replicas", sf_node("database")},
      {"Status", {FindOwnProgram("sf").value_or("sf"), "--local", "status"}},
      Journal("the kernel, before the last boot", {"--dmesg", "--boot=-1"}, 100),
      Journal("the kernel's warnings", {"--dmesg", "--priority=warning"}),
      Journal("the kernel", {"--dmesg"}),
      Journal("Docker", {"--unit=docker"}),
      Journal("libvirt", {"--unit=libvirtd", "--unit=virtlogd"}),
      Journal("sf-backup, sf-guests and sf-ports",
              {"--unit=sf-backup", "--unit=sf-guests", "--unit=sf-ports"}),
      Journal("sf-database", {"--unit=sf-database"}, 1000),
      Journal("sf-node", {"--unit=sf-node"}, 3000),
  };
}

/// Passes our flags and variables on. In arguments, other users could see a secret.
Words ListVariables(const Invocation& invocation) {
  auto options = invocation.given;
  // sf reads only the default configuration file.
  if (invocation.config_file != kDefaultConfigFile && !invocation.config.storage_path.empty())
    options.try_emplace("STORAGE_PATH", invocation.config.storage_path.string());
  Words variables;
  for (const auto& [name, value] : options)
    variables.push_back(fmt::format("{}{}={}", kVariablePrefix, name, value));
  return variables;
}

/// The thread is detached, because a process that waits for a broken disk may never end.
std::future<std::string> Start(const Part& part, const Words& variables) {
  std::packaged_task<std::string()> task([part, variables] {
    const ChildLimits limits{
        .deadline = part.deadline, .address_space = RLIM_INFINITY, .output = 64 << 20};
    return TranscribeChild(part.command, limits, variables);
  });
  auto output = task.get_future();
  std::thread(std::move(task)).detach();
  return output;
}

/// The daemon's proxy is set in the environment of its service, which this command does not have.
Words ListKnownSecrets(const Invocation& invocation) {
  const auto pid = RunChild({"systemctl", "show", "--property=MainPID", "--value", "sf-node"},
                            {.deadline = 10s, .address_space = RLIM_INFINITY});
  const auto environment_of = [](std::string_view process) {
    return ReadWhole(fmt::format("/proc/{}/environ", process)).value_or("");
  };
  Words secrets =
      ProxySecretsIn(environment_of("self") + environment_of(Trimmed(pid.value_or("0"))));
  secrets.push_back(invocation.config.sql.password);
  return secrets;
}

Result<void> Print(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0)
    return {};
  return Fail(Code::kUnavailable, "cannot write the report: {}",
              std::generic_category().message(errno));
}

Result<void> PrintReport(const Invocation& invocation) {
  if (::geteuid() != 0)
    return Fail(Code::kUnauthorized, "a report needs root: run sudo sf-node report >report.txt");
  TRY(Print(fmt::format(kPreface, fmt::gmtime(std::time(nullptr)))));

  const std::vector<Part> parts = ListParts(invocation);
  const auto began = std::chrono::steady_clock::now();
  std::vector<std::future<std::string>> outputs;
  outputs.reserve(parts.size());
  for (const Part& part : parts) outputs.push_back(Start(part, ListVariables(invocation)));

  const Words secrets = ListKnownSecrets(invocation);
  std::size_t space = kMaxPartsBytes;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const bool has_ended =
        outputs[i].wait_until(began + parts[i].deadline + kTimeToDie) == std::future_status::ready;
    const std::string output = has_ended ? outputs[i].get() : "[timed out, and cannot be killed]\n";
    const std::size_t share = space / (parts.size() - i);
    // The first cut only saves time. The second is needed because redaction can add bytes.
    const std::string text = Abridged(Redacted(Abridged(output, share), secrets), share);
    space -= text.size();
    TRY(Print(fmt::format("\n==== {} ====\n{}", parts[i].title, text)));
  }
  return {};
}

}  // namespace

Command ReportCommand() {
  return {
      .name = "report",
      .description =
          "Print this node's versions, hardware, settings, state and recent logs, without secrets, "
          "for a bug report. Nothing is sent.",
      .needs = Needs::kWhatIsReadable,  // One of its parts shows what is wrong with the options.
      .run = PrintReport};
}

std::string Abridged(std::string_view text, std::size_t max_bytes) {
  constexpr std::string_view kGap = "[lines left out]\n";
  if (text.size() <= max_bytes) return std::string(text);
  if (max_bytes < kGap.size()) return "";
  const std::size_t space = max_bytes - kGap.size();
  std::string_view head = text.substr(0, space / 4);
  head = head.substr(0, head.rfind('\n') + 1);  // npos + 1 is 0
  const std::size_t line_end = text.find('\n', text.size() - (space - head.size()) - 1);
  const std::string_view tail = line_end == std::string_view::npos ? "" : text.substr(line_end + 1);
  return fmt::format("{}{}{}", head, kGap, tail);
}

}  // namespace sf
