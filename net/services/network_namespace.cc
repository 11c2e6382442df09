// SPDX-License-Identifier: Apache-2.0
#include "net/services/network_namespace.h"

#include <fcntl.h>
#include <sched.h>

#include <cerrno>
#include <system_error>

#include "node/base/check.h"
#include "node/process/child_process.h"

namespace sf::net {
namespace {

std::string LastError() { return std::generic_category().message(errno); }

}  // namespace

Result<FileDescriptor> OpenOwnNamespace() {
  FileDescriptor opened(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  if (opened.get() < 0)
    return Fail(Code::kInternal, "cannot open a network namespace: {}", LastError());
  return opened;
}

Home::~Home() {
  if (away_) SF_CHECK(::setns(home_.get(), CLONE_NEWNET) == 0);
}

Result<void> Home::Enter(const FileDescriptor& other) {
  if (::setns(other.get(), CLONE_NEWNET) == 0) {
    away_ = true;
    return {};
  }
  return Fail(Code::kInternal, "cannot enter a network namespace: {}", LastError());
}

Result<void> Home::EnterNew() {
  if (::unshare(CLONE_NEWNET) == 0) {
    away_ = true;
    return {};
  }
  return Fail(Code::kInternal, "cannot create a network namespace: {}", LastError());
}

Result<std::string> Ping(const FileDescriptor& inside, const std::string& address) {
  const FileDescriptor here = TRY(OpenOwnNamespace());
  Home home(here);
  TRY(home.Enter(inside));
  std::string said = TRY(RunChild({"/usr/bin/ping", "-n", "-c10", "-i0.2", "-W1", "--", address},
                                  {.highest_good_status = 1}));
  while (said.ends_with("\n\n")) said.pop_back();
  return said;
}

}  // namespace sf::net
