// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <unistd.h>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/cli/args/secret_file.h"
#include "node/cli/ssh/guest_login.h"
#include "node/cli/ssh/program.h"
#include "node/cli/verbs/streams.h"

namespace sf::cli {

/// ssh ends with this status after its own errors.
inline constexpr int kSshFailed = 255;

/// Returns a command that has sh run `script`. It means the same to sh, fish and csh, one of which
/// is the user's login shell.
std::string ForAnyShell(std::string_view script);

/// Returns the option with which ssh uses the key in `file`, whatever letters its name has.
Result<std::string> IdentityOption(const std::string& file);

/// Runs scripts in an instance with ssh, through the API. It uses none of the user's settings for
/// ssh, because the guest is not trusted. It leaves no file, even if sf is killed.
///
/// Thread: Run() may be called by several at once.
class SshSession {
 public:
  using Check = std::function<Result<void>()>;

  struct Options {
    std::string user;
    std::vector<std::string> identities;
    std::chrono::seconds patience{};         ///< A server may refuse logins this long.
    Check check = &HeldInterruption::Check;  ///< An error ends a script.
  };
  /// Without host keys of `guest`, the first one is trusted. The session takes its connection, and
  /// uses `client` from another thread while a script runs.
  static Result<std::unique_ptr<SshSession>> Open(ApiClient& client, Guest& guest, Options options);

  struct Streams {
    int input = STDIN_FILENO;
    int output = STDOUT_FILENO;
    bool terminal = false;
    /// A signal that sf holds goes to the process group that the script leads, which then has some
    /// seconds to end.
    bool gets_signals = false;
    Check check = {};  ///< It applies only to this script.
  };
  /// Returns the exit status of `script`, which runs once at most. If nobody reads its output any
  /// more, that is the status of a program that SIGPIPE has ended.
  ///
  /// kUnauthorized: the guest has refused the key. kUnavailable: the connection broke, and the
  /// script may have run in part.
  Result<int> Run(const std::string& script, const Streams& streams);

  void UseIdentity(const std::string& file) { options_.identities = {file}; }
  void SetPatience(std::chrono::seconds patience) { options_.patience = patience; }
  const std::string& user() const { return options_.user; }

 private:
  SshSession(const ApiClient& client, std::string uuid, SecretFile known_hosts, bool trusts_first,
             Options options);

  Result<std::vector<std::string>> Words(const SecretFile& log, bool terminal) const;
  /// kNotReady: the script has not begun, and may be tried again.
  Result<int> Try(const std::string& script, const Streams& streams);
  /// Sends the held signal to the script that has printed `greeting`. Returns whether it arrived.
  bool PassSignal(const std::string& greeting);
  tl::unexpected<Error> WhyNoLogin(const std::string& log);

  const ApiClient& client_;
  const std::string uuid_;
  const SecretFile known_hosts_;
  const bool trusts_first_;
  Options options_;
  FirstCause broken_;
  std::unique_ptr<LocalPort> port_;
};

/// Returns standard input for a script that reads none.
int NoInput();

}  // namespace sf::cli
