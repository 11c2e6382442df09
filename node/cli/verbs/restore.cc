// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/restore.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>

#include "node/base/number.h"
#include "node/base/reference.h"
#include "node/base/typed_value.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/output/present.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/instance_request.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/cli/verbs/kept_disks.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/cli/verbs/snapshot_waits.h"
#include "node/cli/verbs/tags.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/restore.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using NamedSnapshots = std::vector<NamedSnapshotView>;

const Verb& InstanceVerb(std::string_view name) { return *FindVerb(*FindNoun("instance"), name); }

/// Returns, by device, the images of the unnamed snapshots that are newer than all named ones.
std::map<std::string, std::string> NewerUnnamed(const NamedSnapshots& all) {
  std::map<std::string, std::string> images;
  for (auto one = all.rbegin(); one != all.rend() && one->IsUnnamed(); ++one) {
    for (const SnapshotDiskView& disk : one->disks)
      images.emplace(disk.device, "sf://snapshot/" + one->artifact_uuid);
  }
  return images;
}

/// The name of a living instance hides deleted ones. Returns advice if one of those has a snapshot,
/// and otherwise an empty text.
std::string AdviceOnNamesake(ApiClient& client, const std::string& instance) {
  const auto now = client.Call(endpoints::kGetInstance, {instance});
  if (!now) return "";
  const NamedSnapshots all =
      client.Call(endpoints::kFindNamedSnapshots, {}, In<NamedSnapshotQuery>(now->name_space))
          .value_or(NamedSnapshots());
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](const NamedSnapshotView& one) {
    return one.instance_name == now->name && !one.current_instance_uuid && one.IsRestorable();
  });
  if (found == all.rend()) return "";
  return fmt::format(
      "; a deleted instance named {0} has the snapshot {1}: sf instance restore {2} {1} --as "
      "{0:.59}-old",
      now->name, found->name, found->instance_uuid);
}

/// An older snapshot must not silently take the place of the one that the user has just made.
Result<NamedSnapshotView> NewestSnapshot(ApiClient& client, const std::string& instance,
                                         NamedSnapshots named) {
  const auto unnamed = NewerUnnamed(named);
  std::erase_if(named, std::mem_fn(&NamedSnapshotView::IsUnnamed));
  if (!unnamed.empty()) {
    std::string advice = "sf instance create NAME";
    for (const auto& [device, image] : unnamed) advice += " --disk " + image;
    // A rebuild would blank all other disks.
    const auto now = client.Call(endpoints::kGetInstance, {instance});
    if (now && !IsEnding(now->state) && now->disk_spec.size() == 1)
      advice = fmt::format("sf instance rebuild {} {}", instance, unnamed.begin()->second);
    if (!named.empty())
      advice += fmt::format("; for the last named one: sf instance restore {} {}", instance,
                            named.back().name);
    return Fail(
        Code::kConflict,
        "the newest snapshot of {} is unnamed, so it can only be used as an image; to use it: {}",
        instance, advice);
  }
  if (named.empty()) {
    std::string advice = AdviceOnNamesake(client, instance);
    if (advice.empty())
      advice = fmt::format("; to take one: sf instance snapshot {} NAME", instance);
    return Fail(Code::kNotFound, "{} has no snapshot{}", instance, advice);
  }
  // The user did not ask for a scheduled snapshot, and a lost node never finishes it.
  while (named.size() > 1 && named.back().is_scheduled &&
         named.back().state != SnapshotState::kCreated)
    named.pop_back();
  const auto good =
      std::find_if(named.rbegin(), named.rend(), std::mem_fn(&NamedSnapshotView::IsRestorable));
  if (const auto& error = named.back().error_message; error && good != named.rend()) {
    return Fail(Code::kConflict,
                "the newest snapshot, {}, cannot be restored ({}); for the newest good one: sf "
                "instance restore {} {}",
                named.back().name, *error, instance, good->name);
  }
  fmt::print(stderr, "sf: using the newest snapshot, {}, taken {} ago\n",
             Printable(named.back().name), AgeInWords(named.back().created_at));
  return named.back();
}

/// Waits for the snapshot if it is under way.
Result<NamedSnapshotView> ChooseSnapshot(ApiClient& client, const std::string& instance,
                                         const std::optional<std::string>& name) {
  const NamedSnapshots all = TRY(SnapshotsOf(client, instance, name));
  const NamedSnapshotView chosen =
      name ? all[TRY(PositionOfSnapshot(all, *name))] : TRY(NewestSnapshot(client, instance, all));
  if (chosen.IsUnnamed())
    return Fail(Code::kConflict, "{} is unnamed, so it can only be used as an image", chosen.name);
  if (chosen.name_space != client.name_space())
    Hint(fmt::format("instance {} belongs to namespace {}", chosen.instance_name,
                     chosen.name_space));
  std::string text = JsonText(ToApi(chosen));
  TRY(AwaitNamedSnapshot(client, text));
  return ParseAnswer<NamedSnapshotView>(text);
}

/// The disks from which an instance is restored or cloned: a snapshot, or kept disks.
struct Source {
  std::string uuid;
  std::string instance_name;
  bool replaces_instance = false;
  std::string effect;  ///< what a restore does to an existing instance, after its name
  std::optional<NamedSnapshotView> snapshot = {};
};

Source SourceOf(const KeptDisksView& kept) {
  return {kept.uuid, kept.instance_name, kept.current_instance_uuid.has_value(),
          fmt::format("will revert to the disks {}, with their settings.", kept.name)};
}

Source SourceOf(const NamedSnapshotView& snapshot) {
  std::string effect =
      fmt::format("will be restored to snapshot {}, taken {} ago. {}", snapshot.name,
                  AgeInWords(snapshot.created_at),
                  snapshot.has_run_since ? "The guest has run since then; its changes will be lost."
                                         : "The guest has not run since then.");
  if (snapshot.flushed == false) effect += fmt::format(" The snapshot {}.", kNotFlushed);
  return {snapshot.artifact_uuid, snapshot.instance_name,
          snapshot.current_instance_uuid.has_value(), effect, snapshot};
}

/// Without a name, it takes the newest snapshot, and only mentions kept disks.
Result<Source> ChooseSource(ApiClient& client, const std::string& instance,
                            const std::optional<std::string>& name) {
  if (name) {
    const auto kept = TRY(FindKeptDisks(client, instance, *name));
    return kept ? SourceOf(*kept) : SourceOf(TRY(ChooseSnapshot(client, instance, name)));
  }
  auto newest = ChooseSnapshot(client, instance, name);
  const std::string mention = MentionKeptDisks(client, instance);
  if (!mention.empty() && newest) Hint(mention);
  if (!mention.empty() && !newest && newest.error().code == Code::kNotFound)
    newest.error().message +=
        fmt::format("; to get its kept disks back: sf instance restore {} --undo", instance);
  return SourceOf(TRY(std::move(newest)));
}

const endpoints::Operation& RestoreEndpointOf(const Source& source) {
  if (source.snapshot) return endpoints::kRestoreSnapshot;
  return endpoints::kRestoreKeptDisks;
}

Result<Outcome> StartFrom(ApiClient& client, const endpoints::Operation& endpoint,
                          const Source& source, const json& body, Style style,
                          const Tags& tags = {}) {
  const std::string first = TRY(client.CallForText(endpoint, {source.uuid}, body));
  if (!tags.empty()) {
    const auto made = TRY(ParseAnswer<InstanceView>(first));
    if (const auto tagged = client.Call(endpoints::kChangeTags, {made.uuid}, {.add = tags});
        !tagged)
      return Fail(tagged.error().code, "{} was created, but did not get its tags: {}", made.name,
                  tagged.error().message);
  }
  std::string answer = first;
  TRY(source.snapshot ? AwaitInstanceFrom(client, *source.snapshot, answer)
                      : Await<&AwaitCreation>(client, {}, answer));
  if (body.contains("password")) TRY(KeepPassword(first, answer));
  return Outcome{TRY(Present(client, InstanceVerb("restore").view, style, answer))};
}

/// The dry run refuses and warns before the question is asked.
Result<void> ConfirmRestore(ApiClient& client, const Arguments& given, const Source& source,
                            json body) {
  if (!source.replaces_instance || !MayAsk(given)) return {};
  body[KeyOf(&SnapshotRestore::dry_run)] = true;
  const auto change = TRY(ParseAnswer<ChangeView>(
      TRY(client.CallForText(RestoreEndpointOf(source), {source.uuid}, body))));
  if (change.verdict == ChangeVerdict::kCreate) return {};
  return Confirm(
      fmt::format("{} {}{}", Text(given, "instance"), source.effect, FateOfPresentDisks(change)));
}

Result<void> AddDiskSize(const Arguments& given, json& body) {
  if (Has(given, "disk-size"))
    body[KeyOf(&InstanceRestore::disk_size_gb)] =
        TRY(Size("disk-size", Text(given, "disk-size"), kGigabyte));
  return {};
}

Result<Outcome> Restore(ApiClient& client, const Arguments& given, Style style) {
  json body = TRY(BodyOf(InstanceVerb("restore"), given));
  TRY(AddDiskSize(given, body));
  std::optional<std::string> name;
  if (Has(given, "name")) name = Text(given, "name");
  const Source source = TRY(ChooseSource(client, Text(given, "instance"), name));
  if (!source.snapshot) {
    TRY(CheckLacks(
        given, {"disk-size", "placement"},
        "cannot be used with kept disks; restore them first, and then a snapshot of them"));
  }
  // If somebody else restores a deleted instance meanwhile, the node refuses to replace that.
  body[KeyOf(&SnapshotRestore::replace)] = source.replaces_instance;
  TRY(ConfirmRestore(client, given, source, body));
  auto restored = StartFrom(client, RestoreEndpointOf(source), source, body, style);
  if (!restored && restored.error().reason == Reason::kMustReplace)
    restored.error().message = "another request has just restored " + source.instance_name;
  return restored;
}

Result<void> ChooseKindOfRestore(Verb& verb, const Arguments& given) {
  if (Has(given, "name")) TRY(CheckLacks(given, {"undo"}, "cannot be used with a snapshot name"));
  if (!Has(given, "undo")) return {};
  TRY(CheckLacks(given, {"as", "stopped"},
                 "cannot be used with --undo; name the disks instead, as sf instance snapshots "
                 "--kept lists them"));
  verb = InstanceVerb("rebuild");
  return verb.adapt(verb, given);
}

Result<Outcome> CloneFromSnapshot(ApiClient& client, const Arguments& given, Style style) {
  Verb flags = InstanceVerb("create");
  flags.body = &InstanceChange;
  json body = TRY(BodyOf(flags, given));
  const Tags tags = TRY(NewTagsIn(given, "tag"));
  TRY(AddDiskSize(given, body));
  body.erase("namespace");  // The snapshot is looked up there.
  if (!Has(given, "password")) body.erase("password");
  const std::string& source = Text(given, "snapshot");
  const std::size_t slash = source.rfind('/');
  const std::string owner = source.substr(0, source.find('/'));
  if (owner.size() < slash && Has(given, "namespace") && Text(given, "namespace") != owner) {
    return Fail(Code::kInvalid,
                "a clone stays in the namespace of its snapshot, {}; to copy the disks to {}, run "
                "sf image download {} DIRECTORY/, and create an instance from the files",
                owner, Text(given, "namespace"), source);
  }
  const Source disks = TRY(ChooseSource(client, source.substr(0, slash), source.substr(slash + 1)));
  if (!body.contains("ssh_key")) TRY(AddOwnKey(body));
  return StartFrom(client, disks.snapshot ? endpoints::kCloneSnapshot : endpoints::kCloneKeptDisks,
                   disks, body, style, tags);
}

Result<void> ChooseKindOfCreation(Verb& verb, const Arguments& given) {
  if (!Has(given, "snapshot"))
    return CheckLacks(given, {"disk-size"},
                      "requires --snapshot; for an image, use --disk SIZE@IMAGE");
  if (Has(given, "image"))
    return Fail(Code::kInvalid, "specify either an image or --snapshot, not both");
  if (!Text(given, "snapshot").contains('/'))
    return Fail(Code::kInvalid,
                "--snapshot expects INSTANCE/SNAPSHOT; sf instance snapshots lists them");
  const std::set<std::string> allowed = {"name",        "snapshot",     "cpus",       "memory",
                                         "disk-size",   "placement",    "floated",    "network",
                                         "networkspec", "sshkey",       "sshkeydata", "password",
                                         "no-password", "delete-after", "namespace",  "yes",
                                         "no-yes",      "tag",          "ports"};
  for (const auto& [flag, values] : given) {
    if (!allowed.contains(flag))
      return Fail(Code::kInvalid,
                  "--{} cannot be used with --snapshot: a clone uses the snapshot's settings",
                  flag);
  }
  verb.body = nullptr;
  verb.prepare = nullptr;
  verb.run = &CloneFromSnapshot;
  return {};
}

}  // namespace

Verb RestoreVerb(View view) {
  Verb verb = MakeVerb(
      "restore", endpoints::kRestoreSnapshot,
      "Restore an instance from a snapshot or from kept disks, even if the instance was deleted.",
      "restore web1 before", std::move(view),
      {{"instance", "its name or UUID"},
       {"[name]", "name of a snapshot or of kept disks (default: the newest snapshot)"},
       {"--cpus COUNT", "virtual CPUs", &SnapshotRestore::cpus, Type::kNumber},
       {"--memory SIZE", "in MB, or with a unit: 2G", &SnapshotRestore::memory_mb,
        Type::kMegabytes},
       {"--disk-size", "a larger first disk, in GB or with a unit: 40G"},
       {"-p,--placement NODE", "the node to run on", &SnapshotRestore::placed_on},
       {"--stopped", "leave the instance powered off", &SnapshotRestore::stopped, Type::kSwitch},
       {"--as NAME", "a new name for a deleted instance", &SnapshotRestore::name},
       {"--undo", "undo the last deletion, rebuild or restore", {}, Type::kSwitch},
       PurgeFlag(),
       YesFlag()});
  verb.calls.insert(verb.calls.end(), {endpoints::kRestoreKeptDisks, endpoints::kUndoRebuild});
  verb.run = &Restore;
  verb.adapt = &ChooseKindOfRestore;
  return verb;
}

Verb WithCloning(Verb create) {
  create.parameters.push_back(
      {"--snapshot",
       "INSTANCE/SNAPSHOT: create a clone of a snapshot or of kept disks, with their settings"});
  create.parameters.push_back(
      {"--disk-size", "with --snapshot: a larger first disk, in GB or with a unit: 40G"});
  create.adapt = &ChooseKindOfCreation;
  return create;
}

}  // namespace sf::cli
