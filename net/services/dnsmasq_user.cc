// SPDX-License-Identifier: Apache-2.0
#include "net/services/dnsmasq_user.h"

#include <grp.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <limits>

#include "node/base/file.h"

namespace sf::net {
namespace {

// Above the ranges that useradd and systemd give to users and containers.
constexpr uid_t kFirstDnsmasqUser = 0x70000000;
constexpr uid_t kNobody = 65534;

constexpr std::array<unsigned long, 3> kDnsmasqCapabilities = {
    CAP_NET_BIND_SERVICE,
    CAP_NET_ADMIN,  // for the ARP entries of DHCP clients, and the nftables sets of names
    CAP_NET_RAW};   // for router advertisements

/// A node inside an unprivileged container has only some user IDs.
bool HasAllUserIds() {
  static const bool has_all = [] {
    uid_t inside = 0, outside = 0, count = 0;
    std::ifstream map("/proc/self/uid_map");
    return !(map >> inside >> outside >> count) || count == std::numeric_limits<uid_t>::max();
  }();
  return has_all;
}

}  // namespace

DnsmasqUser::DnsmasqUser(std::uint32_t vni)
    : id_(HasAllUserIds() ? kFirstDnsmasqUser + vni : kNobody) {}

Result<void> DnsmasqUser::WriteFile(const std::filesystem::path& path, std::string_view text,
                                    Access access) const {
  const auto fill = [&](File& file) -> Result<void> {
    if (::fchown(file.descriptor(), 0, id_) != 0 ||
        ::fchmod(file.descriptor(), static_cast<mode_t>(access)) != 0)
      return FailErrno("give dnsmasq access to", path);
    return file.WriteAt(0, text);
  };
  return WriteWhole(path, fill, Readable::kByOwner, Durability::kOrdinary);
}

bool DnsmasqUser::CanRead(const std::filesystem::path& path) const {
  struct stat file = {};
  return ::stat(path.c_str(), &file) == 0 && file.st_gid == id_ && (file.st_mode & S_IRGRP) != 0;
}

bool DnsmasqUser::Become() const {
  __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> sets = {};
  for (const unsigned long capability : kDnsmasqCapabilities) sets[0].permitted |= 1U << capability;
  sets[0].inheritable = sets[0].permitted;
  const auto keep_through_exec = [](unsigned long capability) {
    return ::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, capability, 0L, 0L) == 0;
  };
  return ::prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 && ::prctl(PR_SET_KEEPCAPS, 1L) == 0 &&
         ::setgroups(0, nullptr) == 0 && ::setgid(id_) == 0 && ::setuid(id_) == 0 &&
         ::syscall(SYS_capset, &header, sets.data()) == 0 &&
         std::ranges::all_of(kDnsmasqCapabilities, keep_through_exec);
}

}  // namespace sf::net
