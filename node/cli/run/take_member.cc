// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/take_member.h"

#include <fcntl.h>

#include <algorithm>
#include <cstdlib>
#include <utility>
#include <vector>

#include "node/base/reference.h"
#include "node/base/uuid.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/run/outage.h"
#include "node/cli/run/waiter.h"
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
                  "--{} cannot be combined with --from: the group has already created the machine",
                  key);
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
    return shown && shown->agent_state == kAgentNoContact && shown->login &&
           shown->login->boot == BootState::kComplete;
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
                "one; add your key with: sf group set {0} -i KEY.pub",
                group);
  }
  if (key->IsUnprotected() || CanAskForPassphrase()) return {};
  return Fail(Code::kConflict,
              "the members of group {} have no agent, so they need your key {}. It requires a "
              "passphrase, but no terminal or ssh-agent is available",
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
    return std::unexpected(taken.error());
  };
  TRY(OutlastOutage(client, take));
  return taken;
}

/// Waits while a group has no member that is ready, unless the group is broken.
class MemberWaiter {
 public:
  MemberWaiter(ApiClient& client, const Job& job)
      : client_(client), job_(job), waiter_(job.wait.value_or(1h), 1s) {}

  Result<void> Pause(const GroupView& group, const std::string& refusal) {
    const auto fail = [&refusal](std::string_view cause) {
      return Fail(Code::kNotReady, "{}: {}", refusal, cause);
    };
    if (group.keep == 0) return fail("the group is set to keep 0 members");
    if (group.problem && HaveAllPanicked(group)) return fail(*group.problem);
    FindShortage(group);
    const Shortage shortage = lack_.shortage;
    if (shortage == Shortage::kPermanent && group.members.empty()) return fail(lack_.message);
    if (IsTemporary(shortage) || !group.problem) was_sound_ = waited();
    if (IsTemporary(shortage))
      return waiter_.Pause(WithShortage(shortage, fail(lack_.message)).error());
    if (!group.problem) return waiter_.Pause({.code = Code::kNotReady, .message = refusal});
    if (waited() - was_sound_ > job_.silence) return fail(*group.problem);
    return waiter_.Pause(fail(*group.problem).error());
  }

  Elapsed waited() const { return waiter_.waited(); }

 private:
  bool HaveAllPanicked(const GroupView& group) {
    const auto has_failed = [](const GroupMemberView& member) {
      return member.state == GroupMemberState::kError;
    };
    if (group.members.empty() || !std::ranges::all_of(group.members, has_failed)) return false;
    return panic_.IsConfirmed(client_.Call(endpoints::kGetInstance, {group.members.front().uuid})
                                  .value_or(InstanceView()));
  }

  /// Asks the node now and then what keeps the group from making a missing member.
  void FindShortage(const GroupView& group) {
    if (std::ssize(group.members) >= group.keep) {
      lack_ = {};
    } else if (waited() >= next_check_) {
      next_check_ = waited() + std::min<std::chrono::seconds>(10s, job_.silence / 2);
      nlohmann::json request = group.instance;
      request["name"] = job_.name;
      request["namespace"] = group.name_space;
      const auto fits = CheckResources(client_, std::move(request));
      if (fits || fits.error().code != Code::kUnavailable) lack_ = fits ? Error() : fits.error();
    }
  }

  ApiClient& client_;
  const Job& job_;
  Waiter waiter_;
  PanicWatch panic_;
  Error lack_;
  Elapsed next_check_{}, was_sound_{};
};

}  // namespace

Result<GroupView> FindGroupOf(ApiClient& client, const Job& job) {
  const std::string& ref = Text(job.given, "from");
  const bool is_bare = !IsUuid(ref) && !ref.contains('/');
  return client.Call(endpoints::kGetGroup, {ref}, is_bare ? Scope{client.name_space()} : Scope());
}

Result<TakenMember> TakeMember(ApiClient& client, const Job& job, const std::string& keys) {
  TRY(CheckFlags(job));
  GroupView group = TRY(FindGroupOf(client, job));
  MemberWaiter waiter(client, job);
  Elapsed agent_was_possible{}, without_agent{};
  std::string refusal;
  for (;;) {
    const auto wanted = TRY(ReadAnswer<MemberCreate>(group.instance));
    std::optional<SshKey> key = TRY(FindGroupKey(wanted, job));
    const bool may_have_agent =
        HasAgentChannel(wanted.side_channels) && without_agent <= kAgentDelay;
    if (!may_have_agent) TRY(CheckOpens(key, ReferenceTo(group.name_space, group.name)));
    if (may_have_agent && key && !key->IsUnprotected()) key.reset();
    // A read of the group costs the cluster less than a refused request.
    if (refusal.empty() || group.members_serving > 0) {
      const auto taken = TakeDespiteOutage(client, group, job,
                                           {.name = job.name,
                                            .ssh_key = key ? std::nullopt : std::optional(keys),
                                            .lease = !job.keep});
      if (taken) return TakenMember{*taken, key};
      if (taken.error().reason != Reason::kNoMemberReady) return std::unexpected(taken.error());
      refusal = taken.error().message;
    }
    if (!key && !LacksAgent(client, group)) agent_was_possible = waiter.waited();
    without_agent = waiter.waited() - agent_was_possible;
    TRY(waiter.Pause(group, refusal));
    const auto read = [&] { return client.Call(endpoints::kGetGroup, {group.uuid}); };
    group = TRY(OutlastOutage(client, read));
  }
}

}  // namespace sf::cli
