// SPDX-License-Identifier: Apache-2.0
#include "node/process/landlock.h"

#include <fcntl.h>
#include <linux/landlock.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "node/base/file.h"

namespace sf {

Result<void> ConfineThread(const std::vector<int>& files) {
  constexpr auto kRead = LANDLOCK_ACCESS_FS_READ_FILE;
  landlock_ruleset_attr rights{};
  // These are all rights of Landlock's first version.
  rights.handled_access_fs = (LANDLOCK_ACCESS_FS_MAKE_SYM << 1) - 1;
  const FileDescriptor rules(
      static_cast<int>(::syscall(SYS_landlock_create_ruleset, &rights, sizeof rights, 0)));
  if (rules.get() < 0 && (errno == ENOSYS || errno == EOPNOTSUPP || errno == EPERM)) return {};
  // A rule that fails, as for a missing path, only leaves the child fewer rights.
  const auto allow = [&](int descriptor, std::uint64_t access) {
    const landlock_path_beneath_attr rule{access, descriptor};
    ::syscall(SYS_landlock_add_rule, rules.get(), LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
  };
  for (const char* const path :
       {"/usr/bin", "/usr/lib", "/usr/lib64", "/usr/local/bin", "/usr/local/lib", "/bin", "/lib",
        "/etc/ld.so.cache", "/proc", "/dev/urandom"}) {
    allow(FileDescriptor(::open(path, O_PATH | O_CLOEXEC)).get(),
          kRead | LANDLOCK_ACCESS_FS_EXECUTE);
  }
  // Programs write their unwanted output there, and would report a refusal before the true cause.
  allow(FileDescriptor(::open("/dev/null", O_PATH | O_CLOEXEC)).get(),
        kRead | LANDLOCK_ACCESS_FS_WRITE_FILE);
  for (const int file : files) allow(file, kRead | LANDLOCK_ACCESS_FS_WRITE_FILE);
  if (::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
      ::syscall(SYS_landlock_restrict_self, rules.get(), 0) != 0) {
    return FailErrno("confine a program with", "Landlock");
  }
  return {};
}

}  // namespace sf
