// SPDX-License-Identifier: Apache-2.0
#include "node/control/groups/group_members.h"

#include <algorithm>
#include <map>
#include <string>

#include "node/control/images/disk_bases.h"
#include "node/control/instances/instance_create.h"
#include "node/control/instances/instance_request.h"
#include "node/control/instances/new_instance.h"
#include "node/control/instances/successor.h"
#include "node/types/instance.h"

namespace sf::control {
namespace {

using nlohmann::json;

/// Returns the parts of a request that a member itself does not show, because its owner may change
/// them.
json HiddenPartsOf(const WantedInstance& parsed, const json& request) {
  json floats = json::array();
  for (const InterfaceSpec& nic : parsed.spec.interfaces) floats.push_back(nic.floating);
  return json::array({floats, LifetimeOf(parsed), request.value(kRevision, json())});
}

std::vector<Artifact> ImagesFetchedBefore(Context& context, const WantedInstance& member) {
  const NamespaceId& owner = member.spec.name_space;
  std::vector<Artifact> images;
  for (const InstanceDisk& disk : member.disks) {
    if (disk.url.empty() || !disk.blob.empty()) continue;
    auto image =
        FindArtifact(context.store.artifacts, Caller::Within(owner), owner, "image", disk.url);
    if (image && !image->versions.empty()) images.push_back(*std::move(image));
  }
  return images;
}

}  // namespace

std::unexpected<Error> InMember(const json& body, Error error) {
  error = InTermsOf(body.value("instance", json::object()), std::move(error));
  if (!error.field.empty()) error.field = "instance." + error.field;
  return std::unexpected(std::move(error));
}

Result<WantedInstance> ParseMember(const Group& group, const json& request) {
  json body = request;
  body["name"] = MemberName(group, kMaxMembers);  // This is the longest name of a member.
  return ParseInstanceRequest(body, Caller::Within(group.name_space));
}

Result<WantedInstance> DescribeMember(Context& context, const Group& group, std::int64_t number) {
  const Caller owner = context.rows.Last()->CallerFor(group.name_space);
  json body = group.wanted;
  body["name"] = MemberName(group, number);
  WantedInstance member = TRY(DescribeInstance(context, body, owner));
  member.member = {group.uuid, MarkOf(group.wanted)};
  return member;
}

Result<void> MakeMember(Context& context, const Group& group, std::int64_t number,
                        const Tenure& tenure) {
  const WantedInstance wanted = TRY(DescribeMember(context, group, number));
  NewInstance member{wanted, FromImages(), NewGuest()};
  member.group = ForGroup{tenure};
  std::vector<std::string> warnings;  // The request for the group has returned them.
  TRY(MakeInstance(context, member, warnings));
  return {};
}

Result<void> RefreshImages(Context& context, const WantedInstance& member) {
  if (context.store.database.rehearses()) return {};
  for (const Artifact& image : ImagesFetchedBefore(context, member))
    TRY(context.fetch_image(image.name_space, image.source_url));
  return {};
}

Result<void> RehearseMember(Context& context, const Group& group, const Instance& member,
                            const Tenure& tenure) {
  const auto number = MemberNumber(group, member.spec.name);
  const WantedInstance wanted = TRY(DescribeMember(context, group, number));
  for (const Artifact& image : ImagesFetchedBefore(context, wanted)) {
    if (!image.is_fetching) continue;
    // The node that was asked may be gone.
    TRY(context.fetch_image(image.name_space, image.source_url));
    return Fail(Code::kNotReady, "its image is being fetched");
  }
  TRY(Successor::Admit(context, Instance{wanted}));
  return Together(context, store::Finish::kRollBack, [&](Context& within) -> Result<void> {
    if (IsEnding(TRY(within.store.instances.Find(member.uuid)).state))
      return Fail(Code::kNotReady, "it is being deleted");
    TRY(PretendDeleted(within, member));
    return MakeMember(within, group, number, tenure);
  });
}

std::vector<Difference> CompareMember(const Instance& member, const WantedInstance& described,
                                      ImageNames names) {
  Instance is = AsRequested(member);
  auto& interfaces = is.spec.interfaces;
  interfaces.resize(std::min(interfaces.size(), described.spec.interfaces.size()));
  auto differences = Compare(is, described, names);
  std::erase_if(differences,
                [](const Difference& one) { return one.in_place && one.field != "network"; });
  for (Difference& difference : differences) difference.in_place = false;
  return differences;
}

store::RequestEffects CompareRequests(const Group& before, const Group& group,
                                      const Result<WantedInstance>& described,
                                      const std::vector<Instance>& members, ImageNames names) {
  store::RequestEffects effects;
  const auto old = ParseMember(before, before.wanted).value_or(WantedInstance()).spec.interfaces;
  for (std::size_t i = 0; i < old.size(); ++i) {
    if (old[i].floating) effects.floated.push_back(static_cast<int>(i));
  }
  if (!described) return effects;
  effects.interfaces = described->spec.interfaces;

  // Holds the metadata of the requests whose members may stay.
  std::map<std::string, json> metadata_by_mark;
  for (const json* const request : {&before.previous, &before.wanted, &group.wanted}) {
    const auto parsed = ParseMember(group, *request);
    if (parsed && HiddenPartsOf(*parsed, *request) == HiddenPartsOf(*described, group.wanted)) {
      metadata_by_mark[MarkOf(*request)] = parsed->metadata;
    }
  }
  for (const Instance& member : members) {
    const auto found = metadata_by_mark.find(member.member.made_from);
    if (found == metadata_by_mark.end() || !CompareMember(member, *described, names).empty())
      continue;
    effects.unchanged.push_back(member.uuid);
    if (found->second != described->metadata) effects.former_metadata[member.uuid] = found->second;
  }
  return effects;
}

}  // namespace sf::control
