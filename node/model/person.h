// SPDX-License-Identifier: Apache-2.0
// A person is a key without a secret. Its name is her address. Its hash is empty until her first
// login, and then links it to her account at the provider.
#pragma once

#include <string>
#include <string_view>

#include "node/base/result.h"

namespace sf {

/// Other keys cannot have an @ in their names.
inline bool IsPerson(std::string_view key_name) { return key_name.contains('@'); }

/// Returns the name of a person's key: her address in lower case.
Result<std::string> ReadEmail(std::string_view text);

/// Ends a message that only the operator's choice of an issuer or a claim can resolve.
inline constexpr std::string_view kSeeProviders = "see the table in docs/people.md#providers";

/// The OpenID Connect provider, with the endpoints of its discovery document.
struct SsoProvider {
  std::string issuer = {};  ///< empty: single sign-on is off
  std::string client_id = {}, client_secret = {};
  std::string email_claim = {};  ///< empty: email, if it is verified
  std::string authorization_endpoint = {}, token_endpoint = {}, userinfo_endpoint = {};
  std::string end_session_endpoint = {};  ///< empty: it has none

  /// These convert the cluster's setting `sso`.
  static SsoProvider Parse(const std::string& setting);
  std::string ToSetting() const;

  /// Whether the address in a login may be anybody's, although the provider calls it verified.
  bool NeedsEmailClaim() const;

  /// Returns the hash of a key that is linked to the account `subject`.
  std::string LinkTo(std::string_view subject) const;
  /// Whether a key with this hash is linked to any account of this provider.
  bool HasLinked(std::string_view hash) const;
};

}  // namespace sf
