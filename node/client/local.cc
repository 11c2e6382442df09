// SPDX-License-Identifier: Apache-2.0
#include "node/client/local.h"

#include <unistd.h>

#include <cerrno>
#include <nlohmann/json.hpp>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/protocols/local_api.h"

namespace sf::client {

Result<std::filesystem::path> FindStorage(const Environment& environment,
                                          const std::filesystem::path& config_file) {
  const auto variable = environment.find("SHAKENFIST_STORAGE_PATH");
  if (variable != environment.end() && !variable->second.empty()) return variable->second;
  if (::access(config_file.c_str(), R_OK) != 0) {
    if (errno != EACCES) return kDefaultStoragePath;
    return Fail(Code::kUnauthorized, "only root may read {}: run the command with sudo",
                config_file.string());
  }
  for (const std::string_view line : SplitAt(TRY(ReadTextFile(config_file)), '\n')) {
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos) continue;
    if (OptionNameOf(Trimmed(line.substr(0, equals))) != "STORAGE_PATH") continue;
    if (const auto value = OptionValueOf(line.substr(equals + 1))) return *value;
    return Fail(Code::kInvalid, "{}: write the value of STORAGE_PATH without quotes",
                config_file.string());
  }
  return kDefaultStoragePath;
}

bool IsOnNode(const Environment& environment) {
  const auto storage = FindStorage(environment);
  return storage ? Exists(LocalSocketPath(*storage)) : storage.error().code == Code::kUnauthorized;
}

void MoveFieldsToQuery(HttpRequest& request) {
  if (request.method != "GET" || request.body.empty()) return;
  const auto fields = nlohmann::json::parse(request.body, nullptr, /*allow_exceptions=*/false);
  if (!fields.is_object()) return;
  for (const auto& [name, value] : fields.items()) {
    if (value.is_null()) continue;
    request.url += !request.url.contains('?') ? '?' : '&';
    request.url += PercentEncoded(name) + "=" +
                   PercentEncoded(value.is_string() ? value.get<std::string>() : value.dump());
  }
  request.body.clear();
  request.headers.erase("Content-Type");
}

Result<HttpResponse> SendLocally(HttpClient& http, HttpRequest request,
                                 const std::filesystem::path& storage) {
  request.unix_socket = LocalSocketPath(storage).string();
  MoveFieldsToQuery(request);
  auto response = http.Request(request);
  if (response) return response;
  TRY(CheckLocalSocket(storage));
  return Fail(Code::kUnavailable, "the local node is not responding: {}", response.error().message);
}

Result<void> AimAtPublicPort(HttpRequest& request, std::string_view path,
                             const std::filesystem::path& storage) {
  const LocalApi api = TRY(ReadLocalApi(storage));
  request.url = api.url + std::string(path);
  request.trust = {.public_key = api.public_key};
  return {};
}

}  // namespace sf::client
