// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <string_view>

namespace sf::cli {

/// Reads the log of an OpenSSH client. Its exit status alone does not tell its own errors from
/// those of the remote command.
class SshLog {
 public:
  /// A file that cannot be read counts as empty.
  explicit SshLog(const std::string& path);

  bool empty() const { return text_.empty(); }
  /// Whether the remote command has ended with this status.
  bool ShowsExitStatus(int status) const;
  bool ShowsSession() const;
  /// Whether the session ran over a shared connection.
  bool ShowsSharedSession() const { return Mentions("master session id"); }
  bool ShowsWrongHostKey() const { return Mentions("Host key verification failed"); }
  bool ShowsRejectedKey() const { return Mentions("Permission denied"); }
  /// Returns the last message that is not for debugging.
  std::string LastError() const;

 private:
  bool Mentions(std::string_view text) const { return text_.contains(text); }

  std::string text_;
};

}  // namespace sf::cli
