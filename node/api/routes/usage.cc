// SPDX-License-Identifier: Apache-2.0
// /metrics and …/usage: what nodes and instances use.
#include <cmath>

#include "node/api/resources.h"
#include "node/base/metrics.h"

namespace sf::api::usage {
namespace {

using compute::Usage;
using compute::UsageSample;
using nlohmann::json;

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
          {"cpus", column([](const UsageSample& sample) {
             constexpr double kDigits = 1000;
             return std::round(sample.cpus * kDigits) / kDigits;
           })},
          {"memory", whole(&UsageSample::memory_bytes)},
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

Answer OfNode(Context& api, const Call&) {
  return Json(View(api.usage.Of(compute::UsageHistory::kHost)));
}

Answer OfProcesses(Context& api, const Call&) { return Json(TRY(api.processes())); }

}  // namespace

void AddRoutes(RouteTable& table) {
  table.push_back({"GET", "/metrics", NodeMetrics, Access::kPublic});
  table.push_back({"GET", "/metrics/instances", InstanceMetrics});
  table.push_back({"GET", "/instances/{ref}/usage", OfInstance, Access::kUser, instances::Host});
  table.push_back({"GET", "/nodes/{name}/usage", OfNode, Access::kAdmin, nodes::Named});
  table.push_back(
      {"GET", "/nodes/{name}/processmetrics", OfProcesses, Access::kAdmin, nodes::Named});
}

}  // namespace sf::api::usage
