// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/local_api.h"

#include <cerrno>
#include <cstring>
#include <nlohmann/json.hpp>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/protocols/unix_address.h"

namespace sf {
namespace {

using nlohmann::json;

std::filesystem::path LocalApiPath(const std::filesystem::path& storage) {
  return storage / "local_api.json";
}

}  // namespace

std::filesystem::path LocalSocketPath(const std::filesystem::path& storage) {
  return storage / "api.sock";
}

Result<void> CheckLocalSocket(const std::filesystem::path& storage) {
  const std::string path = LocalSocketPath(storage).string();
  switch (const int failure = TryUnixSocket(path)) {
    case 0: return {};
    case EACCES:
      return Fail(Code::kUnauthorized, "only root may open {}: run the command with sudo", path);
    case ENOENT:
      return Fail(Code::kUnavailable,
                  "{} does not exist: start sf-node, or restart it after an upgrade. If it uses a "
                  "different STORAGE_PATH, set SHAKENFIST_STORAGE_PATH",
                  path);
    case ECONNREFUSED:
      return Fail(Code::kUnavailable,
                  "no node is listening on {}: start sf-node, or wait until it has started", path);
    default:
      return Fail(Code::kUnavailable, "cannot connect to {}: {}", path, std::strerror(failure));
  }
}

Result<void> WriteLocalApi(const std::filesystem::path& storage, const LocalApi& api) {
  const json fields = {{"url", api.url}, {"public_key", api.public_key}};
  const std::string text = fields.dump() + "\n";
  if (ReadWhole(LocalApiPath(storage)) == text) return {};
  return WriteWhole(LocalApiPath(storage), text, Readable::kByOwner, Durability::kLasting);
}

Result<LocalApi> ReadLocalApi(const std::filesystem::path& storage) {
  const std::filesystem::path path = LocalApiPath(storage);
  const auto text = ReadWhole(path);
  if (!text && text.error().code == Code::kNotFound) {
    return Fail(Code::kNotFound,
                "no node has run here yet: {} does not exist. If the node uses a different "
                "STORAGE_PATH, pass it with --storage-path",
                path.string());
  }
  if (!text) return std::unexpected(text.error());
  const json api = json::parse(*text, nullptr, false);
  if (!api.is_object() || TextAt(api, "url").empty())
    return Fail(Code::kInternal, "{} is corrupt: restart the node", path.string());
  return LocalApi{TextAt(api, "url"), TextAt(api, "public_key")};
}

}  // namespace sf
