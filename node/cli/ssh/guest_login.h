// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "node/cli/client.h"
#include "node/cli/tunnels/guest_stream.h"
#include "node/types/instance_view.h"
#include "node/types/login.h"

namespace sf::cli {

/// Returns kConflict, with the state of `instance`, unless it runs.
Result<void> CheckRuns(const InstanceView& instance);

/// Returns the lines for a known_hosts file.
std::string KnownHosts(const std::string& alias, const LoginView& login);

/// Holds the state of an instance while sf waits to log in.
struct Guest {
  InstanceView instance;  ///< This is the last answer of the API.
  LoginView login = {};
  GreetedStream server = {};  ///< This is an unused connection to its SSH server, if one was made.
};

enum class Awaited : std::uint8_t {
  kHostKeys,   ///< The boot is complete, and the host keys are known.
  kSshServer,  ///< The guest is not known to be booting, and its SSH server answers.
  /// The same, but a person waits. So any verdict on the boot, or a guest that has booted and still
  /// does not answer at its address, ends the wait early, with kTimeout.
  kSshServerOrCause,
};

/// Waits for `guest`, and updates it. Returns kNotReady if its console has been silent for
/// `silence` or its boot has failed, kTimeout after a kernel panic, and kConflict if it is off or
/// in error.
Result<void> AwaitGuest(ApiClient& client, Guest& guest, Awaited awaited,
                        std::chrono::seconds silence);

/// Returns the last `bytes` that `guest` has written to its console.
std::string ConsoleEnd(ApiClient& client, const Guest& guest, int bytes);

/// Holds the two parts of "user@name". The user is empty if there is none.
struct UserAt {
  std::string user;
  std::string instance;
};
UserAt SplitUser(const std::string& text);

/// Returns what a login awaits. Only --async block makes it wait for a guest that seems broken.
Awaited AwaitedByLogin(const ApiClient& client);

/// Waits for the SSH server of `instance`. A guest that is silent for too long is still returned,
/// because a login may work.
Result<Guest> ReachGuest(ApiClient& client, const InstanceView& instance, Awaited awaited);

/// Returns the user's files of keys that a login to `guest` offers.
std::vector<std::string> IdentitiesFor(const Guest& guest);
/// Returns the files of the user's keys that `guest` was created with. For a key that only the
/// ssh-agent has, that is a temporary file.
std::vector<std::string> FittingIdentities(const Guest& guest);
/// Returns FittingIdentities(), or else IdentitiesFor().
std::vector<std::string> LoginIdentitiesFor(const Guest& guest);

/// Returns whether an agent has answered in `guest`. It may not be ready for commands yet.
bool HasLiveAgent(const Guest& guest);

/// Explains why `guest` may have refused the user's keys. The text is empty if the guest should
/// have one of them.
std::string WhyNoKeyFits(const Guest& guest);

}  // namespace sf::cli
