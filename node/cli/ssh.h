// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/file.h"
#include "node/cli/streams.h"

namespace sf::cli {

struct SshKey {
  std::string identity;  ///< the file for ssh -i
  std::string text;      ///< the public key
};

/// `file` has the public key. kInvalid if it cannot be read.
Result<SshKey> ReadSshKey(const std::string& file);
/// The keys in ~/.ssh, beginning with those that ssh uses by default.
std::vector<SshKey> OwnKeys();
/// The first of them. Makes one if there is none.
Result<SshKey> EnsureOwnKey();

/// The host keys and the user that an instance has printed on its console, as cloud-init does.
struct SshFacts {
  std::vector<std::string> host_keys;  ///< "ssh-ed25519 AAAA…"
  std::string user;                    ///< whose authorized keys were set; empty: unknown
};
SshFacts ReadSshFacts(std::string_view console);
/// The lines of a file known_hosts.
std::string KnownHosts(const std::string& alias, const SshFacts& facts);

/// Waits until an instance runs, and until its console has host keys or `is_up` accepts it. Returns
/// the console. Gives up when it has been silent for `silence`; `last` then has its text.
Result<std::string> AwaitBoot(ApiClient& client, const std::string& uuid,
                              std::chrono::seconds silence,
                              const std::function<bool(const std::string& console)>& is_up,
                              std::string* last = nullptr);

/// Runs commands in an instance with ssh, through the API. It uses none of the user's settings for
/// ssh, because the guest is not trusted. It leaves no file, however sf ends.
class SshSession {
 public:
  struct Target {
    std::string uuid;
    SshFacts facts;  ///< without host keys, the first one is trusted
    std::string identity;
  };
  static Result<std::unique_ptr<SshSession>> Open(ApiClient& client, const Target& target,
                                                  std::function<Result<void>()> check);

  struct Streams {
    int input = -1;  ///< default: those of sf
    int output = -1;
    bool terminal = false;
  };
  /// Returns the exit status of `command`, for the user's shell. kNotReady: it has not begun, and
  /// may be tried again. After any other error it may have run in part.
  Result<int> Run(const std::string& command, const Streams& streams);

 private:
  const FileDescriptor known_hosts_ = MemoryFile();
  const FileDescriptor log_ = MemoryFile();
  static FileDescriptor MemoryFile();

  std::vector<std::string> words_;
  std::function<Result<void>()> check_;  ///< an error ends a command
  bool trusts_first_ = false;
  FirstCause broken_;
  std::unique_ptr<LocalPort> port_;
};

}  // namespace sf::cli
