// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <string>

#include "node/base/periodic_job.h"
#include "node/base/published.h"
#include "node/base/result.h"

namespace sf::reconcile {

/// Tests whether this node can build instances: its storage takes new files, the daemon has spare
/// descriptors, and libvirt lists the domains. Failed builds do not count, because a tenant's image
/// can cause them.
///
/// Thread: loop, unless noted.
class BuildCheck {
 public:
  /// A restart of libvirtd, or one late answer, is over by then.
  static constexpr int kMaxTicksWithoutList = 10;
  /// A slow disk takes an unsynced block far sooner.
  static constexpr int kMaxTicksOfWrite = 40;

  BuildCheck(EventLoop& loop, WorkerPool& workers, const std::filesystem::path& storage,
             std::function<void(bool can_build)> on_change);

  PeriodicJob& job() { return job_; }
  /// Call every second.
  void Tick();
  void Stop() { job_.Stop(); }

  /// Takes the error of the reconciler's last listing of this host, or an empty text. Thread: any.
  void NoteListing(std::string error) { list_error_.Write(std::move(error)); }
  /// Why the node cannot build; empty if it can. Thread: any.
  std::string problem() const { return *problem_.Read(); }

 private:
  void OnStorageTested(const Result<void>& result);
  void Publish();

  const std::function<void(bool)> on_change_;
  PeriodicJob job_;
  std::string storage_error_;
  int ticks_of_write_ = 0;
  Published<std::string> list_error_;
  int ticks_without_list_ = 0;
  Published<std::string> problem_;
};

}  // namespace sf::reconcile
