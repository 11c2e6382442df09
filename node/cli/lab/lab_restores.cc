// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_restores.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>
#include <vector>

#include "node/base/reference.h"
#include "node/cli/output/output.h"
#include "node/types/codec.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

/// Several deleted instances of one name may each have a snapshot of the same name.
std::string InstanceToRestore(const NamedSnapshotView& snapshot,
                              const std::vector<NamedSnapshotView>& all) {
  const auto namesakes = std::ranges::count_if(all, [&snapshot](const NamedSnapshotView& one) {
    return one.instance_name == snapshot.instance_name && one.name == snapshot.name;
  });
  return namesakes > 1 ? snapshot.instance_uuid
                       : ReferenceTo(snapshot.name_space, snapshot.instance_name);
}

}  // namespace

Result<std::string> OfferRestores(ApiClient& client, const Plan& plan) {
  std::set<std::string> created;
  for (const LabStep& step : plan.steps) {
    if (step.step.kind == ObjectKind::kInstance && !step.step.uuid) created.insert(step.name);
  }
  if (created.empty()) return "";
  std::map<std::string, NamedSnapshotView> newest;
  const auto all = TRY(
      client.Call(endpoints::kFindNamedSnapshots, {}, In<NamedSnapshotQuery>(client.name_space())));
  for (const NamedSnapshotView& one : all) {
    if (created.contains(one.instance_name) && !one.current_instance_uuid && one.IsRestorable())
      newest[one.instance_name] = one;
  }
  std::vector<std::string> offers;
  offers.reserve(newest.size());
  for (const auto& [name, snapshot] : newest) {
    offers.push_back(fmt::format(
        "This creates {} with empty disks. To get its data of {} ago instead, first "
        "run sf instance restore {} {}.",
        name, AgeInWords(snapshot.created_at), InstanceToRestore(snapshot, all), snapshot.name));
  }
  return fmt::to_string(fmt::join(offers, " "));
}

}  // namespace sf::cli
