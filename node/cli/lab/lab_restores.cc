// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_restores.h"

#include <fmt/ranges.h>

#include <map>
#include <set>
#include <vector>

#include "node/base/reference.h"
#include "node/cli/output/output.h"
#include "node/types/codec.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {

Result<std::string> OfferRestores(ApiClient& client, const Plan& plan) {
  std::set<std::string> created;
  for (const LabStep& step : plan.steps) {
    if (step.step.kind == ObjectKind::kInstance && !step.step.uuid) created.insert(step.name);
  }
  if (created.empty()) return "";
  std::map<std::string, NamedSnapshotView> newest;
  for (const NamedSnapshotView& one : TRY(client.Call(
           endpoints::kFindNamedSnapshots, {}, In<NamedSnapshotQuery>(client.name_space())))) {
    if (created.contains(one.instance_name) && !one.current_instance_uuid && one.IsRestorable())
      newest[one.instance_name] = one;
  }
  std::vector<std::string> offers;
  offers.reserve(newest.size());
  for (const auto& [name, snapshot] : newest) {
    offers.push_back(
        fmt::format("This creates {} with empty disks. To get its data of {} ago instead, first "
                    "run sf instance restore {} {}.",
                    name, AgeInWords(snapshot.created_at), ReferenceTo(snapshot.name_space, name),
                    snapshot.name));
  }
  return fmt::to_string(fmt::join(offers, " "));
}

}  // namespace sf::cli
