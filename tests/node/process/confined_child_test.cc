// SPDX-License-Identifier: Apache-2.0
#include <linux/landlock.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "node/base/file.h"
#include "node/process/child_process.h"
#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("RunChild: a confined child reads its files and no others, and is not root") {
  const File given = File::OpenForReading("/etc/passwd").value();
  const ChildLimits limits{.only_files = {given.descriptor()}};
  CHECK(RunChild({"cat", "/proc/self/fd/3"}, limits).value() == ReadWhole("/etc/passwd").value());
  CHECK(RunChild({"id", "-u"}, limits).value() != "0\n");
  const bool has_landlock =
      ::syscall(SYS_landlock_create_ruleset, nullptr, 0, LANDLOCK_CREATE_RULESET_VERSION) > 0;
  CHECK(RunChild({"cat", "/etc/group"}, limits).has_value() == !has_landlock);
  CHECK(RunChild({"cat", "/etc/group"}, {}));
  CHECK(RunChild({"sh", "-c", "echo unwanted >/dev/null"}, limits));
}

}  // namespace
}  // namespace sf
