// SPDX-License-Identifier: Apache-2.0
// sf build runs a command on a fresh machine, and keeps its disk as an image.
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/output/progress.h"
#include "node/cli/run/build_input.h"
#include "node/cli/run/build_recipe.h"
#include "node/cli/run/fresh_machine.h"
#include "node/cli/run/outage.h"
#include "node/cli/run/spooled_run.h"
#include "node/cli/scripts/scripts.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"
#include "node/types/image.h"
#include "node/types/instance.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr std::chrono::minutes kShutdownPatience{5};

Result<void> RunCleanImage(SshSession& ssh, std::vector<std::string> arguments,
                           const SshSession::Streams& streams) {
  arguments.insert(arguments.begin(), ScriptText("clean_image.sh"));
  const std::string script = Script("as_root.sh", arguments);
  std::optional<int> status = TRY(RunSpooled(ssh, script, streams));
  if (!status) status = TRY(ssh.Run(script, streams));
  if (status == 0) return {};
  return Fail(Code::kConflict, "cannot clean up the guest; this requires sudo for user {}",
              ssh.user());
}

/// Returns the keys with which sf logs in, one per line, without their types and comments.
std::string KeysOfJob(const FreshMachine& machine) {
  std::vector<std::string> keys;
  std::istringstream words(machine.keys());
  for (std::string word; words >> word;) {
    if (word.starts_with("AAAA")) keys.push_back(word);
  }
  return fmt::to_string(fmt::join(keys, "\n"));
}

Result<void> PrepareCleaning(const FreshMachine& machine, SshSession& ssh) {
  return RunCleanImage(ssh, {"before", KeysOfJob(machine)},
                       {.input = NoInput(), .output = STDERR_FILENO});
}

/// Whether deleted files on its disk may have secrets. A vendor's image has none.
bool MayHaveSecrets(ApiClient& client, const InstanceView& instance) {
  if (instance.user_data || instance.has_password || instance.disk_spec.empty()) return true;
  const std::string base = instance.disk_spec.front().base.value_or("");
  if (Lowered(base).starts_with("http://") || Lowered(base).starts_with("https://")) return false;
  const auto image = AskImage(client, base);
  return !image || image->kind != ImageKind::kShortName;
}

/// sf cannot connect again after the script, so it also looks for its report on the console.
Result<void> CleanGuest(const Settings& settings, FreshMachine& machine) {
  constexpr int kSearchedBytes = 32 << 10;
  const std::string id = RandomHex(8);
  ApiClient client(settings);
  bool has_reported = false;
  const auto check_console = [&]() -> Result<void> {
    const std::string console = ConsoleEnd(client, machine.guest(), kSearchedBytes);
    has_reported = console.contains(id + " is clean");
    return has_reported ? Fail(Code::kConflict, "the script has ended") : Result<void>();
  };
  auto cleaned = RunCleanImage(
      machine.ssh(),
      {"after", KeysOfJob(machine), id,
       MayHaveSecrets(client, machine.guest().instance) ? "scrub" : ""},
      {.input = NoInput(), .output = STDERR_FILENO, .check_when_broken = check_console});
  return has_reported ? Result<void>() : cleaned;
}

/// Returns the instance when it is off.
Result<InstanceView> ShutDown(ApiClient& client, const FreshMachine& machine) {
  InstanceView instance = machine.guest().instance;
  int attempts = 0;
  const auto asked = OutlastOutage(client, [&] {
    ++attempts;
    return client.Call(endpoints::kShutDownInstance, {instance.uuid});
  });
  // A call whose answer was lost may have switched the guest off.
  if (!asked && (attempts == 1 || asked.error().code != Code::kConflict))
    return std::unexpected(asked.error());
  Progress progress;
  const auto is_off = [&](Elapsed waited) -> Result<bool> {
    TRY(machine.lease().Check());
    if (instance.power_state == PowerState::kOff) return true;
    progress.Show("build", "shutting down");
    if (waited < kShutdownPatience) return false;
    return Fail(Code::kNotReady, "the guest did not shut down within {} minutes",
                kShutdownPatience.count());
  };
  TRY(Watch(client, endpoints::kGetInstance, {instance.uuid}, instance, is_off));
  return instance;
}

/// Asks for a snapshot. If the answer is lost, the list tells whether the call has arrived.
Result<AskedSnapshot> BeginSnapshot(ApiClient& client, const std::string& instance) {
  const auto list = [&] { return client.Call(endpoints::kListSnapshots, {instance}); };
  const std::vector<SnapshotView> earlier = TRY(OutlastOutage(client, list));
  bool is_repeat = false;
  return OutlastOutage(client, [&]() -> Result<AskedSnapshot> {
    if (std::exchange(is_repeat, true)) {
      const std::vector<SnapshotView> present = TRY(list());
      for (const SnapshotView& one : present) {
        if (!std::ranges::contains(earlier, one.blob_uuid, &SnapshotView::blob_uuid))
          return AskedSnapshot{.artifact_uuid = one.uuid, .blob_uuid = one.blob_uuid};
      }
    }
    const auto by_device = TRY(client.Call(endpoints::kTakeSnapshot, {instance}));
    if (!by_device.empty()) return by_device.begin()->second;
    return Fail(Code::kConflict, "the machine has no disk to save as an image");
  });
}

/// Returns kInternal if the snapshot has failed.
Result<void> AwaitDiskCopy(ApiClient& client, const FreshMachine& machine,
                           const AskedSnapshot& asked) {
  std::vector<SnapshotView> all;
  Progress progress;
  const auto is_complete = [&](Elapsed) -> Result<bool> {
    TRY(machine.lease().Check());
    progress.Show("build", "copying the disk");
    const auto taken = std::ranges::find(all, asked.blob_uuid, &SnapshotView::blob_uuid);
    if (taken == all.end()) return false;
    if (taken->state != SnapshotState::kError) return taken->state == SnapshotState::kCreated;
    return Fail(Code::kInternal, "the snapshot failed: {}", taken->error_message.value_or(""));
  };
  return Watch(client, endpoints::kListSnapshots, {machine.guest().instance.uuid}, all,
               is_complete);
}

// A snapshot fails if its node restarts. The guest is off, so the next one has the same content.
Result<void> SnapshotAndName(ApiClient& client, const FreshMachine& machine,
                             const std::string& name, const json& metadata) {
  constexpr int kAttempts = 3;
  for (int attempt = 1;; ++attempt) {
    const AskedSnapshot asked = TRY(BeginSnapshot(client, machine.guest().instance.uuid));
    const ImageAdd image{.blob_uuid = asked.blob_uuid, .metadata = metadata};
    auto done = AwaitDiskCopy(client, machine, asked);
    if (done) done = OutlastOutage(client, [&] { return NameImage(client, name, image); });
    DeleteInterimArtifact(client, asked.artifact_uuid);
    if (done || done.error().code != Code::kInternal || attempt == kAttempts) return done;
  }
}

/// Returns whether `image` belongs to this namespace, and the same recipe has made it.
Result<bool> IsRepeat(ApiClient& client, const ImageView& image, const BuildRecipe& recipe) {
  if (image.name_space != client.name_space() || !image.blob_uuid) return false;
  return TRY(client.Call(endpoints::kBlobMetadata.get, {*image.blob_uuid}))[kRecipeKey] ==
         recipe.Digest();
}

Outcome Announce(const std::string& answer, Style style, const std::string& line) {
  return {style == Style::kJson ? Render(Nothing(), style, answer) : line + "\n"};
}

std::string OriginOf(const Job& job, const InstanceView& instance) {
  std::string base = Text(job.given, "image");
  if (base.empty() && !instance.disk_spec.empty())
    base = instance.disk_spec.front().base.value_or("");
  return kBuiltFrom + WithoutQueries(base);
}

Result<Outcome> Build(ApiClient& client, const Arguments& given, Style style) {
  const std::string& name = Text(given, "result");
  Job job = TRY(ReadJob(given, "build"));
  job.digests_all = true;
  BuildInput input;
  if (!Has(given, "command") && ::isatty(STDIN_FILENO) != 1)
    return Fail(Code::kInvalid,
                "no command specified, and an interactive shell requires a terminal");
  TRY(CheckNewImageName(client, name));
  BuildRecipe recipe = TRY(BuildRecipe::Read(client, job));
  std::string answer;
  // Nothing can tell whether a person would type the same into a shell again, and only a command
  // that runs makes the files of --out.
  if (Has(given, "command") && !Has(given, "fresh") && job.out.empty()) {
    recipe.UseInput(input.Expected());
    const auto present = AskImage(client, name, &answer);
    if (!present && present.error().code != Code::kNotFound)
      return std::unexpected(present.error());
    if (present && TRY(IsRepeat(client, *present, recipe))) {
      return Announce(
          answer, style,
          fmt::format("{} is unchanged; it was built {} ago (use --fresh to rebuild it)",
                      present->name, AgeInWords(present->created_at.value_or(0))));
    }
  }

  const HeldInterruption held(job.keep ? "keeping the machine" : "deleting the machine");
  const auto machine = TRY(FreshMachine::Start(client, job));
  const int descriptor = TRY(input.Open());
  const JobEnd end =
      TRY(machine->RunJob(descriptor, std::bind_front(PrepareCleaning, std::cref(*machine))));
  TRY(HeldInterruption::Check());
  if (end.status != 0) {
    fmt::print(stderr, "sf: the command exited with status {}; image {} was not changed\n",
               end.status, name);
    return Outcome{.text = {}, .status = end.status};
  }
  recipe.UseInput(input.Close());
  if (Has(given, "in")) recipe.UseFiles(end.sent);
  TRY(CleanGuest(client.settings(), *machine));
  machine->Disconnect();
  const InstanceView instance = TRY(ShutDown(client, *machine));
  recipe.UseBasesOf(instance);
  TRY(SnapshotAndName(client, *machine, name,
                      {{kOriginKey, OriginOf(job, instance)}, {kRecipeKey, recipe.Digest()}}));
  const ImageView image =
      TRY(OutlastOutage(client, [&] { return AskImage(client, name, &answer); }));
  for (const std::string& group : image.groups)
    Hint(fmt::format("to update the group's members to the new image: sf group roll {}", group));
  const std::string size = BytesInWords(static_cast<double>(image.size.value_or(0)));
  return Announce(answer, style, fmt::format("Built image {} ({}).", image.name, size));
}

}  // namespace

Verb BuildCommand() {
  std::vector<Parameter> parameters = JobParameters();
  parameters.insert(parameters.begin(), {"result", "the name of the new image"});
  parameters.push_back({"--fresh", "build even if nothing has changed", {}, Type::kSwitch});
  Verb verb =
      MakeVerb("build", endpoints::kCreateInstance,
               "Run a command on a fresh machine, and save its disk as an image. The build is "
               "skipped if the base, command, files and settings are unchanged.",
               "build ci debian:13 --in setup -- sh install.sh", Nothing(), std::move(parameters));
  verb.run = &Build;
  verb.failure = kJobFailed;
  return verb;
}

}  // namespace sf::cli
