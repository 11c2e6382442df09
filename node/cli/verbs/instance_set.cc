// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/instance_set.h"

#include <algorithm>
#include <string>
#include <utility>

#include "node/base/number.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/lab/lab_report.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/instance_request.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/networks.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// Reads "SIZE" or "DEVICE=SIZE".
Result<DiskGrowth> GrowthOfWord(const std::string& word) {
  DiskGrowth growth;
  const std::size_t at = word.find('=');
  if (at != std::string::npos) growth.device = word.substr(0, at);
  growth.size_gb = TRY(Size("--disk-size", growth.device ? word.substr(at + 1) : word, kGigabyte));
  return growth;
}

Result<json> SetInstanceRequest(const Arguments& given) {
  json body = json::object();
  for (const std::string& word : All(given, "disk-size"))
    body[KeyOf(&InstanceSet::disk_sizes)].push_back(ToApi(TRY(GrowthOfWord(word))));
  for (const std::string& word : All(given, "add-disk")) {
    const std::int64_t size_gb = TRY(Size("--add-disk", word, kGigabyte));
    body[KeyOf(&InstanceSet::add_disks)].push_back(ToApi(BlankDiskCreate{size_gb}));
  }
  const json shared = TRY(InstanceChange(given));
  body.update(shared);
  if (All(given, "network") == std::vector<std::string>{"none"} && body["network"].size() == 1)
    body["network"].clear();
  if (Text(given, "placement") == "any") {
    body[KeyOf(&InstanceSet::unpin)] = true;
  } else if (Has(given, "placement")) {
    body[KeyOf(&InstanceSet::placed_on)] = Text(given, "placement");
  }
  if (body.empty() && !Has(given, "name") && !Has(given, "device"))
    return Fail(Code::kInvalid, "specify what to change, such as --memory 4G (see --help)");
  return body;
}

std::string DescribeRestart(const std::string& instance, const ChangeView& change) {
  if (change.verdict != ChangeVerdict::kRestart) return "";
  const std::string place = change.node ? " on node " + *change.node : "";
  if (change.restarts_guest)
    return fmt::format("{} will be shut down and started again{}, with its disks.", instance,
                       place);
  return change.node ? fmt::format("{} will move to node {}, and stay off.", instance, *change.node)
                     : "";
}

/// The dry run refuses and warns before the question is asked.
Result<std::string> LossOfSet(ApiClient& client, const Target& target) {
  if (Has(target.given, "dry-run")) return "";
  const std::string& instance = Text(target.given, "instance");
  json trial = target.body;
  trial[KeyOf(&InstanceSet::dry_run)] = true;
  const ChangeView change = TRY(client.CallWithJson(endpoints::kSetInstance, {instance}, trial));
  return change.restarts_guest ? DescribeRestart(instance, change) : "";
}

Result<void> FinishSet(ApiClient& client, const Arguments& /*given*/, std::string& response) {
  const auto change = TRY(ParseAnswer<ChangeView>(std::exchange(response, "")));
  response = TRY(client.CallForText(endpoints::kGetInstance, {change.uuid}, nullptr));
  if (change.verdict != ChangeVerdict::kRestart) return {};
  return Await<&AwaitRestart>(client, {}, response);
}

Result<std::string> TrialOfSetOnTerminal(ApiClient& client, const std::string& answer,
                                         Style /*style*/) {
  const auto change = TRY(ParseAnswer<ChangeView>(answer));
  if (change.differences.empty()) return "nothing to change\n";
  LabObjects present;
  if (std::ranges::contains(change.differences, "network", &Difference::field)) {
    for (const NetworkView& network : TRY(client.Call(endpoints::kListNetworks)))
      present.network_names[network.uuid] = network.name;
  }
  std::string text;
  for (const std::string& line :
       DescribeDifferences({.step = {}, .name = "", .change = {change}}, present))
    text += Printable(line) + '\n';
  const std::string name = TRY(client.Call(endpoints::kGetInstance, {change.uuid})).name;
  const std::string restart = DescribeRestart(name, change);
  return restart.empty() ? text : text + Printable(restart) + '\n';
}

Result<void> ChooseKindOfSet(Verb& verb, const Arguments& given) {
  if (!Has(given, "dry-run")) return {};
  verb.finish = nullptr;
  verb.view = OnTerminal(&TrialOfSetOnTerminal, Json());
  return {};
}

}  // namespace

Verb SetInstanceVerb(View view) {
  Verb verb = MakeVerb(
      "set", endpoints::kSetInstance,
      "Resize, move or rename an instance. It restarts once, and keeps its disks, addresses and "
      "ports.",
      "set web1 --memory 4G --disk-size 40G", std::move(view),
      {{"instance", "its name or UUID"},
       {"--cpus COUNT", "virtual CPUs"},
       {"--memory SIZE", "in MB, or with a unit: 2G"},
       {"--disk-size SIZE", "grow the first disk, or another one: vdc=200G", {}, Type::kMany},
       {"--add-disk SIZE", "add a blank disk", {}, Type::kMany},
       {"--name NAME", "its new name, which is also the guest's host name", &InstanceSet::name},
       {"-p,--placement NODE", "move it to this node, and pin it there; any removes the pin"},
       {"--device", "each PCI device that it is to have, as VENDOR:PRODUCT; or none",
        &InstanceSet::devices, Type::kMany}},
      &SetInstanceRequest);
  for (Parameter parameter : InterfaceParameters()) {
    if (parameter.Key() == "network")
      parameter.help = "each interface that it is to have, as NETWORK or NETWORK@ADDRESS; or none";
    verb.parameters.push_back(parameter);
  }
  verb.parameters.push_back(
      {"--dry-run", "only show what would change", &InstanceSet::dry_run, Type::kSwitch});
  verb.adapt = &ChooseKindOfSet;
  verb.finish = &FinishSet;
  return Confirmed({.loss = &LossOfEach<&LossOfSet>}, std::move(verb));
}

}  // namespace sf::cli
