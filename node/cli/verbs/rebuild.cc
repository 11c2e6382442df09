// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/rebuild.h"

#include "node/cli/args/confirmation.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/cli/verbs/kept_disks.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// The undo of a deletion needs no question, unless it would start older disks.
Result<std::string> DescribeUndo(ApiClient& client, const std::string& instance,
                                 const ChangeView& change) {
  auto kept = TRY(KeptDisksOf(client, instance));
  std::erase_if(kept, [](const KeptDisksView& one) { return one.name.starts_with(kAfterMove); });
  if (kept.empty()) return Fail(Code::kConflict, "the disks of {} are no longer kept", instance);
  const KeptDisksView& newest = kept.back();
  if (change.verdict == ChangeVerdict::kCreate && newest.name.starts_with("deleted-")) return "";
  return fmt::format("{} will revert to the disks {}, from {} ago, with their settings.{}",
                     instance, newest.name, AgeInWords(newest.kept_at), FateOfPresentDisks(change));
}

/// The dry run refuses and warns before the question is asked.
Result<std::string> LossOfRebuild(ApiClient& client, const Target& target) {
  const std::string& instance = Text(target.given, "instance");
  const bool is_undo = Has(target.given, "undo");
  const endpoints::Operation& rebuild = endpoints::kRebuildInstance;
  json trial = target.body;
  trial[KeyOf(&InstanceRebuild::dry_run)] = true;
  const auto change = TRY(ParseAnswer<ChangeView>(
      TRY(client.CallForText(is_undo ? endpoints::kUndoRebuild : rebuild, {instance}, trial))));
  if (is_undo) return DescribeUndo(client, instance, change);
  const bool resizes = Has(target.given, "cpus") || Has(target.given, "memory");
  return fmt::format("All data on the disks of {0} will be lost. To keep it: {1}.{2}", instance,
                     resizes ? "sf instance set " + instance
                             : fmt::format("sf instance snapshot {} NAME", instance),
                     FateOfPresentDisks(change));
}

Result<void> PrepareRebuild(ApiClient& client, const Arguments& /*given*/, json& body) {
  return body.is_object() ? UploadLocalImages(client, body) : Result<void>();
}

Result<void> ChooseKindOfRebuild(Verb& verb, const Arguments& given) {
  if (!Has(given, "undo")) return {};
  if (Has(given, "image"))
    return Fail(Code::kInvalid, "specify either an image or --undo, not both");
  verb.calls = {endpoints::kUndoRebuild};
  // sf instance restore --undo also comes here, with its flags.
  return CheckLacks(given, {"cpus", "memory", "disk-size", "placement"},
                    "cannot be used with --undo, which restores the previous settings");
}

}  // namespace

Verb RebuildVerb(View view) {
  Verb verb = MakeVerb(
      "rebuild", endpoints::kRebuildInstance,
      "Replace the disks of an instance with fresh or earlier ones. It keeps its name, addresses "
      "and ports.",
      "rebuild web1 debian:13 --memory 2G", std::move(view),
      {{"instance", "its name or UUID"},
       {"[image]", "image for the first disk (default: the current image)",
        &InstanceRebuild::image},
       {"--cpus COUNT", "virtual CPUs", &InstanceRebuild::cpus, Type::kNumber},
       {"--memory SIZE", "in MB, or with a unit: 2G", &InstanceRebuild::memory, Type::kMegabytes},
       {"--undo", "the same as sf instance restore --undo", {}, Type::kSwitch},
       PurgeFlag()});
  verb.adapt = &ChooseKindOfRebuild;
  verb.prepare = &PrepareRebuild;
  return Confirmed({.loss = &LossOfEach<&LossOfRebuild>}, Waiting<&AwaitCreation>(std::move(verb)));
}

}  // namespace sf::cli
