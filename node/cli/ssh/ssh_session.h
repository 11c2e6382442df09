// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <unistd.h>

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/cli/args/secret_file.h"
#include "node/cli/ssh/dialogue.h"
#include "node/cli/ssh/guest_login.h"
#include "node/cli/ssh/program.h"
#include "node/cli/ssh/shared_connection.h"
#include "node/cli/ssh/ssh_log.h"
#include "node/cli/tunnels/local_port.h"

namespace sf::cli {

/// ssh ends with this status after its own errors.
inline constexpr int kSshFailed = 255;

/// A signal has the first time to reach a script, which then has the second time to end.
inline constexpr std::chrono::seconds kSignalLoginTime{30};
inline constexpr std::chrono::seconds kTimeAfterSignal{10};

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

  /// A script first prints a greeting that ends with this. Without it, the exit status is that of
  /// something else, such as a forced command that refuses root.
  static constexpr std::string_view kBegun = "sf:begun;";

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
    /// ssh may report a status although it has lost the end of the output. With this, that counts
    /// as a broken connection. The last bytes arrive only when the script ends.
    bool verifies_output = false;
    Check check = {};              ///< It applies only to this script.
    Check check_when_broken = {};  ///< An error ends the attempts of RunSpooled() to reconnect.
  };
  /// Returns the exit status of `script`, which runs once at most. If nobody reads its output any
  /// more, that is the status of a program that SIGPIPE has ended.
  ///
  /// kUnauthorized: the guest has refused the key. kUnavailable: the connection broke, and the
  /// script may have run in part.
  Result<int> Run(const std::string& script, const Streams& streams);

  /// Starts a `script` that prints its own greeting, which is the first answer of the dialogue. The
  /// script may be started several times. Only `check` ends the wait.
  Result<std::unique_ptr<Dialogue>> Talk(const std::string& script, const Check& check);
  /// Makes one attempt at that. kNotReady: another one may work.
  Result<std::unique_ptr<Dialogue>> TryToTalk(const std::string& script, const Check& check);

  /// Later scripts share a new connection, if ssh can do that. If they all can be resumed or
  /// repeated, it gives up sooner on a silent guest. No script may run meanwhile.
  void ShareConnection(bool is_resumable);

  /// Returns an error if the cluster says that no later login can work.
  Result<void> CheckInstance();

  const Check& check() const { return options_.check; }
  void UseIdentity(const std::string& file) { options_.identities = {file}; }
  void SetPatience(std::chrono::seconds patience) { options_.patience = patience; }
  const std::string& user() const { return options_.user; }

 private:
  SshSession(const ApiClient& client, std::string uuid, SecretFile known_hosts, bool trusts_first,
             Options options);

  Result<std::vector<std::string>> Words(const SecretFile& log, bool terminal) const;
  /// Makes `words` use the shared connection, and returns its socket. It is empty if there is none.
  Result<std::string> JoinShared(std::vector<std::string>& words, const Check& check);
  /// Takes the result of an ssh that has not begun its script. Stops sharing if it could not join.
  void CheckHasJoined(const std::string& socket, int status, const SshLog& log);
  /// Repeats `attempt` while it returns kNotReady, within the patience.
  template <class Attempt>
  auto UntilLoggedIn(const Attempt& attempt) -> decltype(attempt());
  /// kNotReady: the script has not begun, and may be tried again.
  Result<int> Try(const std::string& script, const Streams& streams);
  /// Sends the held signal to the script that has printed `greeting`. Returns whether it arrived.
  bool PassSignal(const std::string& greeting);
  std::unexpected<Error> WhyNotBegun(int status, const SshLog& log, std::string_view output);

  const ApiClient& client_;
  std::mutex asking_;
  ApiClient asker_;  ///< CheckInstance() uses it, because the port may be using the other client.
  const std::string uuid_;
  const SecretFile known_hosts_;
  const bool trusts_first_;
  Options options_;
  FirstCause broken_;
  std::unique_ptr<LocalPort> port_;
  std::optional<SharedConnection> shared_;
};

/// Returns standard input for a script that reads none.
int NoInput();

}  // namespace sf::cli
