// SPDX-License-Identifier: Apache-2.0
#include "compute/self_test.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "compute/domain_logs.h"
#include "compute/libvirt_link.h"
#include "compute/platform.h"
#include "node/base/uuid.h"

namespace sf::compute {
namespace {

/// This is longer than for an instance, because a host that is only slow must pass.
constexpr std::chrono::seconds kSelfTestTimeout{45};

// The started domain is transient and tied to the connection, so it ends even if this process dies.
Result<void> TryDomain(virConnectPtr connection, const std::string& xml) {
  const DomainHandle defined(virDomainDefineXML(connection, xml.c_str()));
  if (!defined || virDomainUndefine(defined.get()) < 0)
    return LibvirtFailure("the self-test cannot define a domain");
  DomainHandle started(virDomainCreateXML(connection, xml.c_str(),
                                          VIR_DOMAIN_START_PAUSED | VIR_DOMAIN_START_AUTODESTROY));
  // libvirt's test driver refuses these flags.
  if (!started && virGetLastErrorCode() == VIR_ERR_INVALID_ARG)
    started.reset(virDomainCreateXML(connection, xml.c_str(), 0));
  if (!started) return LibvirtFailure("the self-test cannot start a domain");
  if (virDomainDestroy(started.get()) < 0)
    return LibvirtFailure("the self-test cannot stop its domain");
  return {};
}

}  // namespace

SelfTest::SelfTest(std::string uri, Architecture architecture, const Templates& templates)
    : link_(std::make_shared<LibvirtLink>(std::move(uri), "sf-self-test-", kSelfTestTimeout)),
      architecture_(architecture),
      templates_(templates) {}

Result<void> SelfTest::Run(VirtType virt_type) {
  // The daemon and `sf-node check` may test at the same time.
  const std::string name = link_->prefix() + RandomHex(4);
  const nlohmann::json values = {{"name", name},
                                 {"virt_type", virt_type == VirtType::kKvm ? "kvm" : "qemu"},
                                 {"kvm", virt_type == VirtType::kKvm},
                                 {"kernel_architecture", KernelName(architecture_)},
                                 {"video_model", PlatformOf(architecture_).usual_video},
                                 {"machine", ToString(PlatformOf(architecture_).usual_machine)}};
  const std::string xml = TRY(templates_.Render("self_test.xml", values));
  return link_->Call("self-test", [name, xml](virConnectPtr connection) {
    Result<void> result = TryDomain(connection, xml);
    RemoveLogsByName(name);
    return result;
  });
}

}  // namespace sf::compute
