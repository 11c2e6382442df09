// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/types/field.h"
#include "node/types/key_history.h"

namespace sf {

/// A person's login token is this prefix, her namespace, a colon, and a JWT.
inline constexpr std::string_view kLoginTokenPrefix = "sso:";

/// Returns the namespace that a login token names, or an empty text for a key.
constexpr std::string_view NamespaceOfLoginToken(std::string_view text) {
  if (!text.starts_with(kLoginTokenPrefix)) return {};
  text.remove_prefix(kLoginTokenPrefix.size());
  const std::size_t end = text.find(":eyJ");  // Every JWT begins like this.
  return end == std::string_view::npos ? std::string_view() : text.substr(0, end);
}

struct SsoRequest {
  static constexpr std::string_view kExample =
      R"({"issuer": "https://id.example.edu/realms/uni", "client_id": "sf",
          "client_secret": "a long secret"})";

  std::string issuer = {};
  std::string client_id = {};
  std::string client_secret = {};
  std::optional<std::string> email_claim = {};
};

void ListApiFields(SsoRequest& request, auto field) {
  field("issuer", request.issuer, {.about = "The provider's https:// URL", .required = true});
  field("client_id", request.client_id, {.required = true});
  field("client_secret", request.client_secret, {.required = true});
  field("email_claim", request.email_claim,
        {.about = "A claim with the address, which users must be unable to edit. Empty: email, if "
                  "email_verified is true. Default: unchanged for the same issuer",
         .keeps_empty_text = true});
}

struct SsoView {
  static constexpr std::string_view kSchema = "SingleSignOn";
  static constexpr std::string_view kExample =
      R"({"issuer": "https://id.example.edu/realms/uni", "client_id": "sf",
          "authorization_endpoint": "https://id.example.edu/realms/uni/auth",
          "redirect_urls": ["https://cloud.example.edu:13000/ui"]})";

  std::optional<std::string> issuer = {};
  std::optional<std::string> client_id = {};
  std::optional<std::string> authorization_endpoint = {};
  std::optional<std::string> email_claim = {};
  std::vector<std::string> redirect_urls = {};
};

void ListApiFields(SsoView& view, auto field) {
  field("issuer", view.issuer, {.about = "Null: single sign-on is not set up"});
  field("client_id", view.client_id, {});
  field("authorization_endpoint", view.authorization_endpoint, {});
  field("email_claim", view.email_claim, {.about = "Null: email, if email_verified is true"});
  field("redirect_urls", view.redirect_urls,
        {.about = "The web page at each name with API_PUBLIC_CERT"});
}

struct SsoLoginRequest {
  static constexpr std::string_view kExample =
      R"({"code": "SplxlOBeZQQYbYS6", "code_verifier": "a random text of at least 43 characters...",
          "nonce": "n-0S6WzA2Mj", "redirect_uri": "https://cloud.example.edu:13000/ui"})";

  std::string code = {};
  std::string code_verifier = {};
  std::string nonce = {};
  std::string redirect_uri = {};
  bool for_cli = false;
};

void ListApiFields(SsoLoginRequest& request, auto field) {
  field("code", request.code, {.about = "From the provider's redirect", .required = true});
  field("code_verifier", request.code_verifier, {.about = "See RFC 7636", .required = true});
  field("nonce", request.nonce, {.about = "As in the authorization request", .required = true});
  field("redirect_uri", request.redirect_uri, {.about = "Likewise", .required = true});
  field("for_cli", request.for_cli,
        {.about = "Issue tokens that are valid for seven days instead of ten hours"});
}

struct MembershipView {
  std::string name_space = {};
  std::string token = {};
  bool read_only = false;
  std::optional<GrantorView> invited_by = {};
};

void ListApiFields(MembershipView& view, auto field) {
  field("namespace", view.name_space, {});
  field("token", view.token, {.about = "Log in with it as with a key of this namespace"});
  field("read_only", view.read_only, {});
  field("invited_by", view.invited_by, {.about = "Null while the database is unavailable"});
}

struct SsoLoginView {
  static constexpr std::string_view kExample =
      R"({"email": "ann@example.edu", "expires_in": 36000,
          "namespaces": [{"namespace": "net101.ann", "token": "sso:net101.ann:eyJhbGciOi…"}]})";

  std::string email = {};
  std::int64_t expires_in = 0;
  std::vector<MembershipView> namespaces = {};
  std::optional<std::int64_t> auth_age = {};
  std::optional<std::string> logout_url = {};
};

void ListApiFields(SsoLoginView& view, auto field) {
  field("email", view.email, {});
  field("expires_in", view.expires_in,
        {.about = "In seconds; a token ends sooner if its invitation does"});
  field("namespaces", view.namespaces, {});
  field("auth_age", view.auth_age,
        {.about = "Seconds since she last authenticated at the provider; null if it sends no "
                  "auth_time"});
  field("logout_url", view.logout_url,
        {.about = "Ends her session at the provider; null if that has no end_session_endpoint"});
}

struct UserRemovalView : KeyDeletionView {
  static constexpr std::string_view kSchema = "UserRemoval";
  static constexpr std::string_view kExample = R"({"namespaces": ["net101.ann"]})";

  std::vector<std::string> namespaces = {};
};

void ListApiFields(UserRemovalView& view, auto field) {
  ListApiFields(static_cast<KeyDeletionView&>(view), field);
  field("namespaces", view.namespaces, {.about = "From which this request has removed the person"});
}

}  // namespace sf
