// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/rebuild.h"

#include <ctime>

#include "node/base/number.h"
#include "node/base/typed_value.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// The dry run refuses and warns before the question is asked.
Result<ChangeView> TryRebuild(ApiClient& client, const Arguments& given,
                              const endpoints::Operation& endpoint, json body) {
  body[KeyOf(&InstanceRebuild::dry_run)] = true;
  return ParseAnswer<ChangeView>(
      TRY(client.CallForText(endpoint, {Text(given, "instance")}, body)));
}

/// Asks the `question`, and adds what the `change` does to the present disks.
Result<void> ConfirmRebuild(ApiClient& client, const Arguments& given, const ChangeView& change,
                            std::string question) {
  const bool has_other_undo =
      !Has(given, "undo") &&
      TRY(client.Call(endpoints::kGetInstance, {Text(given, "instance")})).undo_until.has_value();
  if (!change.keeps_old_disks.has_value()) {
    if (has_other_undo) question += " --undo can still restore the last guest that started.";
    return Confirm(question);
  }
  question +=
      change.undo_s == 0
          ? " This cannot be undone."
          : fmt::format(" --undo can restore the current disks for up to {}.",
                        AgeInWords(static_cast<double>(std::time(nullptr) - change.undo_s)));
  if (has_other_undo)
    question += " The disks from before the last rebuild will be permanently deleted.";
  return Confirm(question);
}

Result<void> ConfirmFreshDisks(ApiClient& client, const Arguments& given, const json& body) {
  const ChangeView change = TRY(TryRebuild(client, given, endpoints::kRebuildInstance, body));
  const std::string& instance = Text(given, "instance");
  return ConfirmRebuild(client, given, change,
                        fmt::format("All data on the disks of {} will be lost. To keep it: {}.",
                                    instance, WayToKeepData(instance)));
}

Result<void> PrepareFreshDisks(ApiClient& client, const Arguments& given, json& body) {
  if (body.is_object()) TRY(UploadLocalImages(client, body));
  if (MayAsk(given)) TRY(ConfirmFreshDisks(client, given, body));
  // Scripts rebuild routinely, so only an overlap suggests a mistake.
  const auto now = client.Call(endpoints::kGetInstance, {Text(given, "instance")});
  if (now && now->undo_until && IsUnderConstruction(now->state))
    Warn(now->name +
         " is still being rebuilt or restored; another rebuild may delete the disks kept for "
         "--undo");
  SayIfInterrupted(
      "the rebuild continues if the cluster has accepted it. A second rebuild deletes the disks "
      "kept for --undo");
  return {};
}

Result<void> PrepareRestore(ApiClient& client, const Arguments& given, json& body) {
  TRY(AddDiskSize(given, body));
  const std::string& instance = Text(given, "instance");
  const auto dry_run = [&] { return TryRebuild(client, given, endpoints::kRestoreInstance, body); };
  if (MayAsk(given)) {
    const ChangeView change = TRY(dry_run());
    const auto all = TRY(client.Call(endpoints::kListNamedSnapshots, {instance}));
    const NamedSnapshotView& snapshot = all[TRY(PositionOfSnapshot(all, Text(given, "snapshot")))];
    TRY(ConfirmRestore(client, given, change, snapshot));
  }
  return AnnounceRestore(client, given, instance, dry_run);
}

Result<void> PrepareUndo(ApiClient& client, const Arguments& given, json& body) {
  if (MayAsk(given)) {
    const ChangeView change = TRY(TryRebuild(client, given, endpoints::kUndoRebuild, body));
    TRY(ConfirmRebuild(
        client, given, change,
        fmt::format("{} will revert to the disks and settings from before its last rebuild.",
                    Text(given, "instance"))));
  }
  SayIfInterrupted("the undo continues if the cluster has accepted it. A second undo reverses it");
  return {};
}

// If a node lacks the chosen endpoint, sf fails. It never makes another call instead.
Result<void> ChooseKindOfRebuild(Verb& verb, const Arguments& given) {
  const bool is_undo = Has(given, "undo");
  if (!is_undo && !Has(given, "snapshot"))
    return CheckLacks(given, {"disk-size", "placement"},
                      "requires a snapshot: " + WayToKeepData(Text(given, "instance")));
  if (Has(given, "image"))
    return Fail(Code::kInvalid, "specify either an image or --{}, not both",
                is_undo ? "undo" : "snapshot");
  if (!is_undo) {
    verb.calls.front().endpoint = endpoints::kRestoreInstance;
    verb.prepare = &PrepareRestore;
    return {};
  }
  verb.calls.front().endpoint = endpoints::kUndoRebuild;
  verb.prepare = &PrepareUndo;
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

Result<void> ConfirmRestore(ApiClient& client, const Arguments& given, const ChangeView& change,
                            const NamedSnapshotView& snapshot) {
  if (snapshot.flushed == false)
    client.WarnOnce(fmt::format("snapshot {} {}", snapshot.name, kNotFlushed));
  // The typed UUID may be that of a predecessor.
  Arguments current = given;
  if (snapshot.current_instance_uuid) current["instance"] = {*snapshot.current_instance_uuid};
  const char* const since = snapshot.has_run_since
                                ? "The guest has run since then; its changes will be lost."
                                : "The guest has not run since then.";
  return ConfirmRebuild(
      client, current, change,
      fmt::format("{} will be restored to snapshot {}, taken {} ago. {}", Text(given, "instance"),
                  snapshot.name, AgeInWords(snapshot.created_at), since));
}

Result<void> AnnounceRestore(ApiClient& client, const Arguments& given, const std::string& instance,
                             const std::function<Result<ChangeView>()>& dry_run) {
  if (!MayAsk(given) && !instance.empty()) {
    const InstanceView now = TRY(client.Call(endpoints::kGetInstance, {instance}));
    if (now.undo_until && TRY(dry_run()).keeps_old_disks.has_value()) {
      Warn(fmt::format("this deletes the disks that {} had before its last restore or rebuild",
                       now.name));
    }
  }
  SayIfInterrupted(
      "the restore continues if the cluster has accepted it. Check sf instance events before you "
      "repeat it, because a second restore deletes the disks kept for --undo");
  return {};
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
       {"--snapshot", "restore the disks from this named snapshot", &InstanceRestore::snapshot},
       {"--disk-size", "with --snapshot: a larger first disk, in GB or with a unit: 40G"},
       {"-p,--placement NODE", "with --snapshot: the node to run on", &InstanceRestore::placed_on},
       {"--undo", "restore the disks and settings from before the last rebuild", {}, Type::kSwitch},
       YesFlag()});
  verb.prepare = &PrepareFreshDisks;
  verb.adapt = &ChooseKindOfRebuild;
  return Waiting(&AwaitCreation, std::move(verb));
}

std::string WayToKeepData(const std::string& instance) {
  return fmt::format("sf instance snapshot {0} NAME, then sf instance restore {0} NAME", instance);
}

}  // namespace sf::cli
