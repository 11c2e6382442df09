// SPDX-License-Identifier: Apache-2.0
// sf build runs a command on a fresh machine, and keeps its disk as an image.
#include <unistd.h>

#include <chrono>
#include <functional>
#include <optional>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "node/base/text.h"
#include "node/cli/output/progress.h"
#include "node/cli/run/build_input.h"
#include "node/cli/run/build_recipe.h"
#include "node/cli/run/fresh_machine.h"
#include "node/cli/verbs/stored_images.h"
#include "node/types/instance.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// This key of a blob's metadata holds the digest of the build that made the blob.
constexpr const char* kRecipeKey = "build";
constexpr std::chrono::minutes kShutdownPatience{5};

/// Root runs this. $1 is the working folder, and the other arguments are the keys of the builder.
/// Only cloud-init is sure to make new host keys, so other images keep those of OpenSSH.
/// `cloud-init clean` would also delete the scripts that the build has installed for later boots.
constexpr std::string_view kCleanScript = R"sh(set -e
PATH=$PATH:/usr/local/sbin:/usr/sbin:/sbin
rm -rf "$1"
shift
if command -v cloud-init >/dev/null && test -d /run/cloud-init; then
  test -e /run/cloud-init/result.json || cloud-init status --wait >/dev/null || true
  scripts=/var/lib/cloud/scripts aside=/var/lib/cloud-scripts.$$
  if test -d $scripts; then mv $scripts $aside; fi
  cloud-init clean --logs
  if test -d $aside; then rm -rf $scripts; mv $aside $scripts; fi
  rm -f /etc/ssh/ssh_host_*
fi
for home in $(cut -d: -f6 /etc/passwd | sort -u); do
  file=$home/.ssh/authorized_keys
  test -f "$file" || continue
  for key; do
    others=$(grep -vF -e "$key" "$file" || true)
    printf '%s\n' "$others" >"$file"
  done
done
rm -f /var/lib/systemd/random-seed /var/lib/systemd/credential.secret /var/lib/dhcp/*.leases \
  /var/lib/dhcpcd/*.lease /var/lib/dhcpcd/duid /var/lib/dhcpcd/secret /etc/dropbear/*_host_key
test -h /var/lib/dbus/machine-id || rm -f /var/lib/dbus/machine-id
if test -s /etc/machine-id; then
  rm -rf "/var/log/journal/$(cat /etc/machine-id)"
  umount /etc/machine-id 2>/dev/null || true
  : >/etc/machine-id
fi
sync
fstrim -a 2>/dev/null || true)sh";

/// Removes everything that would let the builder log in, or give all instances of the image the
/// same identity.
Result<void> CleanGuest(FreshMachine& machine) {
  std::string keys;
  std::istringstream words(machine.keys() + "\n" + TextAt(machine.guest().instance, "ssh_key"));
  for (std::string word; words >> word;) {
    if (word.starts_with("AAAA")) keys += " " + ShellQuoted(word);
  }
  const std::string script = fmt::format(R"sh(as_root=
if test "$(id -u)" != 0; then
  if command -v sudo >/dev/null; then as_root='sudo -n'; else as_root='doas -n'; fi
fi
$as_root sh -c {} sh "$PWD/work"{})sh",
                                         ShellQuoted(kCleanScript), keys);
  if (TRY(machine.ssh().Run(script, {.input = NoInput(), .output = STDERR_FILENO})) == 0) return {};
  return Fail(Code::kConflict, "the guest could not be cleaned; its user {} needs sudo for that",
              machine.ssh().user());
}

/// Asks for `path` until `is_done` accepts the answer.
Result<json> AskUntil(ApiClient& client, const LeasedMachine& lease, const std::string& path,
                      const char* state, const std::function<Result<bool>(const json&)>& is_done) {
  Progress progress(client);
  for (const Backoff waiting;;) {
    auto answer = client.Ask("GET", path);
    if (!answer && answer.error().code != Code::kUnavailable) return answer;
    if (answer && TRY(is_done(*answer))) return answer;
    progress.Show({{"name", "build"}, {"state", state}});
    TRY(waiting.Pause());
    TRY(lease.Check());
  }
}

/// Returns the instance when it is off.
Result<json> ShutDown(ApiClient& client, const LeasedMachine& lease) {
  TRY(client.Call("POST", lease.path() + "/poweroffsoft"));
  const Backoff waiting;
  return AskUntil(client, lease, lease.path(), "shutting down",
                  [&](const json& instance) -> Result<bool> {
                    if (FromName<PowerState>(TextAt(instance, "power_state")) == PowerState::kOff)
                      return true;
                    if (waiting.elapsed() < kShutdownPatience) return false;
                    return Fail(Code::kNotReady, "the guest has not shut down within {} minutes",
                                kShutdownPatience.count());
                  });
}

Result<void> SnapshotAndName(ApiClient& client, const LeasedMachine& lease, const std::string& name,
                             const json& metadata) {
  const std::string path = lease.path() + "/snapshot";
  const json asked = TRY(client.Ask("POST", path));
  if (asked.empty()) return Fail(Code::kConflict, "the machine has no disk that could be kept");
  const std::string blob = TextAt(asked.front(), "blob_uuid");
  const auto is_taken = [&blob](const json& snapshots) -> Result<bool> {
    for (const json& one : snapshots) {
      if (TextAt(one, "blob_uuid") != blob) continue;
      if (TextAt(one, "state") != "error") return TextAt(one, "state") == "created";
      return Fail(Code::kConflict, "the snapshot has failed: {}", TextAt(one, "error_message"));
    }
    return false;
  };
  const auto taken = AskUntil(client, lease, path, "copying the disk", is_taken);
  auto named = taken ? NameBlob(client, name, blob, metadata) : tl::unexpected(taken.error());
  DeleteInterimArtifact(client, TextAt(asked.front(), "artifact_uuid"));
  return named;
}

/// Returns the image `name` of this namespace, if the same recipe has made it.
Result<std::optional<json>> FindRepeat(ApiClient& client, const std::string& name,
                                       const BuildRecipe& recipe) {
  const auto image = AskImage(client, name);
  if (!image && image.error().code != Code::kNotFound) return tl::unexpected(image.error());
  if (!image || TextAt(*image, "namespace") != client.name_space()) return std::optional<json>();
  const json metadata =
      TRY(client.Ask("GET", fmt::format("/blobs/{}/metadata", TextAt(*image, "blob_uuid"))));
  return TextAt(metadata, kRecipeKey) == recipe.Digest() ? std::optional<json>(*image)
                                                         : std::optional<json>();
}

Outcome Announce(const json& answer, Style style, const std::string& what) {
  if (style == Style::kJson) return {Render(Nothing(), style, ToText(answer))};
  return {fmt::format("{} {}\n", TextAt(answer, "name"), what)};
}

std::string OriginOf(const Job& job, const json& instance) {
  const std::string typed = Text(job.given, "image");
  return "built from " +
         WithoutQueries(typed.empty() ? TextAt(instance.at("disk_spec").front(), "base") : typed);
}

Result<Outcome> Build(ApiClient& client, const Arguments& given, Style style) {
  const std::string& name = Text(given, "result");
  Job job = TRY(ReadJob(given, "build"));
  job.digests_all = true;
  BuildInput input;
  if (!Has(given, "command") && ::isatty(STDIN_FILENO) != 1)
    return Fail(Code::kInvalid, "name a command; a shell in its place needs a terminal");
  TRY(CheckImageName(client, name));
  BuildRecipe recipe = TRY(BuildRecipe::Read(client, job));
  // Nothing can tell whether a person would type the same into a shell again.
  if (Has(given, "command") && !Has(given, "fresh")) {
    recipe.UseInput(input.Expected());
    if (const auto repeat = TRY(FindRepeat(client, name, recipe))) {
      if (input.IsIdle())
        Warn("standard input has sent nothing yet, and is not compared; a file would be");
      if (!job.out.empty()) Warn("--out gets nothing, because no command has run");
      return Announce(*repeat, style,
                      fmt::format("is unchanged; it was built {} ago (--fresh builds it again)",
                                  AgeInWords(repeat->value("created_at", 0.0))));
    }
  }

  const HeldInterruption held(job.keep ? "keeping the machine" : "deleting the machine");
  const auto machine = TRY(FreshMachine::Start(client, job));
  const int descriptor = TRY(input.Open());
  const JobEnd end = TRY(machine->RunJob(descriptor));
  TRY(HeldInterruption::Check());
  if (end.status != 0) {
    fmt::print(stderr, "sf: the command has ended with {}, so {} stays as it was\n", end.status,
               name);
    return Outcome{.text = {}, .status = end.status};
  }
  recipe.UseInput(input.Close());
  if (Has(given, "in")) recipe.UseFiles(end.sent);
  TRY(CleanGuest(*machine));
  const json instance = TRY(ShutDown(client, machine->lease()));
  recipe.UseBasesOf(instance);
  TRY(SnapshotAndName(client, machine->lease(), name,
                      {{kOriginKey, OriginOf(job, instance)}, {kRecipeKey, recipe.Digest()}}));
  const json image = TRY(AskImage(client, name));
  for (const json& group : image.at("groups"))
    Hint(fmt::format("its members get the new image with sf group roll {}",
                     group.get<std::string>()));
  return Announce(image, style,
                  fmt::format("is built; it has {}", BytesInWords(image.value("size", 0.0))));
}

}  // namespace

Verb BuildCommand() {
  std::vector<Parameter> parameters = JobParameters();
  parameters.insert(parameters.begin(), {"result", "the name of the new image"});
  parameters.push_back({"--fresh", "build also if nothing has changed", {}, Type::kSwitch});
  Verb verb = MakeVerb(
      "build", "POST", "/instances",
      "Run a command on a fresh machine, and keep its disk as an image. A repeat with the same "
      "base, command, files and settings starts no machine.",
      "build ci debian:13 --in setup -- sh install.sh", Nothing(), std::move(parameters));
  verb.run = &Build;
  verb.failure = kJobFailed;
  return verb;
}

}  // namespace sf::cli
