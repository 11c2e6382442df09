// SPDX-License-Identifier: Apache-2.0
#include "node/daemon/host_metrics.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <system_error>
#include <thread>

#include "compute/capacity.h"
#include "node/base/release.h"
#include "node/cluster/own_backups.h"

namespace sf {
namespace {

/// A field of /proc/self/stat, by its number there; see proc(5).
double StatField(int number) {
  std::ifstream file("/proc/self/stat");
  const std::string text{std::istreambuf_iterator<char>(file), {}};
  // The second field is a name in parentheses, which may contain anything.
  std::istringstream fields(text.substr(std::min(text.rfind(')') + 1, text.size())));
  double field = NAN;
  std::string skipped;
  for (int at = 3; at < number; ++at) fields >> skipped;
  fields >> field;
  return field;
}

double CpuSeconds() {
  rusage usage = {};
  ::getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

/// In seconds since 1970. The kernel counts from the start of the host.
double StartTime() {
  constexpr int kStartTicks = 22;
  timespec up = {};
  ::clock_gettime(CLOCK_BOOTTIME, &up);
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration<double>(now).count() - static_cast<double>(up.tv_sec) +
         StatField(kStartTicks) / static_cast<double>(::sysconf(_SC_CLK_TCK));
}

double MostFiles() {
  rlimit limit = {};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return static_cast<double>(limit.rlim_cur);
}

double OpenFiles() {
  std::error_code error;
  const auto count = std::distance(std::filesystem::directory_iterator("/proc/self/fd", error), {});
  return error == std::errc::too_many_files_open ? MostFiles() : static_cast<double>(count);
}

/// How long the main thread, which runs the event loop, has waited for a CPU.
std::chrono::nanoseconds CpuWait() {
  std::int64_t running = 0, waiting = 0;
  std::ifstream("/proc/self/schedstat") >> running >> waiting;
  return std::chrono::nanoseconds(waiting);
}

unsigned RunnableThreads() {
  double average = 0;
  unsigned threads = 0;
  std::ifstream("/proc/loadavg") >> average >> average >> average >> threads;
  return threads;
}

double MemoryField(std::string_view name) {
  std::ifstream file("/proc/meminfo");
  double kib = 0;
  for (std::string word; file >> word && word != name;) {
  }
  file >> kib;
  return kib * 1024;
}

double MemoryBytes() { return MemoryField("MemTotal:"); }
double AvailableMemoryBytes() { return MemoryField("MemAvailable:"); }

/// A figure of the kernel's table of connections. It is 0 until the kernel tracks any.
double FlowFigure(const std::string& name) {
  double figure = 0;
  std::ifstream("/proc/sys/net/netfilter/nf_conntrack_" + name) >> figure;
  return figure;
}

/// The limit holds for each network namespace by itself, and the host's has the flows of all.
double Flows() { return FlowFigure("count"); }
double MostFlows() { return FlowFigure("max"); }

double LoadAverage() {
  double load = 0;
  ::getloadavg(&load, 1);
  return load;
}

double ReserveBytes(const Config& config) {
  return std::ldexp(static_cast<double>(config.disk_reserve_gib), 30);
}

void AddProcess(Metrics& metrics) {
  constexpr int kVirtualBytes = 23;
  constexpr int kResidentPages = 24;
  metrics.Counter("process_cpu_seconds_total", "Time of processors that the daemon has taken.",
                  CpuSeconds);
  metrics.Gauge("process_resident_memory_bytes", "Memory of the daemon.", [] {
    return StatField(kResidentPages) * static_cast<double>(::sysconf(_SC_PAGESIZE));
  });
  metrics.Gauge("process_virtual_memory_bytes", "Address space of the daemon.",
                [] { return StatField(kVirtualBytes); });
  metrics.Gauge("process_open_fds", "Open file descriptors of the daemon.", OpenFiles);
  metrics.Gauge("process_max_fds", "How many it may open.", MostFiles);
  metrics.Gauge("process_start_time_seconds", "When the daemon was started, since 1970.",
                [start = StartTime()] { return start; });
}

}  // namespace

void AddHostMetrics(Metrics& metrics, const Config& config, const std::string& cluster_id,
                    const compute::Accelerator& accelerator) {
  metrics.Gauge("shakenfist_build_info", "1; its labels say which release the daemon is of.",
                [] { return 1; }, {{"version", ThisRelease()}});
  for (const bool chosen : {false, true}) {
    const bool applies = chosen == config.wants_emulation();
    metrics.Gauge("shakenfist_emulation",
                  "1 if guests are emulated; chosen: VIRT_TYPE asks for it.",
                  [&accelerator, applies] {
                    return applies && accelerator.type() == compute::VirtType::kQemu ? 1 : 0;
                  },
                  {{"reason", chosen ? "chosen" : "no_kvm"}});
  }
  metrics.Gauge("shakenfist_backup_missing",
                "1 if this host has a copy of the database, and no backup of today.",
                [config, cluster_id] { return IsBackupDue(config, cluster_id) ? 1 : 0; });
  metrics.Gauge("shakenfist_host_cpus", "Processors of the host.",
                [] { return std::thread::hardware_concurrency(); });
  metrics.Gauge("shakenfist_host_load", "Its load average over a minute.", LoadAverage);
  metrics.Gauge("shakenfist_host_memory_bytes", "Memory of the host.", MemoryBytes);
  metrics.Gauge("shakenfist_host_memory_available_bytes",
                "The part of it that programs can still take.", AvailableMemoryBytes);
  metrics.Gauge("shakenfist_host_flows", "Connections that the host tracks.", Flows);
  metrics.Gauge("shakenfist_host_flows_limit", "How many it can track.", MostFlows);
  AddProcess(metrics);
  metrics.AddSteps();
  const auto disk = [&](const char* name, const char* help, auto figure) {
    metrics.Gauge(name, help, [figure, path = config.storage_path] {
      const auto space = compute::ReadDiskSpace(path);
      return space ? static_cast<double>((*space).*figure) : NAN;
    });
  };
  disk("shakenfist_storage_free_bytes", "What is left on the disk of STORAGE_PATH.",
       &compute::DiskSpace::free_bytes);
  disk("shakenfist_storage_size_bytes", "The disk of STORAGE_PATH, all of it.",
       &compute::DiskSpace::total_bytes);
  metrics.Gauge("shakenfist_storage_reserve_bytes", "What is to be left there: DISK_RESERVE.",
                [bytes = ReserveBytes(config)] { return bytes; });
}

health::Values::Host ReadHostValues(const Config& config, const std::string& cluster_id,
                                    const compute::Accelerator& accelerator) {
  health::Values::Host host{
      .cpus = std::thread::hardware_concurrency(),
      .load = LoadAverage(),
      .memory_bytes = MemoryBytes(),
      .memory_available_bytes = AvailableMemoryBytes(),
      .storage_reserve_bytes = ReserveBytes(config),
      .emulated = accelerator.type() == compute::VirtType::kQemu && !config.wants_emulation(),
      .backup_missing = IsBackupDue(config, cluster_id),
      .flows = Flows(),
      .most_flows = MostFlows(),
      .runnable_threads = RunnableThreads(),
      .cpu_wait = CpuWait(),
      .open_files = OpenFiles(),
      .max_files = MostFiles()};
  if (const auto space = compute::ReadDiskSpace(config.storage_path))
    host.storage_free_bytes = static_cast<double>(space->free_bytes);
  return host;
}

}  // namespace sf
