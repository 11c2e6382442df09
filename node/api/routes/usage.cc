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

namespace sf::api::usage {
namespace {

using compute::Usage;
using compute::UsageSample;
using nlohmann::json;

json BusyCpus(const UsageSample& sample) {
  constexpr double kDigits = 1000;
  return std::round(sample.cpus * kDigits) / kDigits;
}

json GuestMemory(const UsageSample& sample) {
  return std::isnan(sample.guest_memory_bytes) ? json()
                                               : json(std::llround(sample.guest_memory_bytes));
}

/// One list for each figure, oldest sample first.
json View(const std::vector<UsageSample>& samples) {
  const auto column = [&](auto figure) {
    json list = json::array();
    for (const UsageSample& sample : samples) list.push_back(figure(sample));
    return list;
  };
  const auto whole = [&](auto figure) {
    return column([figure](const UsageSample& sample) { return std::llround(sample.*figure); });
  };
  return {{"at", column([](const UsageSample& sample) { return sample.at; })},
          {"cpus", column(BusyCpus)},
          {"memory", whole(&UsageSample::memory_bytes)},
          {"guest_memory", column(GuestMemory)},
          {"disk_read", whole(&UsageSample::read_rate)},
          {"disk_written", whole(&UsageSample::written_rate)},
          {"received", whole(&UsageSample::received_rate)},
          {"sent", whole(&UsageSample::sent_rate)}};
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
        "shakenfist_instance_memory_bytes", "Memory of the host that it takes.",
        [bytes = usage.memory_bytes] { return bytes; }, labels);
    counter("shakenfist_instance_cpu_seconds_total", "Time of processors that it has taken.",
            usage.cpu_seconds);
    counter("shakenfist_instance_disk_read_bytes_total", "Read from its disks.", usage.read_bytes);
    counter("shakenfist_instance_disk_written_bytes_total", "Written to its disks.",
            usage.written_bytes);
    counter("shakenfist_instance_network_received_bytes_total", "Received by its interfaces.",
            usage.received_bytes);
    counter("shakenfist_instance_network_sent_bytes_total", "Sent by its interfaces.",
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
  if (!call.caller.IsAdmin()) filter.name_space = call.caller.name_space;
  const auto instances = TRY(ListRows(call, api.store.instances, filter));
  return http::Response{.body = UsageMetrics(instances, api.usage.latest()),
                        .content_type = kMetricsType};
}

Answer OfInstance(Context& api, const Call& call) {
  return Json(View(api.usage.Of(TRY(instances::Resolve(api, call)).uuid.value)));
}

json PresentUsage(const Instance& instance, const std::vector<UsageSample>& samples) {
  return {{"uuid", instance.uuid.value},
          {"name", instance.spec.name},
          {"namespace", instance.spec.name_space.value},
          {"cpus", instance.spec.cpus},
          {"memory", instance.spec.memory_mb},
          {"busy_cpus", samples.empty() ? json() : BusyCpus(samples.back())},
          {"guest_memory", samples.empty() ? json() : GuestMemory(samples.back())}};
}

/// Asks the other nodes of `instances` in turn, so that the call takes only one slot for
/// forwarding. Returns their entries by UUID. A node that is away or has an older release adds
/// none.
std::map<std::string, json> UsageElsewhere(Context& api, const Call& call,
                                           const std::vector<Instance>& instances) {
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  std::set<NodeId> asked = {api.self};
  std::map<std::string, json> entries;
  for (const Instance& instance : instances) {
    if (!asked.insert(instance.node).second || std::chrono::steady_clock::now() > deadline)
      continue;
    const auto answer = api.forward.To(instance.node, call);
    const json list = answer ? json::parse(answer->body, nullptr, false) : json();
    if (!list.is_array()) continue;
    for (const json& entry : list) entries[TextAt(entry, "uuid")] = entry;
  }
  return entries;
}

Answer OfAllInstances(Context& api, const Call& call) {
  store::InstanceFilter filter;
  filter.name_space = TRY(ListedNamespace(call));
  if (!call.caller.via.empty()) filter.node = api.self;
  auto instances = TRY(ListRows(call, api.store.instances, filter));
  std::erase_if(instances, [](const Instance& one) { return one.power_state != "on"; });
  const auto elsewhere = UsageElsewhere(api, call, instances);
  json list = json::array();
  for (const Instance& instance : instances) {
    const auto found = elsewhere.find(instance.uuid.value);
    list.push_back(found != elsewhere.end()
                       ? found->second
                       : PresentUsage(instance, api.usage.Of(instance.uuid.value)));
  }
  // In the order of JSON values, null is less than any number.
  std::stable_sort(list.begin(), list.end(), [](const json& one, const json& other) {
    return one.value("busy_cpus", json()) > other.value("busy_cpus", json());
  });
  return FromRows(call, list);
}

Answer OfNode(Context& api, const Call&) {
  return Json(View(api.usage.Of(compute::UsageHistory::kHost)));
}

Answer OfProcesses(Context& api, const Call&) { return Json(TRY(api.processes())); }

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/metrics", NodeMetrics, Access::kPublic});
  table.push_back({"GET", "/metrics/instances", InstanceMetrics});
  table.push_back({"GET", "/usage", OfAllInstances});
  table.push_back({"GET", "/instances/{ref}/usage", OfInstance, Access::kUser, instances::Host});
  table.push_back({"GET", "/nodes/{name}/usage", OfNode, Access::kAdmin, nodes::Named});
  table.push_back(
      {"GET", "/nodes/{name}/processmetrics", OfProcesses, Access::kAdmin, nodes::Named});
}

}  // namespace sf::api::usage
