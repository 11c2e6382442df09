// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/key_removal.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <set>
#include <string_view>
#include <vector>

#include "images/ssh_keys.h"
#include "images/user_data.h"
#include "node/base/json_text.h"
#include "node/base/reference.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/control/access/added_ssh_keys.h"
#include "node/control/instances/agent_operations.h"
#include "node/control/instances/kept_disks.h"
#include "node/store/instances/ssh_keys.h"
#include "node/types/error.h"
#include "node/types/lab_owner.h"

namespace sf::control {
namespace {

/// Each argument is the base64 of a key, which sed takes literally, a blank, and its name.
/// cloud-init also gives a key to root, so it looks at all accounts. sed replaces a file in one
/// step, and keeps its owner. A file that cannot be changed must not protect the files after it.
constexpr std::string_view kRemoveFromGuest = R"sh(set -e
homes=$(cut -d: -f6 /etc/passwd)
printf '%s\n' "$homes" | sort -u | (
  status=0
  while IFS= read -r home; do
    for file in "$home/.ssh/authorized_keys" "$home/.ssh/authorized_keys2"; do
      for key; do
        word="[[:space:]]${key%% *}"
        test -f "$file" && grep -q -e "$word[[:space:]]" -e "$word\$" "$file" || continue
        if sed -i -e "\\|$word[[:space:]]|d" -e "\\|$word\$|d" "$(readlink -f "$file")"; then
          printf '%s\n' "$file"
          printf 'removed %s\n' "${key#* }" >&2
        else
          printf 'cannot change %s\n' "$file" >&2
          status=1
        fi
      done
    done
  done
  exit $status
))sh";

/// All keys of a type begin alike, so `data` must not match only the beginning of a key.
bool HasWholeKey(std::string_view text, std::string_view data) {
  for (std::size_t at = 0; (at = text.find(data, at)) != std::string_view::npos; ++at) {
    const std::string_view next = text.substr(at + data.size(), 1);
    if (next.empty() || (std::isalnum(static_cast<unsigned char>(next[0])) == 0 &&
                         next.find_first_of("+/=") == std::string_view::npos))
      return true;
  }
  return false;
}

/// Holds the keys that are to be removed.
class KeySet {
 public:
  /// The comments in `settings` name the keys, if it has them.
  KeySet(const std::vector<std::string>& lines, const std::string& settings)
      : keys_(images::FindSshKeys(fmt::to_string(fmt::join(lines, "\n")))) {
    for (const images::NamedSshKey& known :
         images::FindSshKeys(WithUnixLineEnds(images::DecodeStoredText(settings)))) {
      const auto key = std::ranges::find(keys_, known.data, &images::NamedSshKey::data);
      if (key != keys_.end()) key->name = known.name;
    }
  }

  std::vector<std::string> NamesIn(std::string_view text) const {
    std::vector<std::string> names;
    for (const auto& key : keys_) {
      if (HasWholeKey(text, key.data)) names.push_back(key.name);
    }
    return names;
  }

  bool IsIn(std::string_view text) const { return !NamesIn(text).empty(); }

  /// The owner of a key that was pasted in part must not believe that it is gone.
  Result<void> CheckNoneIsCutOff(std::string_view settings) const {
    constexpr std::size_t kShortestKey = 68;  // Ed25519
    for (const auto& key : keys_) {
      if (key.data.size() < kShortestKey && !HasWholeKey(settings, key.data))
        return WrongField("ssh_key", "has only the beginning of a public key");
    }
    return {};
  }

  /// `user_data` is base64.
  bool IsInUserData(const std::string& user_data) const {
    return IsIn(DecodeBase64(user_data).value_or(""));
  }

  /// Older releases accepted any text, so all other lines stay as they are.
  std::string RemoveFrom(const std::string& text) const {
    std::string rest;
    for (const std::string& line :
         SplitAt(WithUnixLineEnds(images::DecodeStoredText(text)), '\n')) {
      if (!IsIn(line)) rest += line + '\n';
    }
    // Comments alone are no valid ssh_key, and a rebuild would refuse them.
    const bool was_valid = images::ReadSshKeys(text).has_value();
    return was_valid && !images::ReadSshKeys(rest) ? "" : std::string(Trimmed(rest));
  }

  std::string GuestCommand() const {
    std::string command = "set --";
    for (const auto& [data, name] : keys_)
      command += ' ' + ShellQuoted(fmt::format("{} {}", data, name));
    return fmt::format("{}\n{}", command, kRemoveFromGuest);
  }

 private:
  std::vector<images::NamedSshKey> keys_;
};

/// A warning is a header of the response, and must stay short.
void WarnOfEach(const Request& request, std::string_view what, std::vector<std::string> names) {
  constexpr std::size_t kMaxNames = 10;
  if (names.empty()) return;
  const std::string more =
      names.size() > kMaxNames ? fmt::format(" and {} more", names.size() - kMaxNames) : "";
  names.resize(std::min(names.size(), kMaxNames));
  request.warnings.push_back(fmt::format("{}: {}{}", what, fmt::join(names, ", "), more));
}

/// A key may be only on a disk, so every earlier disk may have it.
Result<void> WarnOfEarlierDisks(Context& context, const Request& request,
                                const Instance& instance) {
  std::vector<std::string> snapshots;
  for (const NamedSnapshot& snapshot : TRY(context.store.named_snapshots.List(instance)))
    snapshots.push_back(snapshot.name);
  for (const Snapshot& snapshot : TRY(context.store.snapshots.List(instance)))
    snapshots.push_back(snapshot.blob.value);
  WarnOfEach(request, "restoring or cloning these snapshots may bring the key back", snapshots);
  if (!TRY(SearchKeptDisks(context, request.caller, {instance.spec.name_space},
                           instance.uuid.value))
           .empty())
    request.warnings.emplace_back("an undo, or a restore of kept disks, may bring the key back");
  return {};
}

void WarnOfOwnSettings(const Request& request, const Instance& instance, const KeySet& keys) {
  const InstanceSpec& spec = instance.spec;
  if (keys.IsInUserData(spec.user_data.value_or("")))
    request.warnings.emplace_back("the key remains in the user data, so a rebuild brings it back");
  if (!keys.IsIn(spec.ssh_key.value_or(""))) return;
  if (!instance.member.group.empty()) {
    request.warnings.push_back(
        fmt::format("{} now differs from its group, so the next change of the group replaces it "
                    "with fresh disks",
                    spec.name));
  }
  if (instance.metadata.contains(kLabOwner)) {
    request.warnings.push_back(fmt::format(
        "also remove the key from the lab file {:.100}, or sf apply will try to rebuild {} with it",
        TextAt(instance.metadata, kLabOwner), spec.name));
  }
}

/// A parent's keys are often in the guests of all its children.
Result<void> WarnOfOtherObjects(Context& context, const Request& request, const Instance& instance,
                                const KeySet& keys) {
  std::set<NamespaceId> owners = request.caller.children;
  if (!owners.empty()) owners.insert(request.caller.name_space);
  owners.insert(instance.spec.name_space);
  std::vector<std::string> groups;
  std::vector<std::string> instances;
  for (const NamespaceId& owner : owners) {
    for (const Group& group : TRY(context.store.groups.List({.name_space = owner}))) {
      if (keys.IsIn(TextAt(group.wanted, "ssh_key")) ||
          keys.IsInUserData(TextAt(group.wanted, "user_data")))
        groups.push_back(ReferenceTo(owner.value, group.name));
    }
    for (const Instance& other : TRY(context.store.instances.List({.name_space = owner}))) {
      if (other.uuid == instance.uuid || IsEnding(other.state)) continue;
      if (keys.IsIn(other.spec.ssh_key.value_or("")) ||
          keys.IsInUserData(other.spec.user_data.value_or("")))
        instances.push_back(ReferenceTo(owner.value, other.spec.name));
    }
  }
  WarnOfEach(request, "these groups still add the key to new members", groups);
  WarnOfEach(request, "the key remains in the settings of these instances", instances);
  return {};
}

}  // namespace

Result<KeyRemovalView> RemoveSshKeys(Context& context, const Request& request, const InstanceId& id,
                                     const std::string& ssh_key) {
  const auto lines = images::ReadSshKeys(ssh_key);
  if (!lines) return InField("ssh_key", std::unexpected(lines.error()));
  const Instance instance = TRY(context.store.instances.Find(id));
  if (IsEnding(instance.state))
    return Fail(Code::kConflict, "instance {} is {}", instance.uuid, ToString(instance.state));

  const std::string given = instance.spec.ssh_key.value_or("");
  const KeySet keys(*lines, given);
  TRY(keys.CheckNoneIsCutOff(given));
  KeyRemovalView removal{.was_in_settings = keys.IsIn(given), .removed_keys = keys.NamesIn(given)};
  const auto digests = DigestsOfSshKeys(fmt::to_string(fmt::join(*lines, "\n")));
  if (removal.was_in_settings) {
    // The guest still has them, until its agent has succeeded.
    for (const std::string& digest : digests)
      TRY(store::RecordSshKeyOnDisk(context.store.database, LineageOf(instance), digest));
    TRY(store::RecordRemainingSshKeys(context.store.database, context.store.events, instance,
                                      keys.RemoveFrom(given)));
    context.wake(instance.node);  // It rewrites the config drive.
  }
  WarnOfOwnSettings(request, instance, keys);
  TRY(WarnOfEarlierDisks(context, request, instance));
  TRY(WarnOfOtherObjects(context, request, instance, keys));
  if (CheckAgentIsReady(instance)) {
    const nlohmann::json notes = {{"purpose", "remove-key"}, {"removed_ssh_keys", digests}};
    removal.operation_uuid =
        TRY(ExecuteInGuest(context, instance, keys.GuestCommand(), notes)).uuid.value;
  }
  return removal;
}

}  // namespace sf::control
