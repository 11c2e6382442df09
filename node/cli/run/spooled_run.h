// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <optional>
#include <string_view>

#include "node/cli/run/spare_session.h"
#include "node/cli/ssh/ssh_session.h"

namespace sf::cli {

/// Runs `script` like SshSession::Run() without a terminal, but outlives broken connections. The
/// script may hold secrets. Returns no status, and runs nothing, if the guest cannot keep a spool.
/// `spare` gets the session, if that can run further scripts.
Result<std::optional<int>> RunSpooled(SshSession& ssh, std::string_view script,
                                      const SshSession::Streams& streams,
                                      SpareSession* spare = nullptr);

}  // namespace sf::cli
