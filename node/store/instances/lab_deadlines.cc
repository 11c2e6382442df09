// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/lab_deadlines.h"

#include <algorithm>
#include <ranges>
#include <tuple>

#include "node/base/json_text.h"
#include "node/store/select.h"
#include "node/types/lab_owner.h"

namespace sf::store {
namespace {

std::string FileInMetadata(const std::string& text) {
  return TextAt(nlohmann::json::parse(text, nullptr, /*allow_exceptions=*/false), kLabOwner);
}

bool MayBelongToFile(const Instance& instance) {
  return instance.metadata.contains(kLabOwner) || !instance.member.group.empty();
}

/// Instances with equal values have the same deadline.
auto OwnersOf(const Instance& instance) {
  return std::tuple(instance.spec.name_space, instance.member.group,
                    TextAt(instance.metadata, kLabOwner));
}

}  // namespace

Result<LabDeadlines> LabDeadlines::Read(Session& session,
                                        const std::optional<NamespaceId>& name_space) {
  Where where;
  where.And("namespace = ?", name_space);
  LabDeadlines read;
  for (const Row& row : TRY(session.QueryBound(
           "SELECT namespace, name, delete_at FROM lab_deadlines WHERE " + where.sql,
           where.values)))
    read.times_[{NamespaceId(row.Text(0)), row.Text(1)}] = row.Real(2);
  if (read.times_.empty()) return read;
  where.And("namespace IN (SELECT namespace FROM lab_deadlines)");
  for (const Row& row : TRY(session.QueryBound(
           "SELECT uuid, metadata FROM instance_groups WHERE " + where.sql, where.values))) {
    read.files_of_groups_[GroupId(row.Text(0))] = FileInMetadata(row.Text(1));
  }
  return read;
}

Result<LabDeadlines> LabDeadlines::ReadFor(Session& session, const Instance& instance) {
  LabDeadlines read;
  if (const GroupId& group = instance.member.group; !group.empty()) {
    for (const Row& row :
         TRY(session.Query("SELECT metadata FROM instance_groups WHERE uuid = ?", group)))
      read.files_of_groups_[group] = FileInMetadata(row.Text(0));
  }
  const NamespaceId& owner = instance.spec.name_space;
  const std::string file = read.FileOf(instance);
  if (file.empty()) return read;
  for (const Row& row : TRY(session.Query(
           "SELECT delete_at FROM lab_deadlines WHERE namespace = ? AND name_hash = SHA2(?, 256)",
           owner, file)))
    read.times_[{owner, file}] = row.Real(0);
  return read;
}

std::string LabDeadlines::FileOf(const Instance& instance) const {
  const auto group = files_of_groups_.find(instance.member.group);
  return group == files_of_groups_.end() ? TextAt(instance.metadata, kLabOwner) : group->second;
}

std::optional<LabDeadline> LabDeadlines::Of(const Instance& instance) const {
  const std::string file = FileOf(instance);
  const auto time = times_.find({instance.spec.name_space, file});
  if (time == times_.end()) return std::nullopt;
  return LabDeadline{file, time->second};
}

Result<void> AddLabDeadlines(Session& session, std::span<Instance> instances) {
  auto owned = instances | std::views::filter(MayBelongToFile);
  if (owned.empty()) return {};
  const Instance& first = owned.front();
  const auto has_same_owners = [&](const Instance& one) {
    return OwnersOf(one) == OwnersOf(first);
  };
  const auto has_same_namespace = [&](const Instance& one) {
    return one.spec.name_space == first.spec.name_space;
  };
  std::optional<NamespaceId> name_space;
  if (std::ranges::all_of(owned, has_same_namespace)) name_space = first.spec.name_space;
  const LabDeadlines deadlines =
      TRY(std::ranges::all_of(owned, has_same_owners) ? LabDeadlines::ReadFor(session, first)
                                                      : LabDeadlines::Read(session, name_space));
  for (Instance& instance : instances) instance.lab_deadline = deadlines.Of(instance);
  return {};
}

}  // namespace sf::store
