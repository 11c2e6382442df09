// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_objects.h"

#include <utility>

#include "node/cli/client.h"
#include "node/types/codec.h"
#include "node/types/endpoints/groups.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/networks.h"

namespace sf::cli {
namespace {

template <class Query, class View>
Result<std::vector<View>> ListInNamespace(
    ApiClient& client, const endpoints::Endpoint<Query, std::vector<View>>& list) {
  auto all = TRY(client.Call(list, {}, In<Query>(client.name_space())));
  std::erase_if(all,
                [&client](const View& view) { return view.name_space != client.name_space(); });
  return all;
}

}  // namespace

std::string LabObjects::NameOfNetwork(const std::string& ref) const {
  const auto found = network_names.find(ref);
  return found == network_names.end() ? ref : found->second;
}

Result<LabObjects> ReadNamespace(ApiClient& client) {
  LabObjects present;
  for (NetworkView& network : TRY(ListInNamespace(client, endpoints::kListNetworks))) {
    present.network_names[network.uuid] = network.name;
    if (network.state == NetworkState::kCreated) present.networks.push_back(std::move(network));
  }
  // Groups come first, so that the instances include all members that a group has lost.
  present.groups = TRY(ListInNamespace(client, endpoints::kListGroups));
  for (InstanceView& instance : TRY(ListInNamespace(client, endpoints::kListInstances))) {
    (IsEnding(instance.state) ? present.leaving : present.instances).push_back(std::move(instance));
  }
  return present;
}

std::string DescribeOwner(const nlohmann::json& owner) {
  if (owner.is_null()) return "was not created by a lab file";
  return "belongs to the file " + (owner.is_string() ? owner.get<std::string>() : JsonText(owner));
}

std::string ShortMemory(std::int64_t megabytes) {
  constexpr std::int64_t kInGigabyte = 1024;
  return megabytes % kInGigabyte == 0 ? fmt::format("{}G", megabytes / kInGigabyte)
                                      : fmt::format("{}M", megabytes);
}

std::string ShortTime(std::int64_t seconds) {
  if (seconds == 0) return "never";
  for (const auto& [letter, unit] : {std::pair('d', 24 * 3600), {'h', 3600}, {'m', 60}}) {
    if (seconds % unit == 0) return fmt::format("{}{}", seconds / unit, letter);
  }
  return fmt::format("{}s", seconds);
}

}  // namespace sf::cli
