// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/take_member.h"

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "node/base/uuid.h"
#include "node/cli/output/progress.h"
#include "node/cli/run/outage.h"
#include "node/cli/verbs/instance_request.h"
#include "node/types/codec.h"
#include "node/types/endpoints/groups.h"
#include "node/types/endpoints/instances.h"
#include "node/types/instance.h"
#include "node/types/side_channels.h"

namespace sf::cli {
namespace {

using namespace std::chrono_literals;

/// If an agent has not answered this long after the boot, the guest has none.
constexpr auto kAgentDelay = 10s;

Result<void> CheckFlags(const Job& job) {
  for (const Parameter& flag : InstanceParameters()) {
    const std::string key = flag.Key();
    if (flag.IsFlag() && Has(job.given, key) && key != "sshkey" && key != "namespace" &&
        key != "delete-after")
      return Fail(Code::kInvalid,
                  "--{} does not go with --from: the group has made the machine already", key);
  }
  return {};
}

/// Returns a key of the user that `member` has, if possible one without a
/// passphrase.
Result<std::optional<SshKey>> FindGroupKey(const MemberCreate& member, const Job& job) {
  const std::string known = member.ssh_key.value_or("");
  if (Has(job.given, "sshkey")) {
    SshKey named = TRY(ReadSshKey(Text(job.given, "sshkey")));
    return named.IsIn(known) ? std::optional(std::move(named)) : std::nullopt;
  }
  const std::vector<SshKey> keys = OwnKeysIn(known);
  if (keys.empty()) return std::nullopt;
  const auto unprotected = std::ranges::find_if(keys, &SshKey::IsUnprotected);
  return unprotected == keys.end() ? keys.front() : *unprotected;
}

/// Returns whether a member has booted although its agent has never answered.
bool LacksAgent(ApiClient& client, const GroupView& group) {
  if (group.ready == "agent") return false;
  return std::ranges::any_of(group.members, [&](const GroupMemberView& member) {
    const auto shown = client.Call(endpoints::kGetInstance, {member.uuid});
    return shown && shown->agent_state == kAgentNoContact &&
           LoginOf(client, *shown).boot == BootState::kComplete;
  });
}

bool CanAskForPassphrase() {
  return std::getenv("SSH_AUTH_SOCK") != nullptr || std::getenv("SSH_ASKPASS") != nullptr ||
         FileDescriptor(::open("/dev/tty", O_RDONLY | O_CLOEXEC)).get() >= 0;
}

/// Returns an error unless sf can log in with `key` to members that have no agent.
Result<void> CheckOpens(const std::optional<SshKey>& key, const std::string& group) {
  if (!key) {
    return Fail(Code::kConflict,
                "the members of group {0} have none of your SSH keys, and no agent that could add "
                "one; give them yours: sf group set {0} -i KEY.pub",
                group);
  }
  if (key->IsUnprotected() || CanAskForPassphrase()) return {};
  return Fail(Code::kConflict,
              "the members of group {} have no agent, so they need your key {}. It has a "
              "passphrase, and there is neither a terminal nor an ssh-agent",
              group, key->identity);
}

/// Takes a member, also if an answer is lost. A name of the user's choice may be that of another
/// job, so then only the job's key identifies its member. If sf cannot identify the member, the
/// cluster deletes it when its lease ends.
Result<InstanceView> TakeDespiteOutage(ApiClient& client, const GroupView& group, const Job& job,
                                       const TakeRequest& request) {
  const bool can_identify = request.ssh_key || !Has(job.given, "name");
  const auto is_ours = [&](const InstanceView& one) {
    return can_identify && one.name == job.name && one.name_space == group.name_space &&
           one.ssh_key.value_or("").ends_with(request.ssh_key.value_or(""));
  };
  Result<InstanceView> taken;
  bool is_repeat = false;
  const auto take = [&]() -> Result<void> {
    if (std::exchange(is_repeat, true)) {
      const auto all = TRY(client.Call(endpoints::kListInstances));
      if (const auto found = std::ranges::find_if(all, is_ours); found != all.end()) {
        taken = *found;
        return {};
      }
    }
    taken = client.Call(endpoints::kTakeMember, {group.uuid}, request);
    const bool would_leak = job.keep && !can_identify;
    if (taken || taken.error().reason == Reason::kNoMemberReady || would_leak) return {};
    return tl::unexpected(taken.error());
  };
  TRY(OutlastOutage(client, take));
  return taken;
}

}  // namespace

Result<GroupView> FindGroupOf(ApiClient& client, const Job& job) {
  const std::string& ref = Text(job.given, "from");
  const bool is_bare = !IsUuid(ref) && ref.find('/') == std::string::npos;
  return client.Call(endpoints::kGetGroup, {ref}, is_bare ? Scope{client.name_space()} : Scope());
}

Result<TakenMember> TakeMember(ApiClient& client, const Job& job, const std::string& keys) {
  TRY(CheckFlags(job));
  GroupView group = TRY(FindGroupOf(client, job));
  TakenMember member;
  Elapsed agent_was_possible{};
  Progress progress;
  const auto take = [&](Elapsed waited) -> Result<bool> {
    const auto wanted = TRY(ReadAnswer<MemberCreate>(group.instance));
    std::optional<SshKey> key = TRY(FindGroupKey(wanted, job));
    const bool may_have_agent =
        HasAgentChannel(wanted.side_channels) && waited - agent_was_possible <= kAgentDelay;
    if (!may_have_agent) TRY(CheckOpens(key, group.name));
    if (may_have_agent && key && !key->IsUnprotected()) key.reset();
    const auto taken = TakeDespiteOutage(client, group, job,
                                         {.name = job.name,
                                          .ssh_key = key ? std::nullopt : std::optional(keys),
                                          .lease = !job.keep});
    if (taken) {
      member = {*taken, key};
      return true;
    }
    if (taken.error().reason != Reason::kNoMemberReady) return tl::unexpected(taken.error());

    const bool is_empty = group.keep == 0;
    const std::string problem = is_empty ? "it keeps no members" : group.problem.value_or("");
    const std::chrono::seconds patience = is_empty ? 0s : problem.empty() ? 1h : job.silence;
    if (waited > patience) {
      return Fail(Code::kNotReady, "{}{}{}", taken.error().message, problem.empty() ? "" : ": ",
                  problem);
    }
    if (!key && !LacksAgent(client, group)) agent_was_possible = waited;
    progress.Show(group.name, "waiting for a member");
    return false;
  };
  TRY(Watch(client, endpoints::kGetGroup, {group.uuid}, group, take));
  return member;
}

}  // namespace sf::cli
