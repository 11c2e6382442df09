// SPDX-License-Identifier: Apache-2.0
#include "node/commands/join_token.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include <fmt/ranges.h>
#include "node/base/netblock.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/http/authority.h"
#include "node/protocols/http_client.h"
#include "node/store/schema.h"

namespace sf {
namespace {

constexpr std::size_t kSecretDigits = 32;
constexpr std::size_t kFingerprintDigits = 64;

bool IsHex(std::string_view text, std::size_t digits) {
  return text.size() == digits &&
         text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

bool IsAddress(std::string_view text) {
  const std::size_t colon = std::min(text.find(':'), text.size());
  const auto port = ToNumber<int>(text.substr(std::min(colon + 1, text.size())));
  return IpAddress::Parse(std::string(text.substr(0, colon))) && port && *port > 0 && *port < 65536;
}

using nlohmann::json;

/// The authority in the certificates of the node at `url`, if it has this fingerprint.
Result<std::string> FindAuthority(const std::string& url, const std::string& fingerprint) {
  const auto shown = TRY(HttpClient().ShownCertificates(url));
  for (const std::string& certificate : shown) {
    const auto found = http::Fingerprint(certificate);
    if (found && *found == fingerprint) return certificate;
  }
  return Fail(Code::kForbidden,
              "{} is not a node of the cluster that issued this token: the token is for another "
              "cluster, or another machine has this address",
              url);
}

Result<OptionTexts> Ask(const std::string& address, const JoinToken& token, const Config& config) {
  const std::string url = "https://" + address;
  HttpRequest request{.method = "POST", .url = url + "/join"};
  request.trust.authorities = TRY(FindAuthority(url, token.fingerprint));
  request.headers = {{"Content-Type", "application/json"}};
  request.body = json{{"secret", token.secret},
                      {"name", config.node_name},
                      {"address", config.node_ip},
                      {"architecture", ToString(config.guest_architecture)},
                      {"schema", store::NewestStep()}}
                     .dump();
  const HttpResponse response = TRY(HttpClient().Request(request));
  const json answer = json::parse(response.body, nullptr, false);
  OptionTexts options;
  if (response.head.status == 200 && answer.is_object() && answer.contains("SQL_URL")) {
    for (const auto& [name, value] : answer.items()) {
      if (value.is_string()) options[name] = value;
    }
    return options;
  }
  const json error = answer.is_object() ? answer.value("error", json()) : json();
  const std::string reason = error.is_string() ? error.get<std::string>() : "no reason given";
  const bool refused = response.head.status == 403 || response.head.status == 409;
  return Fail(refused ? Code::kForbidden : Code::kUnavailable, "{}: {}", url, reason);
}

}  // namespace

std::string ToText(const JoinToken& token) {
  return fmt::format("{}@{}/{}", token.secret, fmt::join(token.addresses, ","), token.fingerprint);
}

Result<JoinToken> ParseJoinToken(std::string_view text) {
  text = Trimmed(text);
  const std::size_t at = std::min(text.find('@'), text.size());
  const std::size_t slash = std::min(text.find('/', at), text.size());
  JoinToken token{std::string(text.substr(0, at)),
                  {},
                  std::string(text.substr(std::min(slash + 1, text.size())))};
  bool whole = IsHex(token.secret, kSecretDigits) && IsHex(token.fingerprint, kFingerprintDigits);
  for (std::size_t begin = at + 1, end = 0; whole && begin <= slash; begin = end + 1) {
    end = std::min(text.find(',', begin), slash);
    token.addresses.emplace_back(text.substr(begin, end - begin));
    whole = IsAddress(token.addresses.back());
  }
  if (whole) return token;
  return Fail(
      Code::kInvalid,
      "invalid or incomplete token: copy the last line that sudo sf-node setup prints on a node");
}

Result<OptionTexts> AskToJoin(const JoinToken& token, const Config& config) {
  Result<OptionTexts> answer = Fail(Code::kInvalid, "the token contains no node address");
  for (const std::string& address : token.addresses) {
    answer = Ask(address, token, config);
    if (answer || answer.error().code == Code::kForbidden) break;
  }
  return answer;
}

}  // namespace sf
