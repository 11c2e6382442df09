// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/build_check.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "compute/capacity.h"
#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/test_point.h"

namespace sf::reconcile {
namespace {

constexpr int kCheckTicks = 10;
constexpr int kRecheckTicks = 2;
constexpr int kSystemDisksTicks = 60;
/// With this empty file, a restarted daemon goes on testing.
constexpr const char* kSelfTestFailed = "self_test_failed";

// The file has no name, so no listing sees it, and a crash leaves nothing behind.
Result<void> TestDirectory(const std::filesystem::path& directory) {
  constexpr std::uint64_t kMinFreeBytes = 16 << 20;
  const std::string block(4096, 'x');
  const FileDescriptor file(::open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  // Some file systems, such as NFS, have no unnamed files.
  const bool is_writable = file.get() >= 0
                               ? ::write(file.get(), block.data(), block.size()) > 0
                               : errno == EOPNOTSUPP && ::access(directory.c_str(), W_OK) == 0;
  if (!is_writable) return FailErrno("write to", directory);
  if (TRY(compute::ReadDiskSpace(directory)).free_bytes >= kMinFreeBytes) return {};
  return Fail(Code::kNoCapacity, "the disk of {} is full", directory.string());
}

Result<void> TestStorage(const std::filesystem::path& storage) {
  constexpr std::size_t kDescriptorsOfBuild = 8;
  std::vector<FileDescriptor> spare;
  while (spare.size() < kDescriptorsOfBuild) {
    const int descriptor = ::open(storage.c_str(), O_PATH | O_CLOEXEC);
    if (descriptor < 0) return FailErrno("open", storage);
    spare.emplace_back(descriptor);
  }
  spare.clear();
  for (const char* const name : {"instances", "images", "blobs"})
    TRY(TestDirectory(storage / name));
  return {};
}

// libvirt also writes below /etc, but systemd makes that read-only for the daemon.
std::string SystemDiskErrors() {
  std::string errors;
  for (const char* const directory : {"/", "/var/lib/libvirt/qemu", "/var/log/libvirt/qemu"}) {
    if (!Exists(directory)) continue;
    if (const auto written = TestDirectory(directory); !written) errors += written.error().message;
  }
  return errors;
}

// If the storage refuses this, TestStorage() marks the node anyway.
void RememberSelfTest(const std::filesystem::path& storage, bool has_passed) {
  if (has_passed) {
    (void)RemoveAll(storage / kSelfTestFailed);
  } else {
    (void)File::Create(storage / kSelfTestFailed);
  }
}

}  // namespace

BuildCheck::BuildCheck(EventLoop& loop, WorkerPool& workers, const std::filesystem::path& storage,
                       std::function<Result<void>()> self_test, std::function<void(bool)> on_change)
    : loop_(loop),
      on_change_(std::move(on_change)),
      job_(loop, workers, "build check", kCheckTicks,
           [this, storage] {
             return [this, result = TestStorage(storage)] { OnStorageTested(result); };
           }),
      system_disks_job_(
          loop, workers, "system disks", kSystemDisksTicks / TestSpeedup(),
          [this] { return [this, errors = SystemDiskErrors()] { OnSystemDisksTested(errors); }; }),
      self_test_job_(loop, workers, "self-test", /*period_ticks=*/0,
                     [this, storage, run = std::move(self_test)] {
                       const Result<void> result = run();
                       RememberSelfTest(storage, result.has_value());
                       return [this, result] { OnSelfTested(result); };
                     }) {
  if (Exists(storage / kSelfTestFailed)) self_tests_.NoteSuspicion();
}

void BuildCheck::Tick() {
  ticks_without_list_ = list_error_.Read()->empty() ? 0 : ticks_without_list_ + 1;
  if (job_.state().phase == PeriodicJob::State::Phase::kRunning &&
      ++ticks_of_write_ == kMaxTicksOfWrite)
    storage_error_ = "a write to STORAGE_PATH is hanging";
  Publish();
  job_.Tick();
  system_disks_job_.Tick();
  self_tests_.Advance(TestSpeedup());
  StartSelfTestIfDue();
}

void BuildCheck::NoteStart(bool succeeded) {
  loop_.Post([this, succeeded] {
    if (succeeded) return self_tests_.NoteStartedDomain();
    self_tests_.NoteSuspicion();
    StartSelfTestIfDue();
  });
}

// The self-test decides, because a host may have a read-only root on purpose.
void BuildCheck::OnSystemDisksTested(const std::string& errors) {
  if (system_disks_error_.Changes(errors)) self_tests_.NoteSuspicion();
}

void BuildCheck::StartSelfTestIfDue() {
  if (self_tests_.BeginIfDue(is_slow_)) self_test_job_.Begin();
}

void BuildCheck::OnSelfTested(const Result<void>& result) {
  if (result) log::Info("the self-test has passed");
  self_tests_.NoteResult(result.has_value(), is_slow_);
  self_test_error_ = self_tests_.has_failed() ? result.error().message : "";
  Publish();
}

void BuildCheck::OnStorageTested(const Result<void>& result) {
  ticks_of_write_ = 0;
  storage_error_ = result ? "" : result.error().message;
  if (!result) job_.BeginIn(kRecheckTicks);
  Publish();
}

void BuildCheck::Publish() {
  std::string found = storage_error_;
  if (found.empty() && ticks_without_list_ >= kMaxTicksWithoutList) found = *list_error_.Read();
  if (found.empty()) found = self_test_error_;
  const std::string before = problem();
  if (found == before) return;
  problem_.Write(found);
  if (found.empty() == before.empty()) return;
  if (found.empty()) {
    log::Info("this node can build instances again");
  } else {
    log::Warn("this node cannot build instances error={}", found);
  }
  on_change_(found.empty());
}

}  // namespace sf::reconcile
