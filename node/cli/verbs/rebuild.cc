// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/rebuild.h"

#include <ctime>

#include "node/base/number.h"
#include "node/base/typed_value.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// The dry run refuses and warns before the question is asked.
Result<std::string> LossOfRebuild(ApiClient& client, const Target& target) {
  const std::string& instance = Text(target.given, "instance");
  const bool is_undo = Has(target.given, "undo");
  const endpoints::Operation& rebuild = endpoints::kRebuildInstance;
  json trial = target.body;
  trial[KeyOf(&InstanceRebuild::dry_run)] = true;
  const auto change = TRY(ParseAnswer<ChangeView>(
      TRY(client.CallForText(is_undo ? endpoints::kUndoRebuild : rebuild, {instance}, trial))));
  return LossOfReplacement(
      client, target.given, instance, change,
      is_undo ? instance + " will revert to the disks and settings from before its last rebuild."
              : fmt::format("All data on the disks of {} will be lost. To keep it: {}.", instance,
                            WayToKeepData(instance)));
}

Result<void> PrepareRebuild(ApiClient& client, const Arguments& /*given*/, json& body) {
  return body.is_object() ? UploadLocalImages(client, body) : Result<void>();
}

Result<void> ChooseKindOfRebuild(Verb& verb, const Arguments& given) {
  const bool is_undo = Has(given, "undo");
  if (!is_undo && !Has(given, "snapshot"))
    return CheckLacks(given, {"disk-size", "placement"},
                      "requires a snapshot: " + WayToKeepData(Text(given, "instance")));
  if (Has(given, "image"))
    return Fail(Code::kInvalid, "specify either an image or --{}, not both",
                is_undo ? "undo" : "snapshot");
  if (!is_undo) {
    verb = *FindVerb(*FindNoun("instance"), "restore");
    return {};
  }
  verb.calls = {endpoints::kUndoRebuild};
  return CheckLacks(given, {"snapshot", "cpus", "memory", "disk-size", "placement"},
                    "cannot be used with --undo, which restores the previous settings");
}

}  // namespace

Result<void> AddDiskSize(const Arguments& given, json& body) {
  if (Has(given, "disk-size"))
    body[KeyOf(&InstanceRestore::disk_size_gb)] =
        TRY(Size("disk-size", Text(given, "disk-size"), kGigabyte));
  return {};
}

Result<std::string> LossOfReplacement(ApiClient& client, const Arguments& given,
                                      const std::string& instance, const ChangeView& change,
                                      std::string effect) {
  const InstanceView now = TRY(client.Call(endpoints::kGetInstance, {instance}));
  const bool has_other_undo = now.undo_until && !Has(given, "undo");
  const bool replaces_disks = change.keeps_old_disks.has_value();
  // Once it is built, which may be at any moment, its own disks become the undo.
  const bool loses_undo = has_other_undo && (replaces_disks || IsUnderConstruction(now.state));
  const bool is_final = replaces_disks && change.undo_s == 0;
  if (!loses_undo && !is_final && !MayAsk(given)) return "";
  if (is_final) {
    effect += " This cannot be undone.";
  } else if (replaces_disks) {
    effect += fmt::format(" --undo can restore the current disks for up to {}.",
                          AgeInWords(static_cast<double>(std::time(nullptr) - change.undo_s)));
  }
  if (loses_undo) {
    effect += " The disks from before the last rebuild will be permanently deleted.";
  } else if (has_other_undo) {
    effect += " --undo can still restore the last guest that started.";
  }
  return effect;
}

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
       Hidden<Parameter>({"--snapshot", "the same as sf instance restore INSTANCE SNAPSHOT"}),
       Hidden<Parameter>({"--disk-size", "with --snapshot: a larger first disk"}),
       Hidden<Parameter>({"-p,--placement NODE", "with --snapshot: the node to run on"}),
       {"--undo",
        "restore the disks and settings from before the last rebuild",
        {},
        Type::kSwitch}});
  verb.adapt = &ChooseKindOfRebuild;
  verb.prepare = &PrepareRebuild;
  return Confirmed({.loss = &LossOfEach<&LossOfRebuild>, .binds_scripts = true},
                   Waiting<&AwaitCreation>(std::move(verb)));
}

std::string WayToKeepData(const std::string& instance) {
  return fmt::format("sf instance snapshot {0} NAME, then sf instance restore {0} NAME", instance);
}

}  // namespace sf::cli
