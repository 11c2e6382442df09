// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/auth.h"

#include <fmt/ranges.h>
#include <sodium.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <set>
#include <string_view>
#include <tuple>

#include "node/api/auth/base64_url.h"
#include "node/base/line_end.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/control/access/keys.h"
#include "node/http/message.h"
#include "node/model/person.h"
#include "node/types/error.h"
#include "node/types/sso.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxTokenBytes = 4096;

// A new token is used at once on every node, but their clocks differ: by up to 4 s if `sf-node
// check` accepts both, and sometimes by more.
constexpr std::chrono::seconds kClocksDiffer{60};

// A thread that waits for its turn answers no other calls.
constexpr std::chrono::milliseconds kHashPatience{1000};

/// The end of the key's time; the furthest one for a key that does not expire.
std::chrono::system_clock::time_point EndOf(const NamespaceKey& key) {
  using Clock = std::chrono::system_clock;
  if (key.expires_at == 0) return Clock::time_point::max();
  return Clock::time_point(std::chrono::seconds(key.expires_at));
}

/// Earlier releases let several keys have one secret. Its holder may have been given only the least
/// of them, so an expired key comes first, then a read-only one, and then the one that ends
/// soonest.
std::optional<NamespaceKey> WithLeastRights(const std::vector<NamespaceKey>& keys) {
  if (keys.empty()) return std::nullopt;
  return std::ranges::min(keys, {}, [](const NamespaceKey& key) {
    return std::tuple(!Auth::HasExpired(key), !key.read_only, EndOf(key));
  });
}

/// This node may not know of her first login yet, so a key without a link passes.
bool HasLostProvider(const NamespaceKey& key, const store::Picture& rows) {
  if (!IsPerson(key.name)) return false;
  const SsoProvider provider = SsoProvider::Parse(rows.cluster.sso);
  return provider.issuer.empty() || !(key.hash.empty() || provider.HasLinked(key.hash));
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

bool Auth::IsValid(const store::Picture& rows, const NamespaceId& name_space,
                   const std::string& key_name, const std::string& nonce) {
  const NamespaceKey* const key = rows.FindKey(name_space, key_name);
  return key != nullptr && key->nonce == nonce && !HasExpired(*key) && !HasLostProvider(*key, rows);
}

Caller Auth::CallerOf(const NamespaceId& name_space, const NamespaceKey& key) {
  uses_.Note(name_space, key, EpochSeconds(std::chrono::system_clock::now()));
  return Caller::WithKey(name_space, key);
}

Result<NamespaceKey> Auth::FindKey(
    const NamespaceId& name_space,
    const std::function<std::optional<NamespaceKey>(const Keys&)>& pick,
    const char* refusal) const {
  const auto picture = rows_.Last();
  if (const auto known = picture->keys.find(name_space); known != picture->keys.end()) {
    if (const auto key = pick(known->second); key && !HasExpired(*key)) return *key;
  }
  const auto stored = namespaces_.Keys(name_space);
  if (stored) {
    if (const auto key = pick(*stored); key && !HasExpired(*key)) return *key;
  } else if (stored.error().code != Code::kNotFound) {
    return std::unexpected(stored.error());
  }
  return Fail(Code::kUnauthorized, "{}", refusal);
}

bool Auth::MayTry(const NamespaceId& name_space, const std::string& source) {
  const bool may = limit_.Take(source, name_space.value, LoginLimit::Clock::now());
  if (!may) ++figures_.refused;
  return may;
}

std::unexpected<Error> Auth::TooManyFailures(const std::string& source) {
  return Because(
      Reason::kTooManyRequests,
      Fail(Code::kUnavailable, "too many failed logins from {}; try again later", source));
}

void Auth::EndAttempt(const NamespaceId& name_space, const std::string& source, bool is_good,
                      bool is_wrong) {
  ++(is_good ? figures_.good : is_wrong ? figures_.wrong : figures_.refused);
  if (!is_wrong) return limit_.GiveBack(source, name_space.value);
  // An unknown name is not recorded, because it may be a secret in the wrong field.
  logins_.NoteFailure(rows_.Last()->keys.contains(name_space) ? name_space : kSystemNamespace,
                      source);
}

std::optional<NamespaceKey> Auth::FindKnown(const NamespaceId& name_space,
                                            const std::string& secret) {
  const auto picture = rows_.Last();
  const auto keys = picture->keys.find(name_space);
  if (keys == picture->keys.end()) return std::nullopt;
  Keys known;
  std::ranges::copy_if(keys->second, std::back_inserter(known),
                       [&](const NamespaceKey& one) { return known_.Knows(one.hash, secret); });
  const auto key = WithLeastRights(known);
  return key && !HasExpired(*key) ? key : std::nullopt;
}

Result<Auth::Match> Auth::FindSecret(const NamespaceId& name_space, const std::string& secret) {
  if (const auto key = FindKnown(name_space, secret)) return Match{*key, EndOf(*key)};
  if (!hashes_.Take(name_space, kHashPatience))
    return Fail(Code::kUnavailable, "too many concurrent logins");
  std::set<std::string> misses;  // The picture and the database mostly have the same keys.
  const auto pick = [&](const Keys& keys) {
    // Another thread may have checked the same secret meanwhile, so a crowd with one key needs few
    // hashes.
    if (auto key = FindKnown(name_space, secret)) return key;
    const Keys found = control::KeysWithSecret(keys, secret, misses);
    std::vector<std::string> hashes, names;
    for (const NamespaceKey& key : found) {
      hashes.push_back(key.hash);
      names.push_back(key.name);
    }
    known_.Remember(hashes, secret);
    if (found.size() > 1) {
      log::Warn(
          "keys have the same secret, so it logs in with the least of their rights "
          "namespace={} keys={}",
          name_space, fmt::join(names, ","));
    }
    return WithLeastRights(found);
  };
  const auto key = FindKey(name_space, pick, "unknown namespace or wrong key");
  hashes_.GiveBack(name_space);
  if (!key) return std::unexpected(key.error());
  return Match{*key, EndOf(*key)};
}

Result<Auth::Match> Auth::FindPerson(const NamespaceId& name_space,
                                     const std::string& login_token) const {
  const auto claims = Verify(WithoutLineEnd(login_token.substr(login_token.rfind(':') + 1)));
  if (claims && (!claims->is_login_token || claims->name_space != name_space))
    return Fail(Code::kUnauthorized, "token refused: it is no login token for this namespace");
  auto key = claims ? KeyOf(*claims) : std::unexpected(claims.error());
  if (key) return Match{*key, claims->end};
  if (key.error().code == Code::kUnauthorized) key.error().message += "; run sf login again";
  return std::unexpected(key.error());
}

Result<Auth::Match> Auth::Attempt(const NamespaceId& name_space, const std::string& key,
                                  const std::string& source, bool is_session) {
  auto match = NamespaceOfLoginToken(key).empty() ? FindSecret(name_space, key)
                                                  : FindPerson(name_space, key);
  EndAttempt(name_space, source, match.has_value(),
             !match && match.error().code == Code::kUnauthorized);
  if (match) {
    logins_.NoteSuccess({"", name_space.value, match->key.name, source}, is_session,
                        LoginLog::Clock::now());
  }
  return match;
}

Result<Auth::Token> Auth::LogIn(const NamespaceId& name_space, const std::string& key,
                                const std::string& source, std::chrono::seconds lifetime) {
  (void)rows_.Read();  // Attempt() uses the last rows.
  const Match match = TRY(Attempt(name_space, key, source, lifetime > kTokenLifetime));
  const Time now = std::chrono::system_clock::now();
  const Time end = std::min<Time>(now + lifetime, match.end);
  return Token{Sign({name_space, match.key.name, match.key.nonce, end}),
               std::chrono::floor<std::chrono::seconds>(end - now),
               CallerOf(name_space, match.key)};
}

std::string Auth::MakeLoginToken(const NamespaceId& name_space, const NamespaceKey& person,
                                 std::chrono::seconds lifetime) const {
  const Time end = std::min<Time>(std::chrono::system_clock::now() + lifetime, EndOf(person));
  return fmt::format("{}{}:{}", kLoginTokenPrefix, name_space,
                     Sign({name_space, person.name, person.nonce, end, /*is_login_token=*/true}));
}

std::string Auth::Sign(const Claims& claims) const {
  const Time now = std::chrono::system_clock::now();
  json fields = {{"iss", zone_},
                 {"sub", json::array({claims.name_space.value, claims.key_name}).dump()},
                 {"nonce", claims.nonce},
                 {"iat", EpochSeconds(now)},
                 {"nbf", EpochSeconds(now - kClocksDiffer)},
                 {"exp", EpochSeconds(claims.end)},
                 {"jti", MakeUuid()}};
  if (claims.is_login_token) fields["login"] = true;
  const std::string content =
      ToBase64Url(R"({"alg":"HS256","typ":"JWT"})") + "." + ToBase64Url(fields.dump());
  return content + "." + SignatureOf(content, secret_.Read()->used);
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
    const auto end = claims.at("exp").get<std::int64_t>();
    if (now > end) return Fail(Code::kUnauthorized, "token refused: token expired");
    if (now < claims.value("nbf", now))
      return Fail(Code::kUnauthorized, "token refused: not valid yet; check the nodes' clocks");
    const json subject = json::parse(claims.at("sub").get<std::string>());
    return Claims{NamespaceId(subject.at(0).get<std::string>()), subject.at(1).get<std::string>(),
                  claims.at("nonce").get<std::string>(), Time(std::chrono::seconds(end)),
                  claims.contains("login")};
  } catch (const json::exception&) {
    return Fail(Code::kUnauthorized, "token refused: invalid claims");
  }
}

Result<NamespaceKey> Auth::KeyOf(const Claims& claims) const {
  NamespaceKey key = TRY(FindKey(
      claims.name_space,
      [&claims](const Keys& keys) {
        const auto one = std::ranges::find(keys, claims.key_name, &NamespaceKey::name);
        return one != keys.end() && one->nonce == claims.nonce ? std::optional(*one) : std::nullopt;
      },
      IsPerson(claims.key_name)
          ? "token refused: its invitation was removed or replaced, or has expired"
          : "token refused: its key was deleted or replaced, or has expired"));
  if (!HasLostProvider(key, *rows_.Last())) return key;
  return Fail(Code::kUnauthorized, "token refused: single sign-on was changed or turned off");
}

// See RFC 7617.
Result<Caller> Auth::AuthenticateByKey(std::string_view credentials, const std::string& source) {
  const auto text = DecodeBase64(credentials);
  const std::size_t colon = text ? text->find(':') : std::string::npos;
  if (colon == std::string::npos) {
    return Fail(Code::kUnauthorized, "invalid Basic credentials: expected NAMESPACE:KEY in base64");
  }
  const NamespaceId name_space(text->substr(0, colon));
  if (!MayTry(name_space, source)) return TooManyFailures(source);
  return CallerOf(
      name_space,
      TRY(Attempt(name_space, text->substr(colon + 1), source, /*is_session=*/false)).key);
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
  if (claims.is_login_token)
    return Fail(Code::kUnauthorized, "token refused: send a login token as the key of POST /auth");
  const NamespaceKey key = TRY(KeyOf(claims));
  return CallerOf(claims.name_space, key);
}

}  // namespace sf::api
