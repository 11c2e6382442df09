// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/api/auth/hash_slots.h"
#include "node/api/auth/key_uses.h"
#include "node/api/auth/known_keys.h"
#include "node/api/auth/login_limit.h"
#include "node/api/auth/login_log.h"
#include "node/base/id.h"
#include "node/base/published.h"
#include "node/base/result.h"
#include "node/model/caller.h"
#include "node/model/namespace.h"
#include "node/store/access/namespace_store.h"
#include "node/store/cache/current_picture.h"
#include "node/store/nodes/shared_secrets.h"

namespace sf::api {

/// Keys and tokens. A token is a JWT signed with the cluster's secret. It contains its namespace,
/// the name of its key and the key's nonce, so replacing or deleting a key ends its tokens. Keys
/// are first looked up in the picture of the rows, so that known users can log in without the
/// database. An unknown key may be new, so it is also looked up in the database.
///
/// A person logs in with a login token in place of a secret. Only single sign-on issues that, and
/// no token outlasts the login token that it came from.
///
/// Thread: HTTP.
class Auth {
 public:
  static constexpr std::chrono::seconds kTokenLifetime{900};
  /// The page stores no key with which it could renew its token, so that lasts a working day.
  static constexpr std::chrono::hours kSessionLifetime{10};
  static constexpr std::chrono::days kCliLoginLifetime{7};

  Auth(store::CurrentPicture& rows, const store::NamespaceStore& namespaces, std::string secret,
       std::string zone, int login_failures)
      : rows_(rows), namespaces_(namespaces), zone_(std::move(zone)), limit_(login_failures) {
    UseSecret({std::move(secret)});
  }

  /// Tokens that were signed with any other secret end. Thread: any.
  void UseSecret(store::SharedSecret secret) { secret_.Write(std::move(secret)); }

  /// Whether an address may try a key of a namespace: not after many wrong ones. Call before
  /// LogIn().
  bool MayTry(const NamespaceId& name_space, const std::string& source);
  static std::unexpected<Error> TooManyFailures(const std::string& source);
  /// Counts an attempt that MayTry() has allowed. LogIn() calls this by itself.
  void EndAttempt(const NamespaceId& name_space, const std::string& source, bool is_good,
                  bool is_wrong);

  struct Token {
    std::string text;
    std::chrono::seconds lifetime;
    Caller caller;
  };
  /// A token for a caller with a key of `name_space`. kUnauthorized does not say which is wrong.
  /// The token ends after `lifetime`, or with its key.
  Result<Token> LogIn(const NamespaceId& name_space, const std::string& key,
                      const std::string& source, std::chrono::seconds lifetime = kTokenLifetime);

  std::string MakeLoginToken(const NamespaceId& name_space, const NamespaceKey& person,
                             std::chrono::seconds lifetime) const;

  /// Counts logins since the start.
  struct Figures {
    std::atomic<std::uint64_t> good = 0;
    std::atomic<std::uint64_t> wrong = 0;
    std::atomic<std::uint64_t> refused = 0;  ///< without checking the key
  };
  const Figures& figures() const { return figures_; }
  KeyUses& uses() { return uses_; }
  LoginLog& logins() { return logins_; }

  /// The caller according to an Authorization header: "Bearer" with a token, or "Basic" with a
  /// namespace and its key, for clients that cannot log in. `source`: the client's address.
  /// This uses the last rows, so the router checks that the key still exists.
  Result<Caller> Authenticate(std::string_view authorization, const std::string& source);

  static bool HasExpired(const NamespaceKey& key);
  /// Whether the key with this nonce still exists, has not expired, and, for a person, belongs to
  /// the present provider.
  static bool IsValid(const store::Picture& rows, const NamespaceId& name_space,
                      const std::string& key_name, const std::string& nonce);

 private:
  using Time = std::chrono::system_clock::time_point;
  using Keys = std::vector<NamespaceKey>;

  struct Claims {
    NamespaceId name_space;
    std::string key_name;
    std::string nonce;
    Time end;
    bool is_login_token = false;
  };
  /// A key that has logged in, and the latest end of its tokens.
  struct Match {
    NamespaceKey key;
    Time end;
  };

  /// Also notes the use of the key.
  Caller CallerOf(const NamespaceId& name_space, const NamespaceKey& key);
  Result<Caller> AuthenticateByKey(std::string_view credentials, const std::string& source);
  /// Checks a secret or a login token, and records the attempt.
  Result<Match> Attempt(const NamespaceId& name_space, const std::string& key,
                        const std::string& source, bool is_session);
  Result<Match> FindSecret(const NamespaceId& name_space, const std::string& secret);
  /// The valid key with the least rights that has logged in with `secret` before.
  std::optional<NamespaceKey> FindKnown(const NamespaceId& name_space, const std::string& secret);
  Result<Match> FindPerson(const NamespaceId& name_space, const std::string& login_token) const;
  std::string Sign(const Claims& claims) const;
  Result<Claims> Verify(const std::string& token) const;
  Result<NamespaceKey> KeyOf(const Claims& claims) const;
  /// The key that `pick` chooses among those of `name_space`. If there is none, or it has expired,
  /// kUnauthorized with the text `refusal`.
  Result<NamespaceKey> FindKey(const NamespaceId& name_space,
                               const std::function<std::optional<NamespaceKey>(const Keys&)>& pick,
                               const char* refusal) const;

  store::CurrentPicture& rows_;
  const store::NamespaceStore& namespaces_;
  Published<store::SharedSecret> secret_;
  const std::string zone_;
  LoginLimit limit_;
  KnownKeys known_;
  HashSlots hashes_;
  KeyUses uses_;
  LoginLog logins_;
  Figures figures_;
};

}  // namespace sf::api
