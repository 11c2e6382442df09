// SPDX-License-Identifier: Apache-2.0
// /metrics and …/usage: what nodes and instances use.
#include <algorithm>
#include <chrono>
#include <cmath>
#include <map>
#include <set>

#include "node/api/resources.h"
#include "node/base/json_text.h"
#include "node/base/metrics.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/nodes.h"
#include "node/types/endpoints/service.h"

namespace sf::api::usage {
namespace {

using compute::Usage;
using compute::UsageSample;
using nlohmann::json;

double BusyCpus(const UsageSample& sample) {
  constexpr double kDigits = 1000;
  return std::round(sample.cpus * kDigits) / kDigits;
}

std::optional<std::int64_t> GuestMemory(const UsageSample& sample) {
  if (std::isnan(sample.guest_memory_bytes)) return std::nullopt;
  return std::llround(sample.guest_memory_bytes);
}

UsageView View(const std::vector<UsageSample>& samples) {
  UsageView view;
  for (const UsageSample& sample : samples) {
    view.at.push_back(sample.at);
    view.cpus.push_back(BusyCpus(sample));
    view.memory.push_back(std::llround(sample.memory_bytes));
    view.guest_memory.push_back(GuestMemory(sample));
    view.disk_read.push_back(std::llround(sample.read_rate));
    view.disk_written.push_back(std::llround(sample.written_rate));
    view.received.push_back(std::llround(sample.received_rate));
    view.sent.push_back(std::llround(sample.sent_rate));
  }
  return view;
}

std::string UsageMetrics(const std::vector<Instance>& instances,
                         const compute::UsageHistory::Users& taken) {
  Metrics metrics;
  for (const Instance& instance : instances) {
    const auto found = taken.find(instance.uuid.value);
    if (found == taken.end()) continue;
    const Labels labels = {{"uuid", instance.uuid.value},
                           {"name", instance.spec.name},
                           {"namespace", instance.spec.name_space.value}};
    const auto counter = [&](const char* name, const char* help, double figure) {
      const auto read = [figure] { return figure; };
      metrics.Counter(name, help, read, labels);
    };
    const Usage& usage = found->second;
    metrics.Gauge(
        "shakenfist_instance_memory_bytes", "Host memory used by the instance.",
        [bytes = usage.memory_bytes] { return bytes; }, labels);
    counter("shakenfist_instance_cpu_seconds_total", "CPU time used by the instance.",
            usage.cpu_seconds);
    counter("shakenfist_instance_disk_read_bytes_total", "Bytes read from its disks.",
            usage.read_bytes);
    counter("shakenfist_instance_disk_written_bytes_total", "Bytes written to its disks.",
            usage.written_bytes);
    counter("shakenfist_instance_network_received_bytes_total", "Bytes received by its interfaces.",
            usage.received_bytes);
    counter("shakenfist_instance_network_sent_bytes_total", "Bytes sent by its interfaces.",
            usage.sent_bytes);
  }
  return metrics.Text();
}

constexpr const char* kMetricsType = "text/plain; version=0.0.4";

Answer NodeMetrics(Context& api, const Call&) {
  return http::Response{.body = api.metrics.Text(), .content_type = kMetricsType};
}

/// For the caller's instances on this node.
Answer InstanceMetrics(Context& api, const Call& call) {
  store::InstanceFilter filter{.node = api.self};
  filter.name_space = call.caller.DefaultScope();
  const auto instances = TRY(ListRows(call, api.store.instances, filter));
  return http::Response{.body = UsageMetrics(instances, api.usage.latest()),
                        .content_type = kMetricsType};
}

Result<UsageView> OfInstance(Context& api, const Call& call) {
  return View(api.usage.Of(TRY(instances::Resolve(api, call)).uuid.value));
}

std::vector<DiskUsageView> DisksOf(const Instance& instance, const Usage& usage) {
  std::vector<DiskUsageView> disks;
  for (const InstanceDisk& disk : instance.disks) {
    const auto fill = usage.disks.find(disk.device);
    if (disk.type == "cdrom" || fill == usage.disks.end()) continue;
    disks.push_back({disk.device, fill->second.allocated_bytes, fill->second.capacity_bytes});
  }
  return disks;
}

PresentUsageView PresentUsage(const Instance& instance, const std::vector<UsageSample>& samples,
                              const compute::UsageHistory::Users& latest) {
  PresentUsageView view{instance.uuid.value, instance.spec.name, instance.spec.name_space.value,
                        instance.node.value, instance.spec.cpus, instance.spec.memory_mb};
  if (const auto usage = latest.find(instance.uuid.value); usage != latest.end())
    view.disks = DisksOf(instance, usage->second);
  if (samples.empty()) return view;
  view.busy_cpus = BusyCpus(samples.back());
  view.guest_memory = GuestMemory(samples.back());
  view.disk_rate = std::llround(samples.back().read_rate + samples.back().written_rate);
  return view;
}

/// Asks the other nodes of `instances` in turn, so that the call takes only one slot for
/// forwarding. Returns their entries by UUID. A node that is down adds none.
std::map<std::string, PresentUsageView> UsageElsewhere(Context& api, const Call& call,
                                                       const std::vector<Instance>& instances) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  std::set<NodeId> asked = {api.self};
  std::map<std::string, PresentUsageView> entries;
  for (const Instance& instance : instances) {
    if (!asked.insert(instance.node).second || std::chrono::steady_clock::now() > deadline)
      continue;
    const auto answer = api.forward.To(instance.node, call);
    const auto list = ReadAnswer<std::vector<PresentUsageView>>(
        answer ? json::parse(answer->body, nullptr, false) : json());
    if (!list) continue;
    for (const PresentUsageView& entry : *list) entries[entry.uuid] = entry;
  }
  return entries;
}

Result<std::vector<PresentUsageView>> OfAllInstances(Context& api, const Call& call,
                                                     const ListScope& scope) {
  store::InstanceFilter filter;
  if (!call.caller.via.empty()) filter.node = api.self;
  auto instances = TRY(ListRows(call, api.store.instances, filter, TRY(ListedOwners(call, scope))));
  std::erase_if(instances, [](const Instance& one) { return one.power_state != PowerState::kOn; });
  const auto elsewhere = UsageElsewhere(api, call, instances);
  const auto latest = api.usage.latest();
  std::vector<PresentUsageView> list;
  for (const Instance& instance : instances) {
    const auto found = elsewhere.find(instance.uuid.value);
    list.push_back(found != elsewhere.end()
                       ? found->second
                       : PresentUsage(instance, api.usage.Of(instance.uuid.value), latest));
  }
  std::stable_sort(list.begin(), list.end(), [](const auto& one, const auto& other) {
    return one.busy_cpus > other.busy_cpus;
  });
  return list;
}

Result<UsageView> OfNode(Context& api, const Call&) {
  return View(api.usage.Of(compute::UsageHistory::kHost));
}

Result<std::map<std::string, double>> OfProcesses(Context& api, const Call&) {
  return api.processes();
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kGetMetrics, NodeMetrics);
  table.Add(endpoints::kGetInstanceMetrics, InstanceMetrics);
  table.Add(endpoints::kListInstanceUsage, OfAllInstances);
  table.Add(endpoints::kGetInstanceUsage, OfInstance, instances::Host);
  table.Add(endpoints::kGetNodeUsage, OfNode, nodes::Named);
  table.Add(endpoints::kGetProcessMetrics, OfProcesses, nodes::Named);
}

}  // namespace sf::api::usage
