// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_run.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "node/base/json_text.h"
#include "node/cli/output/progress.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/types/endpoints/groups.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/interfaces.h"
#include "node/types/endpoints/networks.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

/// Stopping between two steps is worse than waiting, so --async does not shorten this.
constexpr std::chrono::seconds kPatienceBetweenSteps = 10min;

/// Holds the UUIDs of instances and groups. A group stands for its members, too.
using Uuids = std::set<std::string>;

bool IsAmong(const InstanceView& instance, const Uuids& uuids) {
  const auto is_listed = [&uuids](const std::string& uuid) { return uuids.contains(uuid); };
  return is_listed(instance.uuid) || std::ranges::any_of(instance.former_uuids, is_listed);
}

/// Returns the names of the objects in `uuids` on which the cluster still works, or kConflict if
/// one has failed.
Result<std::vector<std::string>> UnderWay(const LabObjects& present, const Uuids& uuids,
                                          const Uuids& restarted) {
  std::vector<std::string> names;
  for (const InstanceView& instance : present.leaving) {
    if (uuids.contains(instance.uuid) || uuids.contains(instance.group_uuid.value_or("")))
      names.push_back(instance.name);
  }
  for (const InstanceView& instance : present.instances) {
    if (!IsAmong(instance, uuids)) continue;
    // An earlier run may have left a failure, which does not concern this one.
    const bool restarts = instance.restart && instance.restart->state != RestartState::kFailed;
    if (restarts || IsAmong(instance, restarted)) {
      if (!TRY(HasRestarted(instance))) names.push_back(instance.name);
      continue;
    }
    if (instance.state == InstanceState::kCreated) continue;
    if (instance.state == InstanceState::kError)
      return Fail(Code::kConflict, "{}: {}", instance.name, instance.error_message.value_or(""));
    names.push_back(instance.name);
  }
  for (const GroupView& group : present.groups) {
    if (!uuids.contains(group.uuid) || group.complete) continue;
    if (HasFailed(group)) return Fail(Code::kConflict, "{}: {}", group.name, *group.problem);
    // Each member that becomes ready is progress.
    const std::int64_t missing = std::max<std::int64_t>(1, group.keep - group.members_ready);
    names.insert(names.end(), static_cast<std::size_t>(missing),
                 group.problem ? fmt::format("{} ({})", group.name, *group.problem) : group.name);
  }
  return names;
}

class Runner {
 public:
  Runner(ApiClient& client, const Document& file, LabLock& lock)
      : client_(client), file_(file), lock_(lock) {}

  Result<LabObjects> Run(const Plan& plan, LabObjects present) {
    TRY(GiveUpExchangedPorts(plan));
    for (std::size_t done = 0; done < plan.steps.size(); ++done) {
      auto taken = AwaitAndTake(plan.steps[done]);
      if (taken) continue;
      if (plan.loses_disks) {
        taken.error().message +=
            fmt::format("; stopped after {} of {} steps; no more disks will be deleted", done,
                        plan.steps.size());
      }
      return std::unexpected(taken.error());
    }
    lock_.Release();
    if (!plan.steps.empty()) present = TRY(ReadNamespace(client_));
    if (client_.patience() == 0s) return present;

    Uuids all = freeing_;
    for (const InstanceView& instance : present.leaving) {
      if (Owns(instance.metadata)) all.insert(instance.uuid);
    }
    for (const InstanceView& instance : present.instances) {
      if (Owns(instance.metadata) && !instance.group_uuid) all.insert(instance.uuid);
    }
    for (const GroupView& group : present.groups) {
      if (Owns(group.metadata)) all.insert(group.uuid);
    }
    return Await(std::move(present), all, /*between_steps=*/false);
  }

 private:
  bool Owns(const json& metadata) const { return OwnerIn(metadata) == file_.root["name"]; }

  Result<void> GiveUpExchangedPorts(const Plan& plan) {
    for (const LabStep& step : plan.steps) {
      for (const json& port : step.change.unpublish_first) {
        TRY(lock_.Keep());
        const auto unpublish = [&](const auto& endpoint) {
          return client_.Call(endpoint, {step.change.uuid,
                                         port.is_string() ? port.get<std::string>() : port.dump()});
        };
        TRY(step.step.kind == ObjectKind::kGroup ? unpublish(endpoints::kUnpublishGroupPort)
                                                 : unpublish(endpoints::kUnpublishInstancePort));
      }
    }
    return {};
  }

  Result<void> AwaitAndTake(const LabStep& step) {
    const bool loses_disks = step.change.loses_disks;
    Uuids awaited;
    if (loses_disks) awaited.merge(starting_);
    if (!step.deletes() || step.is_network()) awaited.merge(freeing_);
    if (!awaited.empty()) TRY(Await(TRY(ReadNamespace(client_)), awaited, /*between_steps=*/true));

    TRY(lock_.Keep());
    const auto concerned = Take(step);
    if (!concerned) return InFile(file_, step, concerned.error());
    if (step.is_network()) return {};
    if (step.change.verdict == ChangeVerdict::kRestart) {
      for (Uuids* uuids : {&restarted_, &starting_, &freeing_})
        uuids->insert(concerned->begin(), concerned->end());
    }
    if (step.deletes() || loses_disks) freeing_.insert(concerned->begin(), concerned->end());
    if (!step.deletes() &&
        (loses_disks || !step.step.uuid || FieldsOf(step.change).contains(KeyOf(&GroupView::keep))))
      starting_.insert(concerned->begin(), concerned->end());
    return {};
  }

  /// Returns the object that the step has made, changed or deleted, with a deleted group's members.
  Result<Uuids> Take(const LabStep& step) {
    using namespace endpoints;
    switch (step.step.kind) {
      case ObjectKind::kNetwork:
        return TakeBy(step, kCreateNetwork, kUpdateNetwork, kDeleteNetwork);
      case ObjectKind::kGroup: return TakeBy(step, kCreateGroup, kUpdateGroup, kDeleteGroup);
      case ObjectKind::kInstance: break;
    }
    return TakeBy(step, kCreateInstance, kUpdateInstance, kDeleteInstance);
  }

  Result<Uuids> TakeBy(const LabStep& lab_step, const auto& create, const auto& update,
                       const endpoints::Operation& remove) {
    const DryRunStep& step = lab_step.step;
    if (!step.uuid) return Uuids{TRY(client_.CallWithJson(create, {}, step.request)).uuid};
    if (lab_step.deletes()) return Delete(remove, lab_step);
    // If the object has changed since the plan, the node destroys no more than the plan has shown.
    json request = step.request;
    request[KeyOf(&InstanceUpdate::replace)] =
        lab_step.change.loses_disks || lab_step.change.verdict == ChangeVerdict::kReplace;
    return Uuids{TRY(client_.CallWithJson(update, {*step.uuid}, request)).uuid};
  }

  Result<Uuids> Delete(const endpoints::Operation& endpoint, const LabStep& step) {
    const std::string uuid = step.step.uuid.value_or("");
    const json request = step.purges ? json{{KeyOf(&InstanceDelete::purge), true}} : json();
    const auto answer = client_.CallForText(endpoint, {uuid}, request);
    // The object may have expired since the plan was made.
    if (!answer && answer.error().code != Code::kNotFound) return std::unexpected(answer.error());
    Uuids deleted = {uuid};
    if (!answer || step.step.kind != ObjectKind::kGroup) return deleted;
    for (const std::string& member : TRY(ParseAnswer<std::vector<std::string>>(*answer)))
      deleted.insert(member);
    return deleted;
  }

  /// Gives up when nothing has become ready for too long.
  Result<LabObjects> Await(LabObjects present, const Uuids& uuids, bool between_steps) {
    const auto patience = std::max(client_.patience(), between_steps ? kPatienceBetweenSteps : 0s);
    Progress progress;
    Elapsed moved{};
    std::size_t before = 0;
    const auto are_done = [&](Elapsed waited) -> Result<bool> {
      if (before > 0) present = TRY(ReadNamespace(client_));
      const auto names = TRY(UnderWay(present, uuids, restarted_));
      if (names.empty()) return true;
      if (std::exchange(before, names.size()) != names.size()) moved = waited;
      if (waited - moved >= patience)
        return Fail(Code::kNotReady, "{} is not ready yet; run sf apply again to continue",
                    names.front());
      const std::string others = before > 1 ? fmt::format(" and {} more", before - 1) : "";
      progress.Show(file_.path, "waiting for " + names.front() + others);
      if (between_steps) TRY(lock_.Keep());
      return false;
    };
    TRY(WaitUntil(client_, are_done));
    return present;
  }

  ApiClient& client_;
  const Document& file_;
  LabLock& lock_;
  Uuids restarted_;
  Uuids starting_;  ///< These must have succeeded before another disk is deleted.
  Uuids freeing_;   ///< These will free room or addresses that a later step may need.
};

}  // namespace

Result<LabObjects> RunPlan(ApiClient& client, const Document& file, const Plan& plan,
                           LabObjects present, LabLock& lock) {
  return Runner(client, file, lock).Run(plan, std::move(present));
}

}  // namespace sf::cli
