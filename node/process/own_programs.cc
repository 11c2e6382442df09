// SPDX-License-Identifier: Apache-2.0
#include "node/process/own_programs.h"

#include <filesystem>
#include <system_error>

#include "node/base/file.h"

namespace sf {

Result<std::string> FindOwnProgram(std::string_view name) {
  std::error_code ignored;
  const auto prefix =
      std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path().parent_path();
  const auto installed = prefix / "libexec/shakenfist" / name;
  for (const auto& path :
       {installed, prefix / "bin" / name, prefix / "net" / name, prefix / "node/cli" / name}) {
    if (Exists(path)) return path.string();
  }
  return Fail(Code::kNotFound, "{} is missing; reinstall Shaken Fist", installed.string());
}

}  // namespace sf
