// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/oidc.h"

#include <algorithm>
#include <chrono>
#include <ctime>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "node/api/auth/base64_url.h"
#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/protocols/http_client.h"
#include "node/types/error.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::string_view kDiscoveryPath = "/.well-known/openid-configuration";
constexpr std::chrono::seconds kProviderTimeout{10};
constexpr double kClockTolerance = 120;  // seconds

bool IsHttps(std::string_view url) { return url.starts_with("https://"); }

std::string_view WithoutSuffix(std::string_view text, std::string_view suffix) {
  return text.ends_with(suffix) ? text.substr(0, text.size() - suffix.size()) : text;
}

/// Returns the JSON object with which the provider answers. kForbidden if it refuses the client.
Result<json> AskProvider(HttpClient& client, HttpRequest request) {
  request.headers["Accept"] = "application/json";
  request.timeout = kProviderTimeout;
  request.through_proxy = true;
  const auto response = client.Request(request);
  if (!response) {
    const bool is_untrusted = response.error().code == Code::kInvalid;
    return Fail(
        Code::kUnavailable, "{}{}", response.error().message,
        is_untrusted ? "; install a private CA on each node, with update-ca-certificates" : "");
  }
  const int status = response->head.status;
  json object = json::parse(response->body, nullptr, /*allow_exceptions=*/false);
  if (status == 200 && object.is_object()) return object;
  if (status == 200) return Fail(Code::kUnauthorized, "{} returned no JSON object", request.url);
  // A description might repeat the request, so only the name of the error is passed on.
  std::string reason = TextAt(object, "error");
  if (!HasOnlyAlphanumerics(reason, "_")) reason.clear();
  Code code = status >= 500 ? Code::kUnavailable : Code::kUnauthorized;
  if (reason == "invalid_client" || reason == "unauthorized_client") {
    code = Code::kForbidden;
    reason += "; check the client's ID and secret";
  }
  if (status / 100 == 3) reason = "redirects are not followed";
  return Fail(code, "{} returned HTTP {}{}{:.80}", request.url, status, reason.empty() ? "" : ": ",
              reason);
}

Result<SsoProvider> ReadDiscovery(const std::string& issuer, SsoProvider provider) {
  HttpClient client;
  const json document = TRY(AskProvider(client, {.url = issuer + std::string(kDiscoveryPath)}));
  // ID tokens have the provider's own spelling, which may end with a slash.
  provider.issuer = TextAt(document, "issuer");
  if (provider.issuer.contains("{tenantid}")) {
    return Fail(Code::kInvalid, "{} stands for all tenants of Entra; use the URL of your own: {}",
                issuer, kSeeProviders);
  }
  if (WithoutSuffix(provider.issuer, "/") != issuer) {
    return Fail(Code::kInvalid, "the provider at {} calls itself '{:.200}'; use that URL", issuer,
                provider.issuer);
  }
  const auto endpoint = [&document](const char* name) -> Result<std::string> {
    if (std::string url = TextAt(document, name); IsHttps(url)) return url;
    return Fail(Code::kInvalid, "the provider's {} is missing, or is not an https:// URL", name);
  };
  provider.authorization_endpoint = TRY(endpoint("authorization_endpoint"));
  provider.token_endpoint = TRY(endpoint("token_endpoint"));
  if (!TextAt(document, "userinfo_endpoint").empty())
    provider.userinfo_endpoint = TRY(endpoint("userinfo_endpoint"));
  provider.end_session_endpoint = endpoint("end_session_endpoint").value_or("");
  return provider;
}

Result<json> RequestTokens(HttpClient& client, const SsoProvider& provider,
                           const SsoLoginRequest& request) {
  const std::string form =
      fmt::format("grant_type=authorization_code&code={}&code_verifier={}&redirect_uri={}",
                  PercentEncoded(request.code), PercentEncoded(request.code_verifier),
                  PercentEncoded(request.redirect_uri));
  const auto ask = [&](const std::string& credentials) {
    return AskProvider(client, {.method = "POST",
                                .url = provider.token_endpoint,
                                .headers = {{"Authorization", "Basic " + EncodeBase64(credentials)},
                                            {"Content-Type", "application/x-www-form-urlencoded"}},
                                .body = form});
  };
  const std::string plain = provider.client_id + ":" + provider.client_secret;
  const std::string encoded =
      PercentEncoded(provider.client_id) + ":" + PercentEncoded(provider.client_secret);
  auto tokens = ask(encoded);
  // RFC 6749 demands the encoding, but some providers, such as glewlwyd, do not decode it.
  if (!tokens && tokens.error().code == Code::kForbidden && plain != encoded) tokens = ask(plain);
  return tokens;
}

/// Returns the claims of `token`.
Result<json> CheckIdToken(const std::string& token, const SsoProvider& provider,
                          const std::string& nonce) {
  const auto refuse = [](std::string_view why) { return Fail(Code::kUnauthorized, "{}", why); };
  const auto parts = SplitAt(token, '.');
  json claims = json::parse(parts.size() == 3 ? FromBase64Url(parts[1]) : "", nullptr,
                            /*allow_exceptions=*/false);
  if (!claims.is_object()) return refuse("the provider sent none, or one that is not a signed JWT");
  if (TextAt(claims, "iss") != provider.issuer) return refuse("it is from another issuer (iss)");
  const json client = provider.client_id;
  const json audience = claims["aud"].is_array() ? claims["aud"] : json::array({claims["aud"]});
  if (!std::ranges::contains(audience, client)) return refuse("it is for another client (aud)");
  if (claims.value("azp", audience.size() == 1 ? client : json()) != client)
    return refuse("it is for another client (azp)");
  if (!claims["exp"].is_number() || !claims["iat"].is_number())
    return refuse("it lacks a time (exp, iat)");
  const auto now = static_cast<double>(std::time(nullptr));
  if (claims["exp"] < now - kClockTolerance)
    return refuse("it has expired (exp); check the clocks");
  if (claims["iat"] > now + kClockTolerance)
    return refuse("it was issued in the future (iat); check the clocks");
  if (TextAt(claims, "nonce") != nonce) return refuse("it belongs to another login (nonce)");
  if (TextAt(claims, "sub").empty()) return refuse("it names no account (sub)");
  return claims;
}

Result<json> RequestUserInfo(HttpClient& client, const SsoProvider& provider,
                             const std::string& access_token, const std::string& subject) {
  if (access_token.empty() || access_token.find_first_of("\r\n") != std::string::npos)
    return Fail(Code::kUnauthorized, "the provider sent no valid access token");
  json claims =
      TRY(AskProvider(client, {.url = provider.userinfo_endpoint,
                               .headers = {{"Authorization", "Bearer " + access_token}}}));
  if (TextAt(claims, "sub") == subject) return claims;
  return Fail(Code::kUnauthorized, "it describes another account than the ID token (sub)");
}

Result<std::string> EmailIn(const json& claims, const std::string& named_claim) {
  const std::string claim = named_claim.empty() ? "email" : named_claim;
  const std::string text = TextAt(claims, claim.c_str());
  if (text.empty())
    return Fail(Code::kUnauthorized, "the provider sent no claim {}; {}", claim, kSeeProviders);
  // Some providers send the value as a string.
  const json verified = claims.value("email_verified", json());
  if (named_claim.empty() && verified != true && verified != "true") {
    return Fail(Code::kUnauthorized,
                "the provider has not verified {:.100} (email_verified); verify it there, or have "
                "an administrator {}",
                text, kSeeProviders);
  }
  auto email = ReadEmail(text);
  if (!email) return Fail(Code::kUnauthorized, "claim {}: {}", claim, email.error().message);
  return email;
}

/// Both times are by the provider's clock, so the other clocks do not matter.
std::optional<std::int64_t> AuthAgeIn(const json& claims) {
  const json auth_time = claims.value("auth_time", json());
  if (!auth_time.is_number()) return std::nullopt;
  const double age = claims.at("iat").get<double>() - auth_time.get<double>();
  if (age < -kClockTolerance || age > std::numeric_limits<std::int32_t>::max()) return std::nullopt;
  return static_cast<std::int64_t>(std::max(age, 0.0));
}

/// See OpenID Connect RP-Initiated Logout 1.0. The URL asks for no redirect afterwards, because a
/// provider refuses the whole logout unless the operator has registered that target.
std::optional<std::string> LogoutUrl(const SsoProvider& provider, const std::string& id_token) {
  const std::string& endpoint = provider.end_session_endpoint;
  if (endpoint.empty()) return std::nullopt;
  return fmt::format("{}{}client_id={}&id_token_hint={}", endpoint,
                     endpoint.contains('?') ? '&' : '?', PercentEncoded(provider.client_id),
                     PercentEncoded(id_token));
}

}  // namespace

Error AtSsoStep(std::string_view step, const NodeId& node, Error error) {
  error.message =
      fmt::format("single sign-on failed at {} on node {}: {}", step, node, error.message);
  return error;
}

Result<SsoProvider> DiscoverProvider(const SsoRequest& wanted, const NodeId& self) {
  const std::string issuer(
      WithoutSuffix(WithoutSuffix(Trimmed(wanted.issuer), "/"), kDiscoveryPath));
  if (!IsHttps(issuer)) return WrongField("issuer", "must be an https:// URL");
  auto provider =
      ReadDiscovery(issuer, {.client_id = std::string(Trimmed(wanted.client_id)),
                             .client_secret = std::string(Trimmed(wanted.client_secret)),
                             .email_claim = std::string(Trimmed(wanted.email_claim.value_or("")))});
  if (provider) return provider;
  // After a 503, a client would ask the other nodes, and then blame the cluster.
  return std::unexpected(AtSsoStep("discovery", self, {Code::kInvalid, provider.error().message}));
}

Result<Identity> RedeemCode(const SsoProvider& provider, const SsoLoginRequest& request,
                            const NodeId& self) {
  const auto at = [&self](std::string_view step, auto result) {
    if (result) return result;
    // A 403 would say that the person is known, but not invited.
    if (result.error().code == Code::kForbidden) result.error().code = Code::kUnauthorized;
    result.error() = AtSsoStep(step, self, result.error());
    return result;
  };
  HttpClient client;
  const json tokens = TRY(at("the token request", RequestTokens(client, provider, request)));
  const std::string id_token = TextAt(tokens, "id_token");
  const json claims = TRY(at("the ID token", CheckIdToken(id_token, provider, request.nonce)));
  const std::string subject = TextAt(claims, "sub");
  auto email = EmailIn(claims, provider.email_claim);
  if (!email && !provider.userinfo_endpoint.empty()) {
    const json more =
        TRY(at("the userinfo request",
               RequestUserInfo(client, provider, TextAt(tokens, "access_token"), subject)));
    // An address and its email_verified must come from the same source.
    if (more.contains(provider.email_claim.empty() ? "email" : provider.email_claim))
      email = EmailIn(more, provider.email_claim);
  }
  const std::string address = TRY(at("the address", std::move(email)));
  return Identity{subject, address, AuthAgeIn(claims), LogoutUrl(provider, id_token)};
}

}  // namespace sf::api
