// SPDX-License-Identifier: Apache-2.0
// /client: each node offers its own sf.
#include <filesystem>
#include <string>

#include "node/api/resources.h"
#include "node/api/routes/client_file.h"
#include "node/base/fingerprint.h"
#include "node/types/endpoints/service.h"

namespace sf::api::client_program {
namespace {

ClientFile& OwnClient() {
  std::error_code ignored;
  static ClientFile file(std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path());
  return file;
}

Result<ClientView> Describe(Context& api, const Call& call) {
  const ClientFile::Facts facts = TRY(OwnClient().Describe());
  ClientView answer{.architecture = facts.architecture, .oldest_system = facts.oldest_system};
  // A caller behind a proxy sees the certificate of the proxy, and not that of this node.
  if (api.https && call.request.Header("X-Forwarded-For").empty()) {
    const std::string host(call.request.Header("Host"));
    if (!api.is_public_name(host.substr(0, host.find(':')))) answer.public_key = api.public_key();
    const auto authorities = api.authorities();
    if (!authorities->empty()) answer.fingerprint = FingerprintOf(*authorities);
  }
  return answer;
}

Answer Download(Context& /*api*/, const Call& /*call*/) { return OwnClient().Download(); }

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kDescribeClient, Describe);
  table.Add(endpoints::kGetClient, Download);
}

}  // namespace sf::api::client_program
