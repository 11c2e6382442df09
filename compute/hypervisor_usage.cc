// SPDX-License-Identifier: Apache-2.0
// Reads the CPU, memory, disk and network usage of all running domains.
#include <cmath>
#include <ctime>
#include <span>
#include <string_view>

#include "compute/hypervisor.h"
#include "compute/libvirt_link.h"

namespace sf::compute {
namespace {

double NumberOf(const virTypedParameter& figure) {
  switch (figure.type) {
    case VIR_TYPED_PARAM_ULLONG: return static_cast<double>(figure.value.ul);
    case VIR_TYPED_PARAM_LLONG: return static_cast<double>(figure.value.l);
    default: return Usage::kUnknown;
  }
}

void Add(double& sum, double value) { sum = std::isnan(sum) ? value : sum + value; }

/// The name of a disk comes before its figures. "physical" leaves out the holes of the file,
/// whereas "allocation" is the highest offset that was written.
std::map<std::string, DiskFill> ToDiskFills(std::span<virTypedParameter> figures) {
  std::map<std::string, DiskFill> disks;
  DiskFill* disk = nullptr;
  for (const virTypedParameter& figure : figures) {
    const std::string_view name = figure.field;
    if (!name.starts_with("block.")) continue;
    if (name.ends_with(".name") && figure.type == VIR_TYPED_PARAM_STRING)
      disk = &disks[figure.value.s];
    if (disk == nullptr) continue;
    if (name.ends_with(".physical")) disk->allocated_bytes = std::llround(NumberOf(figure));
    if (name.ends_with(".capacity")) disk->capacity_bytes = std::llround(NumberOf(figure));
  }
  std::erase_if(disks, [](const auto& one) { return one.second.capacity_bytes == 0; });
  return disks;
}

// The names are those of virConnectGetAllDomainStats(): "block.0.rd.bytes" is the first disk's.
Usage ToUsage(std::span<virTypedParameter> figures) {
  constexpr double kNanosecond = 1e-9;
  constexpr double kKibibyte = 1024;
  // A domain without a period for its statistics keeps the report of its boot for ever.
  constexpr double kOldestReportSeconds = 60;
  Usage usage;
  double size = Usage::kUnknown, usable = Usage::kUnknown, reported_at = 0;
  for (const virTypedParameter& figure : figures) {
    const std::string_view name = figure.field;
    const double number = NumberOf(figure);
    if (name == "cpu.time") usage.cpu_seconds = number * kNanosecond;
    if (name == "balloon.rss") usage.memory_bytes = number * kKibibyte;
    if (name == "balloon.current") size = number;
    if (name == "balloon.usable") usable = number;
    if (name == "balloon.last-update") reported_at = number;
    if (name.starts_with("block.") && name.ends_with(".rd.bytes")) Add(usage.read_bytes, number);
    if (name.starts_with("block.") && name.ends_with(".wr.bytes")) Add(usage.written_bytes, number);
    if (name.starts_with("net.") && name.ends_with(".rx.bytes")) Add(usage.received_bytes, number);
    if (name.starts_with("net.") && name.ends_with(".tx.bytes")) Add(usage.sent_bytes, number);
  }
  if (usable <= size &&
      static_cast<double>(std::time(nullptr)) - reported_at < kOldestReportSeconds)
    usage.guest_memory_bytes = (size - usable) * kKibibyte;
  usage.disks = ToDiskFills(figures);
  return usage;
}

}  // namespace

Result<std::map<InstanceId, Usage>> Hypervisor::ReadUsage() {
  const unsigned from_qemu =
      link_->MayPollQemu() ? VIR_DOMAIN_STATS_BALLOON | VIR_DOMAIN_STATS_BLOCK : 0;
  return link_->ReadDomains("domain statistics",
                            VIR_DOMAIN_STATS_CPU_TOTAL | VIR_DOMAIN_STATS_INTERFACE | from_qemu,
                            VIR_CONNECT_GET_ALL_DOMAINS_STATS_ACTIVE, &ToUsage);
}

}  // namespace sf::compute
