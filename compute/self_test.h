// SPDX-License-Identifier: Apache-2.0
#pragma once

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
  SelfTest(std::string uri, Architecture architecture, const Templates& templates);

  /// Removes the domain and its log again, also after a failure.
  Result<void> Run(VirtType virt_type);

 private:
  const std::shared_ptr<LibvirtLink> link_;
  const Architecture architecture_;
  const Templates& templates_;
};

}  // namespace sf::compute
