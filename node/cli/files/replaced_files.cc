// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/replaced_files.h"

#include <unistd.h>

#include <cstdio>

#include "node/cli/files/copy_rules.h"
#include "node/cli/output/terminal.h"

namespace sf::cli {

ReplacedFiles::~ReplacedFiles() {
  for (const auto& [path, hidden] : hidden_by_path_) ::unlink(hidden.c_str());
}

void ReplacedFiles::Keep(const std::filesystem::path& path) {
  if (hidden_by_path_.contains(path)) return;
  const std::filesystem::path hidden = path.parent_path() / PartName();
  if (::link(path.c_str(), hidden.c_str()) == 0) hidden_by_path_[path] = hidden;
}

void ReplacedFiles::PutBack() {
  for (const auto& [path, hidden] : hidden_by_path_) {
    const bool is_back = std::rename(hidden.c_str(), path.c_str()) == 0;
    Warn(fmt::format("the copy of {} may be incomplete, so the old file was kept{}", path.string(),
                     is_back ? "" : " as " + hidden.string()));
  }
  hidden_by_path_.clear();
}

}  // namespace sf::cli
