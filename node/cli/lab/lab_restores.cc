// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_restores.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "node/base/reference.h"
#include "node/cli/output/output.h"
#include "node/cli/verbs/kept_disks.h"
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

/// These are the disks of a deleted instance that the user may want in the place of empty ones.
struct Offer {
  double taken_at = 0;
  std::string instance;  ///< as sf instance restore takes it
  std::string name;
};

/// Returns at least the snapshots of all instances that had this name.
Result<std::vector<NamedSnapshotView>> SnapshotsOfName(ApiClient& client, const std::string& name) {
  const auto all = In<NamedSnapshotQuery>(client.name_space());
  NamedSnapshotQuery query = all;
  query.instance = name;
  auto found = client.Call(endpoints::kFindNamedSnapshots, {}, query);
  if (found) return found;
  if (found.error().code == Code::kNotFound) return std::vector<NamedSnapshotView>();
  // The node refuses a name that several instances had.
  if (found.error().reason != Reason::kInvalid) return found;
  return client.Call(endpoints::kFindNamedSnapshots, {}, all);
}

/// Returns the newest disks of a deleted instance with this name.
Result<std::optional<Offer>> NewestOffer(ApiClient& client, const std::string& name) {
  std::optional<Offer> offer;
  const auto snapshots = TRY(SnapshotsOfName(client, name));
  for (const NamedSnapshotView& one : snapshots) {
    if (one.instance_name == name && !one.current_instance_uuid && one.IsRestorable())
      offer = {one.created_at, InstanceToRestore(one, snapshots), one.name};
  }
  auto query = In<KeptDisksQuery>(client.name_space());
  query.instance = name;
  for (const KeptDisksView& one : TRY(ListKeptDisks(client, query))) {
    if (one.current_instance_uuid || one.is_lab_deleted) continue;
    if (!offer || one.kept_at >= offer->taken_at)
      offer = {one.kept_at, ReferenceTo(one.name_space, one.instance_name), one.name};
  }
  return offer;
}

}  // namespace

Result<std::string> OfferRestores(ApiClient& client, const Plan& plan) {
  std::set<std::string> created;
  for (const LabStep& step : plan.steps) {
    if (step.step.kind == ObjectKind::kInstance && !step.step.uuid) created.insert(step.name);
  }
  std::vector<std::string> sentences;
  for (const std::string& name : created) {
    const auto offer = TRY(NewestOffer(client, name));
    if (!offer) continue;
    sentences.push_back(
        fmt::format("This creates {} with empty disks. To get its data of {} ago instead, first "
                    "run sf instance restore {} {}.",
                    name, AgeInWords(offer->taken_at), offer->instance, offer->name));
  }
  return fmt::to_string(fmt::join(sentences, " "));
}

}  // namespace sf::cli
