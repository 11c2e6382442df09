// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/auth.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "node/api/auth/base64_url.h"
#include "node/base/line_end.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/http/message.h"
#include "node/types/error.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxTokenBytes = 4096;

// A new token is used at once on every node, but their clocks differ: by up to 4 s if `sf-node
// check` accepts both, and sometimes by more.
constexpr std::chrono::seconds kClocksDiffer{60};

// A thread that waits for its turn answers no other calls.
constexpr std::chrono::milliseconds kHashPatience{1000};

bool IsHashOf(const NamespaceKey& key, const std::string& secret) {
  return crypto_pwhash_str_verify(key.hash.c_str(), secret.data(), secret.size()) == 0;
}

/// The end of the key's time; the furthest one for a key that does not expire.
std::chrono::system_clock::time_point EndOf(const NamespaceKey& key) {
  using Clock = std::chrono::system_clock;
  if (key.expires_at == 0) return Clock::time_point::max();
  return Clock::time_point(std::chrono::seconds(key.expires_at));
}

bool IsSameSecret(std::string_view given, std::string_view known) {
  return given.size() == known.size() &&
         sodium_memcmp(given.data(), known.data(), known.size()) == 0;
}

std::int64_t EpochSeconds(std::chrono::system_clock::time_point time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

/// Returns the last part of a JWT with HS256 (RFC 7515), for its first two.
std::string SignatureOf(std::string_view content, const std::string& secret) {
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
  };
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, bytes(secret), secret.size());
  crypto_auth_hmacsha256_update(&state, bytes(content), content.size());
  std::array<unsigned char, crypto_auth_hmacsha256_BYTES> mac;
  crypto_auth_hmacsha256_final(&state, mac.data());
  return ToBase64Url(std::string(mac.begin(), mac.end()));
}

}  // namespace

bool Auth::HasExpired(const NamespaceKey& key) {
  return EndOf(key) <= std::chrono::system_clock::now();
}

Caller Auth::CallerOf(const NamespaceId& name_space, const NamespaceKey& key) {
  uses_.Note(name_space, key, EpochSeconds(std::chrono::system_clock::now()));
  return Caller::WithKey(name_space, key);
}

// Ignores a line end after `secret`, which comes from a file. Older releases have stored keys with
// a line end, and those stay valid.
bool Auth::Matches(const NamespaceKey& key, const std::string& secret) {
  const std::string line = WithoutLineEnd(secret);
  return IsHashOf(key, line) || (line != secret && IsHashOf(key, secret));
}

Result<NamespaceKey> Auth::FindKey(const NamespaceId& name_space,
                                   const std::function<bool(const NamespaceKey&)>& fits,
                                   const char* refusal) const {
  const auto is_it = [&fits](const NamespaceKey& key) { return !HasExpired(key) && fits(key); };
  const auto picture = rows_.Last();
  if (const auto known = picture->keys.find(name_space); known != picture->keys.end()) {
    const auto key = std::ranges::find_if(known->second, is_it);
    if (key != known->second.end()) return *key;
  }
  const auto stored = namespaces_.Keys(name_space);
  if (stored) {
    const auto key = std::ranges::find_if(*stored, is_it);
    if (key != stored->end()) return *key;
  } else if (stored.error().code != Code::kNotFound) {
    return tl::unexpected(stored.error());
  }
  return Fail(Code::kUnauthorized, "{}", refusal);
}

bool Auth::MayTry(const NamespaceId& name_space, const std::string& source) {
  const bool may = limit_.Take(source, name_space.value, LoginLimit::Clock::now());
  if (!may) ++figures_.refused;
  return may;
}

Result<NamespaceKey> Auth::FindSecret(const NamespaceId& name_space, const std::string& key,
                                      const std::string& source) {
  constexpr const char* kRefusal = "unknown namespace or wrong key";
  const auto is_known = [&](const NamespaceKey& one) {
    return !HasExpired(one) && known_.Knows(one.hash, key);
  };
  const auto picture = rows_.Last();
  Result<NamespaceKey> found = Fail(Code::kUnauthorized, "{}", kRefusal);
  if (const auto keys = picture->keys.find(name_space); keys != picture->keys.end()) {
    const auto known = std::ranges::find_if(keys->second, is_known);
    if (known != keys->second.end()) found = *known;
  }
  if (!found && !hashes_.Take(name_space, kHashPatience)) {
    found = Fail(Code::kUnavailable, "too many concurrent logins");
  } else if (!found) {
    std::set<std::string> tried;  // The picture and the database mostly have the same keys.
    found = FindKey(
        name_space,
        [&](const NamespaceKey& one) {
          // Another thread may have checked the same key meanwhile, so a crowd with one key needs
          // only a few hashes.
          return tried.insert(one.hash).second && (is_known(one) || Matches(one, key));
        },
        kRefusal);
    hashes_.GiveBack(name_space);
  }
  if (found) known_.Remember(found->hash, key);
  const bool wrong = !found && found.error().code == Code::kUnauthorized;
  if (!wrong) limit_.GiveBack(source, name_space.value);
  ++(found ? figures_.good : wrong ? figures_.wrong : figures_.refused);
  return found;
}

Result<Auth::Token> Auth::LogIn(const NamespaceId& name_space, const std::string& key,
                                const std::string& source, std::chrono::seconds lifetime) {
  (void)rows_.Read();  // FindSecret() uses the last rows.
  const NamespaceKey match = TRY(FindSecret(name_space, key, source));
  const auto now = std::chrono::system_clock::now();
  const auto end = std::min(now + lifetime, EndOf(match));
  const json claims = {{"iss", zone_},
                       {"sub", json::array({name_space.value, match.name}).dump()},
                       {"nonce", match.nonce},
                       {"iat", EpochSeconds(now)},
                       {"nbf", EpochSeconds(now - kClocksDiffer)},
                       {"exp", EpochSeconds(end)},
                       {"jti", MakeUuid()}};
  const std::string content =
      ToBase64Url(R"({"alg":"HS256","typ":"JWT"})") + "." + ToBase64Url(claims.dump());
  return Token{content + "." + SignatureOf(content, secret_.Read()->used),
               std::chrono::floor<std::chrono::seconds>(end - now), CallerOf(name_space, match)};
}

// Nothing is parsed before the signature is verified, and the header chooses no algorithm.
Result<Auth::Claims> Auth::Verify(const std::string& token) const {
  const std::size_t dot = token.rfind('.');
  const std::string content = token.substr(0, dot);
  const auto is_signed_with = [&](const std::string& key) {
    return !key.empty() && IsSameSecret(token.substr(dot + 1), SignatureOf(content, key));
  };
  const auto secret = secret_.Read();
  if (dot == std::string::npos ||
      !(is_signed_with(secret->used) || is_signed_with(secret->spare))) {
    return Fail(Code::kUnauthorized, "token refused: not signed by this cluster");
  }
  try {
    const json claims = json::parse(FromBase64Url(content.substr(content.find('.') + 1)));
    const std::int64_t now = EpochSeconds(std::chrono::system_clock::now());
    if (now > claims.at("exp").get<std::int64_t>())
      return Fail(Code::kUnauthorized, "token refused: token expired");
    if (now < claims.value("nbf", now))
      return Fail(Code::kUnauthorized, "token refused: not valid yet; check the nodes' clocks");
    const json subject = json::parse(claims.at("sub").get<std::string>());
    return Claims{NamespaceId(subject.at(0).get<std::string>()), subject.at(1).get<std::string>(),
                  claims.at("nonce").get<std::string>()};
  } catch (const json::exception&) {
    return Fail(Code::kUnauthorized, "token refused: invalid claims");
  }
}

// See RFC 7617.
Result<Caller> Auth::AuthenticateByKey(std::string_view credentials, const std::string& source) {
  const auto text = DecodeBase64(credentials);
  const std::size_t colon = text ? text->find(':') : std::string::npos;
  if (colon == std::string::npos) {
    return Fail(Code::kUnauthorized, "invalid Basic credentials: expected NAMESPACE:KEY in base64");
  }
  const NamespaceId name_space(text->substr(0, colon));
  if (!MayTry(name_space, source)) {
    return Because(
        Reason::kTooManyRequests,
        Fail(Code::kUnavailable, "too many failed logins from {}; try again later", source));
  }
  const NamespaceKey key = TRY(FindSecret(name_space, text->substr(colon + 1), source));
  return CallerOf(name_space, key);
}

Result<Caller> Auth::Authenticate(std::string_view authorization, const std::string& source) {
  // Schemes are compared without case (RFC 9110, section 11.1).
  const std::size_t space = std::min(authorization.find(' '), authorization.size());
  const std::string_view scheme = authorization.substr(0, space);
  authorization.remove_prefix(
      std::min(authorization.find_first_not_of(' ', space), authorization.size()));
  if (http::EqualIgnoringCase(scheme, "Basic")) return AuthenticateByKey(authorization, source);
  if (!http::EqualIgnoringCase(scheme, "Bearer")) {
    return Fail(Code::kUnauthorized, "missing bearer token; get one with POST /auth");
  }
  if (authorization.size() > kMaxTokenBytes) {
    return Fail(Code::kUnauthorized, "token refused: too long");
  }
  const Claims claims = TRY(Verify(std::string(authorization)));
  const NamespaceKey key = TRY(FindKey(
      claims.name_space,
      [&claims](const NamespaceKey& one) {
        return one.name == claims.key_name && one.nonce == claims.nonce;
      },
      "token refused: its key was deleted or replaced, or has expired"));
  return CallerOf(claims.name_space, key);
}

}  // namespace sf::api
