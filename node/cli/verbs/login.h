// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <vector>

#include "node/cli/client.h"

namespace sf::cli {

// ~/.shakenfist has the present login, with one URL in `apiurl`, as sf-client expects it. `nodes`
// has the other URLs, and `logins` all logins by their names. Other entries stay.

/// Asks for the key, tries it at `urls`, and keeps the login. The namespace comes from the flags or
/// the environment; the default is "system". With a `fingerprint`, it gets the authority from the
/// server. Returns a message for the user.
Result<std::string> LogIn(const std::string& urls, const std::string& fingerprint,
                          const Flags& flags, const Environment& environment);

/// Makes the login of this namespace, host or whole name the present one. Without a name, lists the
/// logins.
Result<std::string> UseLogin(const std::string& name, const Environment& environment);

/// `sf logout`: forgets the login `name`, or the present one. No other login takes its place.
Result<std::string> LogOut(const std::string& name, const Environment& environment);

/// The URLs of `settings`, and those of the other nodes. A key for HTTPS is never sent without it.
/// Behind a tunnel, the nodes' addresses may belong to other machines.
std::vector<std::string> AllUrls(const Settings& settings, const std::vector<std::string>& nodes);

/// Writes the news to the stored login, so that it outlives the machines that it began with. Only
/// an answer over HTTPS counts, because the key will be sent to these nodes.
void UpdateLogin(const Settings& settings, const client::ClusterNews& news,
                 const Environment& environment);

}  // namespace sf::cli
