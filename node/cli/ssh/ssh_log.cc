// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/ssh_log.h"

#include <fmt/format.h>

#include <sstream>

#include "node/base/file.h"
#include "node/base/text.h"

namespace sf::cli {

constexpr std::size_t kMaxLogBytes = 16 << 20;

SshLog::SshLog(const std::string& path) : text_(ReadWhole(path, kMaxLogBytes).value_or("")) {}

bool SshLog::ShowsExitStatus(int status) const {
  return Mentions(fmt::format("debug1: Exit status {}", status)) ||
         Mentions(fmt::format("Received exit status from master {}", status));
}

bool SshLog::ShowsSession() const {
  return Mentions("Entering interactive session") || ShowsSharedSession();
}

std::string SshLog::LastError() const {
  std::string last = "the connection was closed";
  std::istringstream lines(text_);
  for (std::string line; std::getline(lines, line);) {
    for (const char* const other :
         {"debug", "OpenSSH", "Authenticated", "Transferred", "Bytes", "Warning"}) {
      if (line.starts_with(other)) line.clear();
    }
    if (!Trimmed(line).empty()) last = Trimmed(line);
  }
  return last;
}

}  // namespace sf::cli
