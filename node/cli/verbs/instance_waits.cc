// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/instance_waits.h"

#include <algorithm>
#include <utility>

#include "node/base/reference.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

/// Returns whether `instance` has the state `wanted`, or an error if it never will.
Result<bool> HasArrived(const InstanceView& instance, InstanceState wanted) {
  if (instance.state == wanted) return true;
  if (wanted == InstanceState::kDeleted || IsUnderConstruction(instance.state)) return false;
  return Fail(Code::kConflict, "{} is in state {}{}", instance.name, ToString(instance.state),
              instance.error_message ? ": " + *instance.error_message : "");
}

Result<void> AwaitState(ApiClient& client, InstanceState wanted, std::string& answer) {
  auto instance = TRY(ParseAnswer<InstanceView>(answer));
  Progress progress;
  const auto has_arrived = [&](Elapsed waited) -> Result<bool> {
    if (TRY(HasArrived(instance, wanted))) return true;
    if (waited >= client.patience()) {
      return Fail(Code::kNotReady, "{} is still in state {} after {} s; the operation continues",
                  instance.name, ToString(instance.state), client.patience().count());
    }
    progress.Show(client, instance);
    return false;
  };
  auto done =
      Watch(client, endpoints::kGetInstance, {instance.uuid}, instance, has_arrived, &answer);
  if (done || done.error().code != Code::kNotFound) return done;
  if (wanted == InstanceState::kDeleted) return {};
  // A trusted namespace may create an instance in another one, but may not look at it afterwards.
  if (const std::string& own = client.settings().name_space;
      own == "system" || own == instance.name_space)
    return done;
  Warn(fmt::format("{} is being created in {}; only that namespace can see when it is ready",
                   instance.name, instance.name_space));
  return {};
}

}  // namespace

Result<void> AwaitCreation(ApiClient& client, std::string& answer) {
  return AwaitState(client, InstanceState::kCreated, answer);
}

Result<bool> HasRestarted(const InstanceView& instance) {
  if (!TRY(HasArrived(instance, InstanceState::kCreated))) return false;
  if (!instance.restart) return true;
  if (instance.restart->state != RestartState::kFailed) return false;
  return Fail(Code::kConflict, "{} was not changed: {}", instance.name,
              instance.restart->error.value_or(""));
}

Result<void> AwaitRestart(ApiClient& client, std::string& answer) {
  auto instance = TRY(ParseAnswer<InstanceView>(answer));
  Progress progress;
  Elapsed moved{};
  std::int64_t copied = 0;
  const auto has_ended = [&](Elapsed waited) -> Result<bool> {
    if (TRY(HasRestarted(instance))) return true;
    const RestartView restart = instance.restart.value_or(RestartView{RestartState::kStarting});
    if (std::exchange(copied, restart.copied_bytes) != restart.copied_bytes) moved = waited;
    if (waited - moved >= client.patience()) {
      return Fail(Code::kNotReady, "{} is still {} after {} s; the operation continues",
                  instance.name, ToString(restart.state), client.patience().count());
    }
    const bool copies = restart.state == RestartState::kCopying;
    progress.Show(instance.name, ToString(restart.state),
                  copies ? ByteProgress{copied, restart.total_bytes} : ByteProgress());
    return false;
  };
  // The first UUID finds each successor.
  const std::string uuid = instance.uuid;
  return Watch(client, endpoints::kGetInstance, {uuid}, instance, has_ended, &answer);
}

Result<void> AwaitDeletion(ApiClient& client, std::string& answer) {
  return AwaitState(client, InstanceState::kDeleted, answer);
}

Result<void> AwaitDeletionOf(ApiClient& client, const std::vector<std::string>& uuids) {
  for (const std::string& uuid : uuids) {
    std::string answer = TRY(client.CallForText(endpoints::kGetInstance, {uuid}, nullptr));
    TRY(AwaitDeletion(client, answer));
  }
  return {};
}

Result<void> AwaitDeletions(ApiClient& client, std::string& answer) {
  return AwaitDeletionOf(client, TRY(ParseAnswer<std::vector<std::string>>(answer)));
}

Result<void> KeepPassword(const std::string& first, std::string& last) {
  const auto instance = TRY(ParseAnswer<InstanceView>(first));
  if (!instance.password) {
    return Fail(Code::kConflict,
                "the instance was created, but the response with its password was lost; to get a "
                "new one: sf instance password {}",
                ReferenceTo(instance.name_space, instance.name));
  }
  auto fields = TRY(ParseAnswer<JsonObject>(last));
  fields[KeyOf(&InstanceView::password)] = *instance.password;
  last = JsonText(fields);
  return {};
}

bool HasFailed(const GroupView& group) {
  using enum GroupMemberState;
  const auto count = [&group](GroupMemberState state) {
    return std::ranges::count(group.members, state, &GroupMemberView::state);
  };
  const bool is_starting =
      count(kStarting) > 0 && count(kStarting) + count(kReady) + count(kOutdated) >= group.keep;
  return group.problem && !is_starting;
}

}  // namespace sf::cli
