// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/sealed_claims.h"

#include <sodium.h>

#include <algorithm>
#include "node/api/auth/base64_url.h"

namespace sf::api {
namespace {

using nlohmann::json;
using Key = ClusterKeys::value_type;

constexpr std::size_t kMostSealed = 4096;
constexpr char kContext[crypto_kdf_CONTEXTBYTES + 1] = "sf-calls";
static_assert(std::tuple_size_v<Key> == crypto_kdf_KEYBYTES);

std::string Mac(const Key& cluster_key, Sealed purpose, std::string_view claims,
                const std::vector<std::string_view>& with) {
  std::array<unsigned char, crypto_generichash_KEYBYTES> key;
  crypto_kdf_derive_from_key(key.data(), key.size(), static_cast<std::uint64_t>(purpose), kContext,
                             cluster_key.data());
  crypto_generichash_state state;
  std::string mac(crypto_generichash_BYTES, '\0');
  crypto_generichash_init(&state, key.data(), key.size(), mac.size());
  const auto add = [&state](std::string_view part) {
    const std::uint64_t length = part.size();
    crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(&length),
                              sizeof length);
    crypto_generichash_update(&state, reinterpret_cast<const unsigned char*>(part.data()),
                              part.size());
  };
  add(claims);
  for (const std::string_view part : with) add(part);
  crypto_generichash_final(&state, reinterpret_cast<unsigned char*>(mac.data()), mac.size());
  return mac;
}

}  // namespace

std::string SealClaims(const ClusterKeys& keys, Sealed purpose, const json& claims,
                       const std::vector<std::string_view>& with) {
  const std::string text = ToBase64Url(claims.dump());
  return text + "." + ToBase64Url(Mac(keys.front(), purpose, text, with));
}

Result<json> OpenClaims(const ClusterKeys& keys, Sealed purpose, std::string_view text,
                        const std::vector<std::string_view>& with) {
  const std::size_t dot = text.find('.');
  if (text.size() > kMostSealed || dot == std::string_view::npos) {
    return Fail(Code::kUnauthorized, "malformed");
  }
  const std::string_view claims = text.substr(0, dot);
  const std::string mac = FromBase64Url(text.substr(dot + 1));
  const bool genuine = std::ranges::any_of(keys, [&](const Key& key) {
    const std::string expected = Mac(key, purpose, claims, with);
    return mac.size() == expected.size() &&
           sodium_memcmp(mac.data(), expected.data(), mac.size()) == 0;
  });
  if (!genuine) {
    return Fail(Code::kUnauthorized, "not issued by this cluster for this request");
  }
  return json::parse(FromBase64Url(claims), nullptr, /*allow_exceptions=*/false);
}

}  // namespace sf::api
