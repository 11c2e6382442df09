// SPDX-License-Identifier: Apache-2.0
#include "node/commands/backup/offsite.h"

#include <sys/resource.h>
#include <sys/stat.h>

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <system_error>

#include "node/base/file.h"
#include "node/process/child_process.h"

namespace sf {
namespace {

namespace fs = std::filesystem;

/// The script must end before the next night, because the timer starts no second run.
constexpr ChildLimits kScriptLimits{
    .deadline = std::chrono::hours(20), .address_space = RLIM_INFINITY, .output = 256 << 20};

/// Checks the parent directories too, because a user who can write to one can replace the file.
Result<void> CheckOnlyRootCanChange(fs::path path) {
  for (; path.has_relative_path(); path = path.parent_path()) {
    struct stat status = {};
    if (::stat(path.c_str(), &status) != 0) return FailErrno("read", path);
    if (status.st_uid != 0 || (status.st_mode & (S_IWGRP | S_IWOTH)) != 0)
      return Fail(Code::kForbidden, "{} must belong to root, and be writable only by root",
                  path.string());
  }
  return {};
}

Result<std::string> CheckAndRun(const std::string& directory) {
  std::error_code error;
  const fs::path script = fs::canonical(kOffsiteScript, error);
  if (error) {
    return Fail(Code::kNotFound,
                "cannot find {}: {}. To do without it, delete it and repeat sudo sf-node backup "
                "--to DIR --daily",
                kOffsiteScript, error.message());
  }
  TRY(CheckOnlyRootCanChange(kOffsiteScript));
  TRY(CheckOnlyRootCanChange(script));
  return RunChild({script.string(), directory}, kScriptLimits);
}

}  // namespace

bool HasOffsiteScript() {
  std::error_code absent;
  return fs::exists(fs::symlink_status(kOffsiteScript, absent));
}

Result<void> RunOffsiteScript(const std::string& directory) {
  fmt::print("Copying the backup off-site with {}.\n", kOffsiteScript);
  std::fflush(stdout);
  const auto output = CheckAndRun(directory);
  if (!output) return Fail(Code::kInternal, "the off-site copy failed: {}", output.error().message);
  fmt::print("{}The off-site copy is complete.\n", *output);
  return {};
}

}  // namespace sf
