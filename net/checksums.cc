// SPDX-License-Identifier: Apache-2.0
#include "net/checksums.h"

#include <linux/ethtool.h>
#include <linux/netlink.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <string>

#include "net/netlink_message.h"
#include "node/base/file_descriptor.h"

namespace sf::net {

Result<void> FinishChecksums(const char* link) {
  const FileDescriptor socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ethtool_value offload = {.cmd = ETHTOOL_STXCSUM, .data = 0};
  ifreq request = {};
  std::strncpy(request.ifr_name, link, IFNAMSIZ - 1);
  request.ifr_data = reinterpret_cast<char*>(&offload);
  if (socket.get() >= 0 && ::ioctl(socket.get(), SIOCETHTOOL, &request) == 0) return {};
  return Fail(Code::kInternal, "cannot turn off the checksum offload of {}: {}", link,
              std::generic_category().message(errno));
}

Result<void> AddChecksumRule() {
  const std::string batch = ChecksumRuleBatch();
  const FileDescriptor socket(::socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER));
  struct {
    nlmsghdr header;
    int error;
  } answer = {};
  if (::send(socket.get(), batch.data(), batch.size(), 0) < 0 ||
      ::recv(socket.get(), &answer, sizeof answer, MSG_DONTWAIT) < 0) {
    answer.error = -errno;
  }
  if (answer.error == 0) return {};
  return Fail(Code::kInternal, "the kernel has no xt_CHECKSUM: {}",
              std::generic_category().message(-answer.error));
}

}  // namespace sf::net
