// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "node/api/auth/hash_slots.h"
#include "node/api/auth/key_uses.h"
#include "node/api/auth/known_keys.h"
#include "node/api/auth/login_limit.h"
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
/// Thread: HTTP.
class Auth {
 public:
  static constexpr std::chrono::seconds kTokenLifetime{900};
  /// The page stores no key with which it could renew its token, so that lasts a working day.
  static constexpr std::chrono::hours kSessionLifetime{10};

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

  struct Token {
    std::string text;
    std::chrono::seconds lifetime;
    Caller caller;
  };
  /// A token for a caller with a key of `name_space`. kUnauthorized does not say which is wrong.
  /// The token ends after `lifetime`, or with its key.
  Result<Token> LogIn(const NamespaceId& name_space, const std::string& key,
                      const std::string& source, std::chrono::seconds lifetime = kTokenLifetime);

  /// Counts logins since the start.
  struct Figures {
    std::atomic<std::uint64_t> good = 0;
    std::atomic<std::uint64_t> wrong = 0;
    std::atomic<std::uint64_t> refused = 0;  ///< without checking the key
  };
  const Figures& figures() const { return figures_; }
  KeyUses& uses() { return uses_; }

  /// The caller according to an Authorization header: "Bearer" with a token, or "Basic" with a
  /// namespace and its key, for clients that cannot log in. `source`: the client's address.
  /// This uses the last rows, so the router checks that the key still exists.
  Result<Caller> Authenticate(std::string_view authorization, const std::string& source);

  static bool HasExpired(const NamespaceKey& key);
  /// Whether `secret` is that of `key`.
  static bool Matches(const NamespaceKey& key, const std::string& secret);

 private:
  struct Claims {
    NamespaceId name_space;
    std::string key_name;
    std::string nonce;
  };

  /// Also notes the use of the key.
  Caller CallerOf(const NamespaceId& name_space, const NamespaceKey& key);
  Result<Caller> AuthenticateByKey(std::string_view credentials, const std::string& source);
  Result<NamespaceKey> FindSecret(const NamespaceId& name_space, const std::string& key,
                                  const std::string& source);
  Result<Claims> Verify(const std::string& token) const;
  /// The key of `name_space` that `fits`. If there is none, kUnauthorized with the text `refusal`.
  Result<NamespaceKey> FindKey(const NamespaceId& name_space,
                               const std::function<bool(const NamespaceKey&)>& fits,
                               const char* refusal) const;

  store::CurrentPicture& rows_;
  const store::NamespaceStore& namespaces_;
  Published<store::SharedSecret> secret_;
  const std::string zone_;
  LoginLimit limit_;
  KnownKeys known_;
  HashSlots hashes_;
  KeyUses uses_;
  Figures figures_;
};

}  // namespace sf::api
