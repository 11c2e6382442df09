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
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/terminal_text.h"
#include "node/model/snapshot.h"
#include "node/protocols/tcp_port.h"
#include "node/protocols/unix_address.h"
#include "node/types/action.h"
#include "node/types/console_signs.h"

namespace sf::api {
namespace {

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

Result<std::vector<std::string>> LocalInstances::ChangePower(const Instance& instance,
                                                             PowerRequest request) {
  auto done = OnWorker<std::vector<std::string>>(
      instance.uuid, [this, instance, request] { return request_power_(instance, request); });
  const bool starts = request == PowerRequest::kPowerOn;
  if (done || (!starts && request != PowerRequest::kPowerOff)) return done;
  // The reconciler follows a wish that was stored, and a job that is late still stores it.
  if (Error& error = done.error();
      error.code == Code::kUnavailable || error.code == Code::kTimeout) {
    error.message += fmt::format("; instance {} may still {}", instance.spec.name,
                                 starts ? "start" : "power off");
  }
  return done;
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
  TRY(store_.events.Add({Action::kScreenOpened, instance.uuid}));
  return fmt::format(
      "[virt-viewer]\ntype={}\nhost={}\nport={}\npassword={}\ntitle={}\ndelete-this-file=1\n",
      screen.type, screen_host_, screen.port, screen.password, instance.spec.name);
}

Result<FileDescriptor> LocalInstances::ConnectConsole(const InstanceId& instance,
                                                      std::uint16_t port) const {
  const auto socket = compute::InstanceFiles(folder_, instance).console_socket();
  if (Exists(socket)) return ConnectUnix(socket);
  // Any account could listen on the port of a console that has a socket.
  if (port == 0) return Fail(Code::kConflict, "instance {} is not running", instance);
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
void LocalInstances::Note(const NewEvent& event) {
  (void)workers_.Submit("events of streams", [this, event] {
    if (!store_.events.Add(event))
      log::Warn("no event instance={} message={}", event.object.key,
                MessageOf(event.action, event.extra));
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
                                .action = Action::kScreenshotTaken}));
  return blob.uuid;
}

}  // namespace sf::api
