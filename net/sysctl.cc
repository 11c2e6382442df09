// SPDX-License-Identifier: Apache-2.0
#include "net/sysctl.h"

#include <fcntl.h>
#include <unistd.h>

#include <fstream>

#include "node/base/file.h"
#include "node/base/file_descriptor.h"

namespace sf::net {

std::string ReadSysctl(const std::string& name) {
  std::string value;
  std::ifstream(fmt::format("{}/{}", kSysctls, name)) >> value;
  return value;
}

Result<void> SetSysctl(const std::string& name, const std::string& value) {
  if (ReadSysctl(name) == value) return {};
  const bool in_container = ::access(kSysctlsInContainer, F_OK) == 0;
  const std::string path =
      fmt::format("{}/{}", in_container ? kSysctlsInContainer : kSysctls, name);
  const FileDescriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (file.get() < 0 || ::write(file.get(), value.data(), value.size()) < 0)
    return FailErrno("write", path);
  return {};
}

std::string Ipv6Sysctl(const std::string& link, const std::string& setting) {
  return fmt::format("ipv6/conf/{}/{}", link, setting);
}

}  // namespace sf::net
