// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstddef>
#include <string>

#include "node/base/result.h"
#include "node/options/config.h"
#include "node/store/nodes/shared_secrets.h"
#include "node/store/store.h"

namespace sf {

/// The key and the certificate that all copies of the database share: see
/// http::CreateSharedIdentity(). During a rotation, a second trusted certificate follows.
inline constexpr const char* kDatabaseIdentity = "/etc/shakenfist/database.pem";
/// This file replaces it just before the copy starts. So kDatabaseIdentity always has what the
/// running server has loaded.
inline constexpr const char* kNextDatabaseIdentity = "/run/sf-database.pem";

/// Returns how many copies the one at `ip` sees, itself included. kUnavailable unless it has all
/// changes.
Result<std::size_t> CountConnectedCopies(const Config& config, const std::string& ip);

/// Restarts the copy on this host with the identity in `secrets`, when it is its turn and all other
/// copies run. Returns an error that says what it waits for, until the copy runs with it.
Result<void> FollowDatabaseIdentity(Config config, store::Store& store,
                                    const store::SharedSecrets& secrets);

}  // namespace sf
