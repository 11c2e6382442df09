// SPDX-License-Identifier: Apache-2.0
#include "node/control/groups/groups.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "node/base/reference.h"
#include "node/base/uuid.h"
#include "node/control/differences.h"
#include "node/control/groups/group_members.h"
#include "node/control/images/disk_bases.h"
#include "node/control/images/image_names.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/ranking.h"
#include "node/control/instances/successor.h"
#include "node/control/metadata.h"
#include "node/control/networks/networks.h"
#include "node/control/networks/port_requests.h"
#include "node/control/networks/ways_in.h"
#include "node/types/codec.h"
#include "node/types/group_request.h"
#include "node/types/side_channels.h"

namespace sf::control {
namespace {

using nlohmann::json;

Result<void> SetHealthCheck(const std::optional<std::string>& ready, Group& group) {
  if (!ready) return {};
  if (ready != kReadyWhenCreated && ready != "agent" && !ReadyPort(*ready)) {
    return WrongField("ready", "must be created, agent or tcp/PORT");
  }
  group.ready = *ready;
  group.ready_by = "owner";
  return {};
}

/// Copies the fields of `given` that members have to `wanted`. Null removes a field.
Result<void> MergeMemberFields(const json& given, json& wanted) {
  if (!given.is_object()) return WrongField("instance", "is not an object");
  static const json known = ToApi(MemberCreate());
  for (const auto& field : given.items()) {
    if (!known.contains(field.key()) || field.key() == "image") continue;
    wanted.erase(field.key());
    if (!field.value().is_null()) wanted[field.key()] = field.value();
  }
  return {};
}

/// Returns kInvalid if the request does not fit the group. It looks nothing up, so a group can
/// always shrink.
Result<WantedInstance> CheckGroup(const Group& group, const json& body) {
  auto member = ParseMember(group, group.wanted);
  if (!member) return InMember(body, member.error());
  const auto& interfaces = member->spec.interfaces;
  const bool chosen = IsGiven(body, "ready") || IsGiven(body, "instance");
  if (chosen && group.ready == "agent" && !HasAgentChannel(member->spec.side_channels)) {
    return WrongField("ready", "is agent, but side_channels does not include sf-agent");
  }
  if (chosen && ReadyPort(group.ready) &&
      std::ranges::none_of(interfaces, &InterfaceSpec::with_address)) {
    return WrongField("ready", "is {}, but the instances have no network with an address",
                      group.ready);
  }
  for (const InterfaceSpec& spec : interfaces) {
    if (group.keep + (group.surge ? 1 : 0) <= 1 || (spec.address.empty() && spec.mac.empty()))
      continue;
    return InField("instance.network",
                   Fail(Code::kInvalid,
                        "only a group of one instance can specify an address; in other groups, "
                        "each member is assigned one and keeps it"));
  }
  return member;
}

/// Checks the member of a new request. `before` is that of the present one, if any.
Result<void> AdmitMember(Context& context, const Request& request, const WantedInstance& before,
                         const Result<WantedInstance>& described) {
  if (!described) return InMember(request.body, described.error());
  if (const auto checked = CheckNewValues(before, *described); !checked)
    return InMember(request.body, checked.error());
  WarnOfIgnored(context.architecture, described->spec, request.warnings);
  WarnOfFewCpus(context, Instance{*described}, request.warnings);
  return {};
}

/// Does the same for a `group` that exists, and whose members may end for this request.
Result<void> AdmitNewRequest(Context& context, const Request& request, const Group& group,
                             const Result<WantedInstance>& described) {
  const WantedInstance before = ParseMember(group, group.wanted).value_or(WantedInstance());
  TRY(AdmitMember(context, request, before, described));
  const auto is_from_url = [](const InstanceDisk& disk) {
    return !disk.url.empty() && disk.blob.empty();
  };
  if (std::ranges::any_of(described->disks, is_from_url)) return RefreshImages(context, *described);
  const auto usable = Successor::Admit(context, Instance{*described});
  if (usable || usable.error().code != Code::kInvalid) return {};
  if (ToApi(before.spec.disks) != ToApi(described->spec.disks))
    return InMember(request.body, usable.error());
  request.warnings.push_back("the group cannot create members: " + usable.error().message);
  return {};
}

/// Gives `group` the settings, the members' request and the ports of a whole request.
Result<void> ReadWholeGroup(const GroupCreate& asked, Group& group) {
  TRY(CheckAllMetadata(asked.metadata, CheckMetadata));
  group.keep = asked.keep;
  group.surge = asked.surge;
  group.metadata = asked.metadata;
  TRY(SetHealthCheck(asked.ready, group));
  const auto long_form = InLongForm(asked.instance);
  if (!long_form) return InMember(json::object(), long_form.error());
  json wanted = json::object();
  if (group.wanted.contains(kRevision)) wanted[kRevision] = group.wanted[kRevision];
  TRY(MergeMemberFields(*long_form, wanted));
  group.wanted = std::move(wanted);

  std::vector<PortSpec> ports;
  for (std::size_t i = 0; i < asked.ports.size(); ++i)
    TRY(AddPortSpec(asked.ports[i], fmt::format("ports[{}]", i), ports));
  const std::vector<PublishedPort> present = std::exchange(group.published, {});
  for (const PortSpec& port : ports) {
    TRY(port.CheckCanInherit(present));
    group.published.push_back(port.InPlaceOf(present));
  }
  return {};
}

/// Turns the `image` among the changed fields `given` into a list of all disks.
Result<void> PutImageOnDisk(Context& context, const Request& request, const Group& group,
                            json& given) {
  json changed = group.wanted;
  TRY(MergeMemberFields(given, changed));
  const auto image = TRY(ReadField<std::optional<std::string>>(given, "image", {}, "instance"));
  if (!image) return {};
  const auto member = ParseMember(group, changed);
  const json::json_pointer disk =
      json::json_pointer("/disk") / (member ? DiskForImage(context, request, *member, *image) : 0);
  if (!changed.contains(disk) || !changed[disk].is_object()) return {};
  changed[disk]["base"] = *image;
  given["disk"] = changed["disk"];
  return {};
}

/// Changes the fields of `group` that `body` names.
Result<void> ReadSomeFields(const json& body, Group& group) {
  const auto change = TRY(ReadRequest<GroupChange>(body));
  group.keep = change.keep.value_or(group.keep);
  group.surge = change.surge.value_or(group.surge);
  TRY(SetHealthCheck(change.ready, group));
  if (change.instance.is_null()) return {};
  const json present = group.wanted;
  TRY(MergeMemberFields(change.instance, group.wanted));
  InheritIngress(present, group.wanted, Inherit::kOmittedSources);
  return {};
}

/// A field of `set` replaces the whole list or object, which people do not expect.
void WarnOfDropped(const WantedInstance& before, const WantedInstance& after,
                   std::vector<std::string>& warnings) {
  std::vector<std::string> dropped;
  for (std::size_t i = 0; i < before.disks.size(); ++i) {
    const InstanceDisk& disk = before.disks[i];
    if (i >= after.disks.size()) {
      dropped.push_back("disk " + disk.device);
    } else if (disk.size_gb > 0 && after.disks[i].size_gb == 0) {
      dropped.push_back(fmt::format("the size of disk {} ({} GB)", disk.device, disk.size_gb));
    }
  }
  const bool drops_disks = !dropped.empty();
  for (std::size_t i = after.spec.interfaces.size(); i < before.spec.interfaces.size(); ++i)
    dropped.push_back(fmt::format("interface {}", i + 1));
  for (const auto& entry : before.metadata.items()) {
    if (!after.metadata.contains(entry.key())) dropped.push_back("the metadata " + entry.key());
  }
  if (dropped.empty()) return;
  warnings.push_back(
      fmt::format("the members will lose settings that the request omits: {:.500}{}",
                  fmt::to_string(fmt::join(dropped, ", ")),
                  drops_disks ? "; to change only the image, use image (sf: --image)" : ""));
}

Result<void> ApplyEdit(GroupEdit edit, const json& body, Group& group) {
  if (edit == GroupEdit::kRoll) {
    group.wanted[kRevision] = group.version;
  } else if (edit == GroupEdit::kSet) {
    TRY(ReadSomeFields(body, group));
  } else if (group.previous.is_null()) {
    return Fail(Code::kConflict, "group {} has no previous completed rollout to revert to",
                group.name);
  } else {
    InheritIngress(group.wanted, group.previous, Inherit::kAll);
    group.wanted = std::exchange(group.previous, json());
    group.completed = MarkOf(group.wanted);
  }
  TRY(CheckGroup(group, body));
  return {};
}

/// Describes a change of a group's row.
struct RowChange {
  std::function<Result<void>(Group&)> edit;
  /// This is the member of the new request, which was looked up before. If it is unset, the request
  /// stays.
  std::optional<Result<WantedInstance>> described = {};
  ImageNames names = ImageNames::kFollowed;
  bool renews_stale_members = false;  ///< The same words may mean another image or network now.
};

Result<Group> StoreChange(Context& context, const GroupId& id, const RowChange& change) {
  store::RequestEffects effects;
  Group before;
  const auto edit = [&](Group& group,
                        const std::vector<Instance>& members) -> Result<store::RequestEffects> {
    if (IsComplete(group, members)) group.completed = MarkOf(group.wanted);
    before = group;
    TRY(change.edit(group));
    if (!change.described) return store::RequestEffects();

    effects = CompareRequests(before, group, *change.described, members, change.names);
    const auto is_stale = [&, mark = MarkOf(group.wanted)](const Instance& member) {
      return IsThere(member) && member.member.made_from == mark &&
             !std::ranges::contains(effects.unchanged, member.uuid);
    };
    if (change.renews_stale_members && std::ranges::any_of(members, is_stale))
      group.wanted[kRevision] = group.version;
    if (group.wanted != before.wanted && before.completed == MarkOf(before.wanted))
      group.previous = before.wanted;
    return effects;
  };
  return Together<Group>(context, store::Finish::kCommit, [&](Context& within) -> Result<Group> {
    Group group = TRY(within.store.groups.Change(id, edit));
    TRY(PassWaysInToMembers(within, before, group));
    for (const auto& [member, former] : effects.former_metadata) {
      TRY(ChangeMetadata(within.store, store::kInstanceMetadata, member.value, former,
                         (*change.described)->metadata));
    }
    WakeHolder(within);
    return group;
  });
}

/// Skips the ports that were there `before`, so that a concurrent change of their sources holds.
Result<void> PublishAll(Context& context, const Request& request, const Group& group,
                        const std::vector<PublishedPort>& ports,
                        const std::vector<PublishedPort>& before = {}) {
  for (const PublishedPort& port : ports) {
    if (std::ranges::contains(before, port)) continue;
    PortSpec spec = SpecOf(port);
    spec.from = port.from;
    const auto published = PublishGroupPort(context, group, spec, request.warnings);
    if (!published) return InField("ports", std::unexpected(published.error()));
  }
  return {};
}

/// Returns the differences between the two requests for members, and between the new request and
/// the members that were made from the old one. The second kind finds a network that was replaced.
std::vector<Difference> CompareMemberRequests(Context& context, const Group& is,
                                              const WantedInstance& wanted,
                                              const std::vector<Instance>& members) {
  Instance before{ParseMember(is, is.wanted).value_or(WantedInstance())};
  before.spec.architecture = context.architecture;
  (void)FindNetworks(context, before.spec);  // A network that is gone counts as another one.
  // If the old request left a choice open, only its members can tell whether they match.
  before.spec.has_agent = before.spec.agent.value_or(wanted.spec.agent.value_or(false));
  before.spec.has_hyperv = before.spec.hyperv.value_or(wanted.spec.hyperv.value_or(false));
  auto differences = Compare(before, wanted, ImageNames::kSameWordsSameImage);
  const std::string mark = MarkOf(is.wanted);
  for (const Instance& member : members) {
    if (NeedsReplacement(differences) || !IsThere(member) || member.member.made_from != mark)
      continue;
    std::ranges::move(CompareMember(member, wanted, ImageNames::kSameWordsSameImage),
                      std::back_inserter(differences));
  }
  for (Difference& difference : differences) {
    difference.in_place = difference.field == "metadata" || difference.field == "open_ports" ||
                          difference.field == "from";
    difference.field = "instance." + difference.field;
  }
  if (NeedsReplacement(differences)) return differences;
  if (!before.spec.agent)
    NoteDifference(differences, {"instance.agent", nullptr, ToApi(wanted.spec.agent), true});
  if (!before.spec.hyperv)
    NoteDifference(differences, {"instance.hyperv", nullptr, ToApi(wanted.spec.hyperv), true});
  return differences;
}

json SortedPorts(std::vector<PublishedPort> ports) {
  std::ranges::sort(ports, {}, &PublishedPort::port);
  return ToApi(ports);
}

Result<ChangeView> ChangeGroupTo(Context& context, const Request& request, const Group& is,
                                 const Group& wanted, WantedInstance member) {
  auto found = FindNetworks(context, member.spec);
  if (found) found = CheckNetworksStay(context, member.spec);
  if (!found) return InMember(request.body, found.error());
  const auto members = TRY(context.store.instances.List({.group = is.uuid}));
  auto differences = CompareMemberRequests(context, is, member, members);
  const bool has_new_request = !differences.empty();
  NoteDifference(differences, {"keep", is.keep, wanted.keep, wanted.keep > is.keep});
  NoteDifference(differences, {"metadata", is.metadata, wanted.metadata, true});
  NoteDifference(differences,
                 {"ports", SortedPorts(is.published), SortedPorts(wanted.published), true});
  NoteDifference(differences, {"ready", is.ready, wanted.ready, true});
  NoteDifference(differences, {"surge", is.surge, wanted.surge, true});
  ChangeView change = VerdictOn(is.uuid.value, std::move(differences));
  if (change.verdict == ChangeVerdict::kUnchanged) return change;
  // The group itself stays, and replaces its members one by one.
  change.loses_disks =
      std::exchange(change.verdict, ChangeVerdict::kInPlace) == ChangeVerdict::kReplace;
  TRY(CheckMayReplace(change, request.body));

  RowChange row{.edit = {}, .names = ImageNames::kSameWordsSameImage, .renews_stale_members = true};
  row.edit = [&](Group& group) -> Result<void> {
    if (group.wanted != is.wanted)
      return Fail(Code::kNotReady, "group {} was modified concurrently; try again", group.name);
    group.keep = wanted.keep;
    group.surge = wanted.surge;
    if (wanted.ready != is.ready) {
      group.ready = wanted.ready;
      group.ready_by = wanted.ready_by;
    }
    if (has_new_request) group.wanted = wanted.wanted;
    return {};
  };
  if (has_new_request)
    TRY(AdmitNewRequest(context, request, is,
                        row.described.emplace(DescribeMember(context, wanted))));
  TRY(Together(context, store::Finish::kCommit, [&](Context& within) -> Result<void> {
    for (const PublishedPort& port : is.published) {
      if (std::ranges::none_of(wanted.published, std::bind_front(&PortSpec::Keeps, SpecOf(port))))
        TRY(within.store.groups.Unpublish(is.uuid, port.range()));
    }
    TRY(PublishAll(within, request, TRY(StoreChange(within, is.uuid, row)), wanted.published,
                   is.published));
    return ChangeMetadata(within.store, store::kGroupMetadata, is.uuid.value, is.metadata,
                          wanted.metadata);
  }));
  return change;
}

}  // namespace

Result<Group> CreateGroup(Context& context, const Request& request) {
  auto asked = TRY(ReadRequest<GroupCreate>(request.body));
  TRY(CheckInstanceName(asked.name, "name"));  // The members are named after the group.
  Group group;
  group.uuid = GroupId(MakeUuid());
  group.name = asked.name;
  const NamespaceId named(asked.name_space.value_or(""));
  group.name_space = named.empty() ? request.caller.name_space : named;
  if (!request.caller.Owns(group.name_space)) {
    return InField("namespace",
                   Fail(Code::kNotFound, "namespace {:.63} not found", group.name_space));
  }
  const auto in_full =
      TRY(UseFullImageNames(context, request, group, asked.instance, /*keeps_meanings=*/false));
  TRY(ReadWholeGroup(asked, group));
  const WantedInstance member = TRY(CheckGroup(group, request.body));
  TRY(CheckGroupWaysIn(context, Group(), group));

  return Together<Group>(context, store::Finish::kCommit, [&](Context& outer) -> Result<Group> {
    TRY(WithDefaultNetwork(
        outer, request.caller, member.spec, [&](Context& within) -> Result<void> {
          TRY(AdmitMember(within, request, WantedInstance(), DescribeMember(within, group)));
          return PublishAll(within, request, TRY(within.store.groups.Create(group)),
                            group.published);
        }));
    TRY(outer.store.groups.RecordNamedInFull(group, in_full));
    WakeHolder(outer);
    return outer.store.groups.Find(group.uuid);
  });
}

Result<Group> EditGroup(Context& context, const Request& request, const Group& group,
                        GroupEdit edit) {
  json body = request.body;
  std::vector<std::string> in_full = group.named_in_full;
  if (edit == GroupEdit::kSet && IsGiven(body, "instance")) {
    in_full =
        TRY(UseFullImageNames(context, request, group, body["instance"], /*keeps_meanings=*/false));
    TRY(PutImageOnDisk(context, request, group, body["instance"]));
  }
  Group preview = group;
  TRY(ApplyEdit(edit, body, preview));
  if (edit == GroupEdit::kUndo && preview.wanted != group.previous) {
    request.warnings.push_back(fmt::format(
        "an undo does not change what is open at floating addresses; to change that: sf group set "
        "{} -f NETWORK --ports PORTS",
        ReferenceTo(group.name_space.value, group.name)));
  }
  const bool sets_request = edit == GroupEdit::kSet && IsGiven(request.body, "instance");
  const bool keeps_request = edit == GroupEdit::kSet && !sets_request;
  if (sets_request) TRY(CheckGroupWaysIn(context, group, preview));
  RowChange row{.edit = {}, .renews_stale_members = sets_request};
  row.edit = [&](Group& present) -> Result<void> {
    TRY(ApplyEdit(edit, body, present));
    if (keeps_request || edit == GroupEdit::kRoll || present.wanted == preview.wanted) return {};
    return Fail(Code::kNotReady, "group {} was modified concurrently; try again", present.name);
  };
  if (keeps_request) return StoreChange(context, group.uuid, row);

  Group changed;
  const InstanceSpec named =
      sets_request ? TRY(ParseMember(preview, preview.wanted)).spec : InstanceSpec();
  TRY(WithDefaultNetwork(context, request.caller, named, [&](Context& within) -> Result<void> {
    row.described.emplace(DescribeMember(within, preview));
    if (edit != GroupEdit::kUndo) TRY(AdmitNewRequest(within, request, group, *row.described));
    changed = TRY(StoreChange(within, group.uuid, row));
    return within.store.groups.RecordNamedInFull(group, in_full);
  }));
  if (const auto before = ParseMember(group, group.wanted); before && sets_request)
    WarnOfDropped(*before, **row.described, request.warnings);
  return changed;
}

Result<ChangeView> ChangeGroup(Context& context, const Request& request, const Group& group) {
  auto asked = TRY(ReadRequest<GroupCreate>(TRY(InNamespace(request.body, group.name_space))));
  const auto in_full =
      TRY(UseFullImageNames(context, request, group, asked.instance, /*keeps_meanings=*/true));
  Group wanted = group;
  if (group.ready_by == "owner") {  // Only a health check that the cluster has chosen is kept.
    wanted.ready = kReadyWhenCreated;
    wanted.ready_by = "";
  }
  TRY(ReadWholeGroup(asked, wanted));
  InheritIngress(group.wanted, wanted.wanted, Inherit::kOmitted);
  const WantedInstance member = TRY(CheckGroup(wanted, request.body));
  if (asked.name != group.name) return WrongField("name", "cannot be changed");
  TRY(CheckGroupWaysIn(context, group, wanted));
  ChangeView change;
  TRY(WithDefaultNetwork(context, request.caller, member.spec,
                         [&](Context& within) -> Result<void> {
                           change = TRY(ChangeGroupTo(within, request, group, wanted, member));
                           return within.store.groups.RecordNamedInFull(group, in_full);
                         }));
  return change;
}

Result<Network> PublishGroupPort(Context& context, const Group& group, const PortSpec& port,
                                 std::vector<std::string>& warnings) {
  InstanceSpec member = TRY(ParseMember(group, group.wanted)).spec;
  TRY(FindNetworks(context, member));
  for (InterfaceSpec& spec : member.interfaces) {
    Network network = TRY(context.store.networks.Find(spec.network));
    if (!network.provide_nat || !spec.with_address) continue;
    TRY(context.store.groups.Publish(group.uuid, member.interfaces, port, context.shares_ports));
    WakeHolder(context);
    spec.published = {port};
    for (const PublishedPort& other : group.published) {
      if (other.port != port.port) spec.published.push_back(SpecOf(other));
    }
    WarnOfSources(context, member.interfaces, warnings);
    return network;
  }
  return Fail(Code::kInvalid,
              "the instances of group {} have no address in a network with NAT (provide_nat)",
              group.name);
}

Result<void> UnpublishGroupPort(Context& context, const Group& group, PortRange port,
                                Protocol protocol) {
  TRY(context.store.groups.Unpublish(group.uuid, port, protocol));
  WakeHolder(context);
  return {};
}

Result<std::vector<Instance>> DeleteGroup(Context& context, const Group& group) {
  auto members = TRY(context.store.groups.Delete(group.uuid));
  std::set<NodeId> concerned = {context.cluster()->role.holder};
  for (const Instance& member : members) concerned.insert(member.node);
  for (const NodeId& node : concerned) context.wake(node);
  return members;
}

}  // namespace sf::control
