// SPDX-License-Identifier: Apache-2.0
#include "node/control/groups/take.h"

#include "node/base/reference.h"
#include "node/control/groups/group_members.h"
#include "node/control/instances/instance_request.h"
#include "node/control/networks/networks.h"
#include "node/types/codec.h"

namespace sf::control {
namespace {

/// A take with a lease is a job. Any other network is the owner's deliberate choice.
Result<void> CheckIsolatesJobs(Context& context, const Group& group) {
  if (group.predates_job_isolation) return {};
  const InstanceSpec spec = TRY(ParseMember(group, group.wanted)).spec;
  TRY(CheckJobsNetworkIsIsolated(context, spec));
  for (const InterfaceSpec& nic : spec.interfaces) {
    const auto network = FindNetwork(context, group.name_space, nic.network_name);
    if (!network && network.error().code == Code::kNotFound) continue;
    if (!network) return std::unexpected(network.error());
    if (network->isolated || network->name != kDefaultNetwork) continue;
    return Fail(Code::kConflict,
                "group {0} is in the network {1}, where a job would reach the spare members and "
                "all other guests; to isolate them, run sf group set {0} --network {2}",
                ReferenceTo(group.name_space.value, group.name), network->name, kJobsNetwork);
  }
  return {};
}

}  // namespace

Result<Instance> TakeMember(Context& context, const Group& group, const TakeRequest& request) {
  TRY(CheckInstanceName(request.name, "name"));
  if (const auto number = MemberNumber(group, request.name); number > 0 && number <= group.keep)
    return Fail(Code::kConflict,
                "the name {} is reserved for a member of the group; choose another name",
                request.name);
  if (request.lease) TRY(CheckIsolatesJobs(context, group));
  const auto member = TRY(ReadAnswer<MemberCreate>(group.wanted));
  store::GroupStore::Taken as{.name = request.name, .delete_after_s = member.delete_after_s};
  as.leased = request.lease;
  if (const auto& key = request.ssh_key) {
    as.command_line = TRY(CommandToAddKeys(*key));
    as.ssh_key = member.ssh_key ? *member.ssh_key + "\n" + *key : *key;
  }

  auto taken = context.store.groups.Take(group, as);
  if (!taken && taken.error().code == Code::kNotReady) {
    return Because(
        Reason::kNoMemberReady,
        Fail(Code::kUnavailable, "no instance of group {} is ready to be taken{}", group.name,
             as.command_line.empty() ? "" : ", with an agent that could add the key"));
  }
  Instance instance = TRY(context.store.instances.Find(TRY(std::move(taken))));
  context.wake(instance.node);
  WakeHolder(context);
  return instance;
}

}  // namespace sf::control
