// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "node/cli/ssh/dialogue.h"

namespace sf::cli {

/// Returns `script` as the line that follows a request of node/cli/scripts/spool_server.sh.
std::string ScriptAsLine(std::string_view script);

/// The session of a closed spool. A script that runs in it saves the guest a new session, with its
/// two shells.
class SpareSession {
 public:
  /// Waits briefly for the end of the session. Dropbear may lose the exit status of a session that
  /// begins while another one on its connection ends.
  ~SpareSession();

  void Adopt(std::unique_ptr<Dialogue> dialogue) { dialogue_ = std::move(dialogue); }
  bool is_open() const { return dialogue_ != nullptr; }

  /// Works like SshSession::Run() for a script without input, and verifies the output. It needs an
  /// open session, and closes it unless the script runs to its end.
  Result<int> Run(std::string_view script, int output, const Dialogue::Check& check);

 private:
  std::unique_ptr<Dialogue> dialogue_;
};

}  // namespace sf::cli
