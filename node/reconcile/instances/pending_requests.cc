// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/instances/pending_requests.h"

#include <utility>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/test_point.h"
#include "node/base/uuid.h"

namespace sf::reconcile {
namespace {

std::chrono::milliseconds Scaled(std::chrono::milliseconds time) { return time / TestSpeedup(); }

Result<void> SaveRequest(const std::filesystem::path& file, PowerRequest request) {
  TRY(MakeFolder(file.parent_path(), Readable::kByOwner));
  return WriteWhole(file, ToString(request), Readable::kByOwner, Durability::kOrdinary);
}

}  // namespace

PendingRequests::PendingRequests(std::filesystem::path directory)
    : directory_(std::move(directory)) {
  for (const auto& file : ListFolder(directory_)) {
    const InstanceId id(file.filename().string());
    const auto request = FromName<PowerRequest>(ReadWhole(file).value_or(""));
    if (IsUuid(id.value) && request && AsksGuest(*request)) Begin(id, *request);
  }
}

void PendingRequests::Begin(const InstanceId& id, PowerRequest request, double stop_at) {
  const auto now = Clock::now();
  PendingRequest pending{.request = request,
                         .next_press = now,
                         .deadline = now + Scaled(kTimeout),
                         .stop_at = stop_at};
  if (pending.is_timed()) {
    Forget(id);
  } else {
    pending.next_press += Scaled(kPressPeriod);
    log::IfFailed("saving a power request", SaveRequest(directory_ / id.value, request));
  }
  const std::lock_guard lock(mutex_);
  requests_.insert_or_assign(id, pending);
}

void PendingRequests::Reschedule(const InstanceId& id, bool was_pressed) {
  const std::lock_guard lock(mutex_);
  const auto found = requests_.find(id);
  if (found == requests_.end()) return;
  PendingRequest& pending = found->second;
  const auto before = std::exchange(pending.next_press, Clock::now() + Scaled(kPressPeriod));
  if (!was_pressed && !pending.is_timed()) pending.deadline += pending.next_press - before;
}

void PendingRequests::Forget(const InstanceId& id) {
  log::IfFailed("removing a power request", RemoveAll(directory_ / id.value));
  const std::lock_guard lock(mutex_);
  requests_.erase(id);
}

std::optional<PendingRequest> PendingRequests::Find(const InstanceId& id) const {
  const std::lock_guard lock(mutex_);
  const auto found = requests_.find(id);
  return found == requests_.end() ? std::nullopt : std::optional(found->second);
}

std::vector<InstanceId> PendingRequests::Due() const {
  const std::lock_guard lock(mutex_);
  std::vector<InstanceId> due;
  for (const auto& [id, pending] : requests_) {
    if (pending.next_press <= Clock::now()) due.push_back(id);
  }
  return due;
}

}  // namespace sf::reconcile
