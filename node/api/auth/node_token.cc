// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/node_token.h"

#include <nlohmann/json.hpp>
#include <string_view>
#include <vector>

#include "node/base/uuid.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::string_view kScheme = "Node ";
constexpr std::size_t kNodeNonceBytes = 8;

std::vector<std::string_view> PartsOf(const http::Request& request) {
  return {request.method, request.target, request.body};
}

std::int64_t ToMilliseconds(NodeTokens::Time time) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(time.time_since_epoch()).count();
}

}  // namespace

std::string NodeTokens::Sign(const http::Request& request, const Caller& caller, const NodeId& to,
                             Time now) const {
  const json claims = {{"from", self_.value},
                       {"to", to.value},
                       {"namespace", caller.name_space.value},
                       {"key", caller.key_name},
                       {"key_nonce", caller.key_nonce},
                       {"at", ToMilliseconds(now)},
                       {"nonce", RandomHex(kNodeNonceBytes)}};
  return std::string(kScheme) + SealClaims(*keys_(), Sealed::kCall, claims, PartsOf(request));
}

bool NodeTokens::IsIn(const http::Request& request) {
  return request.Header("Authorization").starts_with(kScheme);
}

Result<Caller> NodeTokens::Verify(const http::Request& request, Time now) {
  const std::string_view token = request.Header("Authorization").substr(kScheme.size());
  const auto claims = OpenClaims(*keys_(), Sealed::kCall, token, PartsOf(request));
  if (!claims) return Fail(Code::kUnauthorized, "node token refused: {}", claims.error().message);
  // The token is genuine, so it has the claims of Sign(), or those of another release.
  try {
    if (claims->at("to") != self_.value) {
      return Fail(Code::kUnauthorized,
                  "node token refused: issued for node {}, but this is node {}",
                  claims->at("to").get<std::string>(), self_);
    }
    const std::int64_t age = ToMilliseconds(now) - claims->at("at").get<std::int64_t>();
    if (std::chrono::abs(std::chrono::milliseconds(age)) > kTolerance) {
      return Fail(Code::kUnauthorized,
                  "node token refused: it is {:.1f} s old; check the clocks of {} and {}",
                  static_cast<double>(age) / 1000, claims->at("from").get<std::string>(), self_);
    }
    Caller caller = Caller::Forwarded(NodeId(claims->at("from").get<std::string>()),
                                      NamespaceId(claims->at("namespace").get<std::string>()),
                                      claims->at("key").get<std::string>(),
                                      claims->at("key_nonce").get<std::string>());
    if (const auto first = used_.Use(std::string(token), now); !first) {
      return Fail(Code::kUnauthorized, "node token refused: {}", first.error().message);
    }
    return caller;
  } catch (const json::exception&) {
    return Fail(Code::kUnauthorized, "node token refused: a claim is missing");
  }
}

}  // namespace sf::api
