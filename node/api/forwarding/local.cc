// SPDX-License-Identifier: Apache-2.0
#include "node/api/forwarding/local.h"

#include <chrono>
#include <future>
#include <memory>
#include <string_view>
#include <utility>

#include "compute/console.h"
#include "compute/instance_files.h"
#include "images/image_index.h"
#include "node/base/log.h"
#include "node/base/terminal_text.h"
#include "node/model/snapshot.h"
#include "node/protocols/tcp_port.h"
#include "node/types/console_signs.h"

namespace sf::api {
namespace {

using compute::PowerRequest;

constexpr std::chrono::seconds kDeadline{30};
/// Time for a person to open the file with the password.
constexpr std::chrono::minutes kScreenValidity{5};
/// How much of its log a console shows first.
constexpr std::size_t kConsoleEnd = 4096;

bool IsLoopback(std::string_view address) {
  return address.starts_with("127.") || address == "::1";
}

}  // namespace

template <class T>
Result<T> LocalInstances::OnWorker(const InstanceId& instance, std::function<Result<T>()> job) {
  auto promise = std::make_shared<std::promise<Result<T>>>();
  std::future<Result<T>> done = promise->get_future();
  if (!workers_.Submit(instance.value,
                       [promise, job = std::move(job)] { promise->set_value(job()); })) {
    return Fail(Code::kUnavailable, "node {} is stopping or overloaded", self_);
  }
  if (done.wait_for(kDeadline) != std::future_status::ready) {
    return Fail(Code::kTimeout, "node {} did not finish the operation on instance {} within {} s",
                self_, instance, kDeadline.count());
  }
  // A pool that stops destroys the job, and the promise with it.
  try {
    return done.get();
  } catch (const std::future_error&) {
    return Fail(Code::kUnavailable, "node {} is stopping", self_);
  }
}

Result<void> LocalInstances::CheckStaysOn(const Instance& instance,
                                          std::vector<std::string>& warnings) {
  const InstanceId& id = instance.uuid;
  if (instance.login.boot != BootState::kStopping || power_.Pending(id) == PowerRequest::kReboot)
    return {};
  // The row may not know yet that the guest has stopped.
  const auto state =
      OnWorker<compute::DomainState>(id, [this, id] { return hypervisor_.State(id); });
  if (!state || IsOff(*state)) return {};
  if (instance.agent.state == kAgentStopped)
    return Fail(Code::kNotReady, "instance {} is still shutting down", instance.spec.name);
  warnings.push_back(fmt::format(
      "instance {} was asked to shut down; if its guest has begun to, it will still power off",
      instance.spec.name));
  return {};
}

Result<void> LocalInstances::ChangePower(const Instance& instance, const PowerCall& power) {
  const bool shuts_down = power.request == PowerRequest::kShutDown;
  if (!instance.member.group.empty() && (shuts_down || power.wanted == 1)) {
    TRY(store_.instances.RecordShutdownRequest(instance.uuid, shuts_down));
  }
  auto done = OnWorker<void>(instance.uuid, [this, id = instance.uuid, &power]() -> Result<void> {
    // Stored first. Otherwise, the reconciler could restart an instance that was just switched off.
    if (power.wanted == 0) TRY(store_.instances.WantPowerOff(id));
    if (power.wanted == 1) TRY(Start(id));
    TRY(power_.Request(id, power.request));
    if (power.request == PowerRequest::kReset) MarkStart(id);
    const compute::DomainState state = TRY(hypervisor_.State(id));
    // libvirt does not notice a pause of a guest that is stalled already.
    if (state.is_stalled && power.request == PowerRequest::kPause)
      TRY(store_.instances.WantPause(id));
    if (power.boot) TRY(EndBoot(id, IsOff(state) ? BootState::kUnknown : *power.boot));
    TRY(store_.instances.RecordPower(id, std::string(ToString(state.power)),
                                     /*switched_off=*/false));
    return store_.events.Add(
        {.object_type = "instance", .object = id.value, .message = power.name});
  });
  // The node no longer tries to start it, so the reason why it could not is out of date.
  if (done && power.wanted == 0 && instance.state == InstanceState::kCreated &&
      !instance.error_message.empty())
    return store_.instances.ReplaceMessage(instance, "");
  if (done || power.wanted < 0) return done;
  // The reconciler follows a wish that was stored, and a job that is late still stores it.
  if (Error& error = done.error();
      error.code == Code::kUnavailable || error.code == Code::kTimeout) {
    error.message += fmt::format("; instance {} may still {}", instance.spec.name,
                                 power.wanted == 1 ? "start" : "power off");
  }
  return done;
}

Result<void> LocalInstances::Start(const InstanceId& id) {
  const auto state = hypervisor_.State(id);
  // A paused domain refuses the request, which must then leave the stop time alone.
  if (state && state->power == compute::Power::kPaused) return {};
  TRY(store_.instances.WantPowerOn(id));
  // The guest may have powered off so recently that its watcher has not noticed.
  if (state ? IsOff(*state) : state.error().code == Code::kNotFound) {
    TRY(EndBoot(id, BootState::kUnknown));
    MarkStart(id);
  }
  return prepare_(id);
}

// The caller's next read must not show the old boot as complete.
Result<void> LocalInstances::EndBoot(const InstanceId& id, BootState next) {
  TRY(store_.instances.RecordBoot(id, next));
  boot_ends_(id, next);
  return {};
}

// A full disk must not fail a power call.
void LocalInstances::MarkStart(const InstanceId& id) const {
  (void)compute::MarkConsoleStart(compute::InstanceFiles(folder_, id).console_log());
}

Result<std::string> LocalInstances::ReadConsole(const Instance& instance,
                                                const ConsoleQuery& query) {
  const auto log = compute::InstanceFiles(folder_, instance.uuid).console_log();
  std::string text = TRY(compute::ReadConsole(log, query.length));
  if (!query.mark_boot || !MayRun(instance)) return text;
  const std::size_t since_start = compute::ConsoleBytesSinceStart(log).value_or(text.size());
  return MarkPresentBoot(std::move(text), since_start);
}

Result<void> LocalInstances::ClearConsole(const Instance& instance) {
  return compute::TruncateConsole(compute::InstanceFiles(folder_, instance.uuid).console_log());
}

Result<std::string> LocalInstances::OpenScreen(const Instance& instance,
                                               const std::string& viewer) {
  if (IsLoopback(screen_host_) && !own_addresses_().contains(viewer)) {
    return Fail(
        Code::kConflict,
        "screens listen only on {} of node {}: set CONSOLE_ADDRESS there to an address that you "
        "can reach, then power the instance off and on; or open the screen on the node",
        screen_host_, self_);
  }
  const auto screen = TRY(OnWorker<compute::Screen>(instance.uuid, [this, id = instance.uuid] {
    return hypervisor_.OpenScreen(id, kScreenValidity);
  }));
  // The password must not be in an event or the log, only in the answer.
  TRY(store_.events.Add(
      {.object_type = "instance", .object = instance.uuid.value, .message = "screen opened"}));
  return fmt::format(
      "[virt-viewer]\ntype={}\nhost={}\nport={}\npassword={}\ntitle={}\ndelete-this-file=1\n",
      screen.type, screen_host_, screen.port, screen.password, instance.spec.name);
}

Result<FileDescriptor> LocalInstances::ConnectConsole(std::uint16_t port) const {
  return ConnectTcp(screen_host_, port);
}

Result<FileDescriptor> LocalInstances::ConnectScreen(const InstanceId& instance) {
  return OnWorker<FileDescriptor>(instance,
                                  [this, instance] { return hypervisor_.ConnectScreen(instance); });
}

std::string LocalInstances::ConsoleEnd(const InstanceId& instance) const {
  const auto end =
      compute::ReadConsole(compute::InstanceFiles(folder_, instance).console_log(), kConsoleEnd);
  if (!end) return {};
  // The first line is incomplete.
  return WithoutTerminalQueries(end->size() < kConsoleEnd ? *end
                                                          : end->substr(end->find('\n') + 1));
}

// Without waiting: consoles have to work while the database is away.
void LocalInstances::Note(const InstanceId& instance, const std::string& message) {
  (void)workers_.Submit("events of streams", [this, instance, message] {
    const auto noted = store_.events.Add(
        {.object_type = "instance", .object = instance.value, .message = message});
    if (!noted) log::Warn("no event instance={} message={}", instance, message);
  });
}

Result<BlobId> LocalInstances::Screenshot(const Instance& instance) {
  const std::string picture = TRY(OnWorker<std::string>(
      instance.uuid, [this, id = instance.uuid] { return hypervisor_.Screenshot(id); }));
  const images::BlobFile file = TRY(blobs_.KeepBytes(picture));
  Blob blob;
  blob.sha256 = file.digests.sha256;
  blob.sha512 = file.digests.sha512;
  blob.size = static_cast<std::int64_t>(file.bytes);
  blob.fetched_at = images::UnixNow();
  blob = TRY(store_.blobs.Store(self_, blob));
  TRY(store_.artifacts.Publish({.name_space = instance.spec.name_space,
                                .type = "other",
                                .source_url = SnapshotUrl(instance.uuid, "screenshot"),
                                .blob = blob.uuid,
                                .message = "screenshot taken"}));
  return blob.uuid;
}

}  // namespace sf::api
