// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"

namespace sf {

/// Whether a server could listen on `port` of `address` (numeric) now. Also true if this cannot be
/// determined: the server itself then reports the problem.
bool IsPortFree(const std::string& address, int port);

/// A non-blocking socket that connects to `port` of `address` (numeric). The connection may still
/// be in progress; later calls on the socket report its failure.
Result<FileDescriptor> ConnectTcp(const std::string& address, std::uint16_t port);

}  // namespace sf
