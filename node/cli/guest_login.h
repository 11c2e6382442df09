// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "node/cli/api_client.h"
#include "node/cli/streams.h"
#include "node/types/login.h"

namespace sf::cli {

/// The login of `instance`, which is an answer of the API.
LoginView LoginOf(ApiClient& client, const nlohmann::json& instance);

/// The lines of a file known_hosts.
std::string KnownHosts(const std::string& alias, const LoginView& login);

/// An instance on the way to a login.
struct Guest {
  nlohmann::json instance;  ///< As the API has last shown it.
  LoginView login = {};
  GreetedStream server = {};  ///< An unused connection to its SSH server, if one was made.
};

enum class Awaited : std::uint8_t {
  kHostKeys,   ///< The boot is complete, and the host keys are known.
  kSshServer,  ///< The guest is not known to be booting, and its SSH server answers.
};

/// Waits for `guest`, and updates it. kNotReady: its console has been silent for `silence`.
/// kConflict: it is off or has failed.
Result<void> AwaitGuest(ApiClient& client, Guest& guest, Awaited awaited,
                        std::chrono::seconds silence);

/// The last `bytes` that `guest` has written to its console.
std::string ConsoleEnd(ApiClient& client, const Guest& guest, int bytes);

/// "user@name" as its two parts. The user is empty if there is none.
struct UserAt {
  std::string user;
  std::string instance;
};
UserAt SplitUser(const std::string& text);

/// `instance`, an answer of the API, after the wait for its SSH server. A guest that is silent
/// for too long is returned all the same, because a login may work.
Result<Guest> ReachGuest(ApiClient& client, const nlohmann::json& instance);

/// The files of the user's keys that a login to `guest` offers.
std::vector<std::string> IdentitiesFor(const Guest& guest);

/// Why `guest` may have refused these; empty if it should have one of them.
std::string WhyNoKeyFits(const Guest& guest);

}  // namespace sf::cli
