// SPDX-License-Identifier: Apache-2.0
#include "node/model/person.h"

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <utility>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"

namespace sf {
namespace {

constexpr std::size_t kMaxEmailBytes = 63;  // as for the name of any key
constexpr std::size_t kDigestBytes = 24;

constexpr auto kProviderFields = std::to_array<std::pair<const char*, std::string SsoProvider::*>>(
    {{"issuer", &SsoProvider::issuer},
     {"client_id", &SsoProvider::client_id},
     {"client_secret", &SsoProvider::client_secret},
     {"email_claim", &SsoProvider::email_claim},
     {"authorization_endpoint", &SsoProvider::authorization_endpoint},
     {"token_endpoint", &SsoProvider::token_endpoint},
     {"userinfo_endpoint", &SsoProvider::userinfo_endpoint},
     {"end_session_endpoint", &SsoProvider::end_session_endpoint}});

std::string LinkPrefix(const std::string& issuer) {
  return fmt::format("$oidc${}$", HexDigest(issuer, kDigestBytes));
}

}  // namespace

Result<std::string> ReadEmail(std::string_view text) {
  std::string email = Lowered(Trimmed(WithoutInvisibles(text)));
  if (std::ranges::count(email, '@') != 1 || email.starts_with('@') || email.ends_with('@') ||
      !HasOnlyAlphanumerics(email, "@.-_+'%=#&")) {
    return Fail(Code::kInvalid, "'{:.100}' is not an e-mail address in ASCII, like ann@example.edu",
                text);
  }
  if (email.size() > kMaxEmailBytes)
    return Fail(Code::kInvalid, "{:.100} is longer than {} characters", email, kMaxEmailBytes);
  return email;
}

SsoProvider SsoProvider::Parse(const std::string& setting) {
  const auto stored = nlohmann::json::parse(setting, nullptr, /*allow_exceptions=*/false);
  SsoProvider provider;
  for (const auto& [name, member] : kProviderFields) provider.*member = TextAt(stored, name);
  return provider;
}

std::string SsoProvider::ToSetting() const {
  if (issuer.empty()) return "";
  nlohmann::json stored;
  for (const auto& [name, member] : kProviderFields) stored[name] = this->*member;
  return JsonText(stored);
}

// Gitea and Forgejo have this path. They send email_verified for each active account, and by
// default anybody may register one with any address.
bool SsoProvider::NeedsEmailClaim() const {
  return email_claim.empty() && token_endpoint.ends_with("/login/oauth/access_token");
}

std::string SsoProvider::LinkTo(std::string_view subject) const {
  return LinkPrefix(issuer) + HexDigest(subject, kDigestBytes);
}

bool SsoProvider::HasLinked(std::string_view hash) const {
  return hash.starts_with(LinkPrefix(issuer));
}

}  // namespace sf
