// SPDX-License-Identifier: Apache-2.0
#include "compute/self_test.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <chrono>
#include <nlohmann/json.hpp>

#include "compute/apparmor.h"
#include "compute/domain_logs.h"
#include "compute/libvirt_link.h"
#include "compute/platform.h"
#include "compute/screen.h"
#include "node/base/file_descriptor.h"
#include "node/base/uuid.h"

namespace sf::compute {
namespace {

/// This is longer than for an instance, because a host that is only slow must pass.
constexpr std::chrono::seconds kSelfTestTimeout{45};

/// libvirtd waits for virtlogd without a time limit, so the two look alike when that one hangs. A
/// working virtlogd closes a connection as soon as its client has ended it.
bool IsVirtlogdHung() {
  constexpr int kPatienceMs = 15'000;
  const sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = "/run/libvirt/virtlogd-sock"};
  const FileDescriptor client(::socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (::connect(client.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return errno == EAGAIN;  // Its backlog is full.
  ::shutdown(client.get(), SHUT_WR);
  pollfd closed = {.fd = client.get(), .events = POLLIN, .revents = 0};
  return ::poll(&closed, 1, kPatienceMs) == 0;
}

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

SelfTest::SelfTest(const std::string& uri, Architecture architecture, const Templates& templates)
    : uses_virtlogd_(uri == "qemu:///system"),
      link_(std::make_shared<LibvirtLink>(uri, "sf-self-test-", kSelfTestTimeout)),
      architecture_(architecture),
      templates_(templates) {}

Result<void> SelfTest::Run(VirtType virt_type) {
  found_virtlogd_hung_ = uses_virtlogd_ && IsVirtlogdHung();
  if (found_virtlogd_hung_)
    return Fail(Code::kUnavailable, "the self-test cannot start a domain: virtlogd is hung");
  // The daemon and `sf-node check` may test at the same time.
  const std::string name = link_->prefix() + RandomHex(4);
  const std::string uuid = MakeUuid();
  const nlohmann::json values = {{"name", name},
                                 {"uuid", uuid},
                                 {"virt_type", virt_type == VirtType::kKvm ? "kvm" : "qemu"},
                                 {"kvm", virt_type == VirtType::kKvm},
                                 {"kernel_architecture", KernelName(architecture_)},
                                 {"video_model", PlatformOf(architecture_).usual_video},
                                 {"machine", ToString(PlatformOf(architecture_).usual_machine)}};
  const std::string xml = WithDisplay(TRY(templates_.Render("self_test.xml", values)));
  return link_->Call("self-test", [name, uuid, xml](virConnectPtr connection) {
    Result<void> result = TryDomain(connection, xml);
    RemoveLogsByName(name);
    RemoveAppArmorProfile(uuid);
    return result;
  });
}

}  // namespace sf::compute
