// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/kept_disks.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ctime>
#include <ranges>

#include "node/base/text.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/types/endpoints/restore.h"
#include "node/types/error.h"
#include "node/types/restart.h"

namespace sf::cli {
namespace {

using KeptDisks = std::vector<KeptDisksView>;

bool HasSnapshot(ApiClient& client, const std::string& instance, const std::string& name) {
  const auto snapshots = SnapshotsOf(client, instance, name);
  return snapshots && std::ranges::contains(*snapshots, name, &NamedSnapshotView::name);
}

}  // namespace

Result<KeptDisks> ListKeptDisks(ApiClient& client, const KeptDisksQuery& query) {
  return client.Call(endpoints::kListKeptDisks, {}, query);
}

Result<KeptDisks> KeptDisksOf(ApiClient& client, const std::string& instance) {
  // The node would take an empty name, as of an unset variable, for all instances.
  if (Trimmed(instance).empty()) return Fail(Code::kInvalid, "the name of the instance is empty");
  KeptDisksQuery query;
  query.instance = instance;
  query.name_space = client.ScopeOf(instance);
  return ListKeptDisks(client, query);
}

Result<std::optional<KeptDisksView>> FindKeptDisks(ApiClient& client, const std::string& instance,
                                                   const std::string& name) {
  if (!name.starts_with("deleted-") && !name.starts_with("replaced-") &&
      !name.starts_with(kAfterMove))
    return std::nullopt;
  const KeptDisks kept = TRY(KeptDisksOf(client, instance));
  if (const auto found = std::ranges::find(kept, name, &KeptDisksView::name); found != kept.end())
    return *found;
  if (HasSnapshot(client, instance, name)) return std::nullopt;
  if (kept.empty()) {
    // An administrator may have meant the instance of a tenant.
    KeptDisksQuery anywhere;
    anywhere.instance = instance;
    for (const KeptDisksView& one : ListKeptDisks(client, anywhere).value_or(KeptDisks())) {
      if (one.name != name) continue;
      return Fail(Code::kNotFound, "{} has no kept disks; did you mean {}/{}?", instance,
                  one.name_space, one.instance_name);
    }
    return Fail(
        Code::kNotFound,
        "{} has no snapshot {}, and no kept disks; sf events shows when and why any were erased",
        instance, name);
  }
  return Fail(Code::kNotFound, "{} not found; the kept disks of {} are {}", name, instance,
              fmt::join(kept | std::views::transform(&KeptDisksView::name), ", "));
}

std::string RenderKeptDisks(const KeptDisks& kept, Style style, bool with_instances) {
  View table = Table({{"NAME", &KeptDisksView::name},
                      {"KEPT UNTIL", &KeptDisksView::kept_until, Format::kTime},
                      {"GB", &KeptDisksView::disk_total_gb},
                      {"NODE", &KeptDisksView::node}});
  if (with_instances) {
    table.columns.insert(table.columns.begin(), {{"NAMESPACE", &KeptDisksView::name_space},
                                                 {"INSTANCE", &KeptDisksView::instance_name}});
  }
  return Render(table, style, JsonText(ToApi(kept)));
}

std::string MentionKeptDisks(ApiClient& client, const std::string& instance) {
  const auto kept = instance.empty() ? ListKeptDisks(client, {}) : KeptDisksOf(client, instance);
  if (!kept || kept->empty()) return "";
  return fmt::format("{} of deleted or replaced disks {} kept: sf instance snapshots {}{}--kept",
                     kept->size() == 1 ? "1 set" : fmt::format("{} sets", kept->size()),
                     kept->size() == 1 ? "is" : "are", instance, instance.empty() ? "" : " ");
}

std::vector<std::string> KeptDiskNames(ApiClient& client) {
  std::vector<std::string> names;
  for (const KeptDisksView& one :
       ListKeptDisks(client, In<KeptDisksQuery>(client.name_space())).value_or(KeptDisks()))
    names.push_back(one.instance_name + "/" + one.name);
  return names;
}

std::string FateOfPresentDisks(const ChangeView& change) {
  if (!change.keeps_old_disks.has_value()) return "";
  if (change.undo_s == 0) return " This cannot be undone.";
  return fmt::format(" --undo can restore the current disks for up to {}.",
                     AgeInWords(static_cast<double>(std::time(nullptr) - change.undo_s)));
}

Parameter PurgeFlag() {
  return {"--purge", "erase the current disks instead of keeping them for --undo",
          &InstanceUndo::purge, Type::kSwitch};
}

}  // namespace sf::cli
