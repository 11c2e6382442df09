// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <string>

#include "node/base/result.h"

// How commands on a host reach its node: by two files in the storage folder, for root only.
namespace sf {

/// The Unix socket on which the node serves its API without a key.
std::filesystem::path LocalSocketPath(const std::filesystem::path& storage);

/// The beginning of the URLs of calls on that socket.
inline constexpr char kLocalSocketUrl[] = "http://localhost";

/// Says why that socket cannot be used, and what to do. kUnauthorized: this user is not root.
/// kUnavailable: no node listens.
Result<void> CheckLocalSocket(const std::filesystem::path& storage);

/// The node's public port, which the node writes to a file at each start. Streams need it.
struct LocalApi {
  std::string url;
  std::string public_key = {};  ///< of its certificate, if it uses HTTPS
};
Result<void> WriteLocalApi(const std::filesystem::path& storage, const LocalApi& api);
Result<LocalApi> ReadLocalApi(const std::filesystem::path& storage);

}  // namespace sf
