// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "compute/domain_spec.h"
#include "node/base/result.h"
#include "templates/render.h"

namespace sf::compute {

class LibvirtLink;

/// Proves that libvirt and QEMU can define and start a domain on this host. The domain has nothing
/// of a tenant, and Hypervisor does not list it.
///
/// Thread: worker (libvirt blocks).
class SelfTest {
 public:
  SelfTest(const std::string& uri, Architecture architecture, const Templates& templates);

  /// Removes the domain and its log again, also after a failure.
  Result<void> Run(VirtType virt_type);
  /// Whether the last run failed for that reason. Thread: any.
  bool found_virtlogd_hung() const { return found_virtlogd_hung_; }

 private:
  const bool uses_virtlogd_;
  const std::shared_ptr<LibvirtLink> link_;
  const Architecture architecture_;
  const Templates& templates_;
  std::atomic<bool> found_virtlogd_hung_ = false;
};

}  // namespace sf::compute
