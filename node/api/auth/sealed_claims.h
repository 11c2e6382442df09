// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf::api {

/// The cluster's key ring. The first key signs, any is accepted, so calls work during rotations.
using ClusterKeys = std::vector<std::array<std::uint8_t, 32>>;
using ReadClusterKeys = std::function<std::shared_ptr<const ClusterKeys>()>;

/// The purpose of claims. Claims for one purpose are not valid for another one. The numbers are
/// part of the format.
enum class Sealed : std::uint64_t { kCall = 1, kStream = 2 };

/// Claims that only a node of this cluster can have written: base64url(JSON) "." base64url(MAC).
/// The MAC is BLAKE2b over the claims and `with`, each after its length. Its key is derived from
/// the cluster's (crypto_kdf), so that the seal of a datagram is not valid here.
std::string SealClaims(const ClusterKeys& keys, Sealed purpose, const nlohmann::json& claims,
                       const std::vector<std::string_view>& with = {});
/// kUnauthorized says why `text` is not valid.
Result<nlohmann::json> OpenClaims(const ClusterKeys& keys, Sealed purpose, std::string_view text,
                                  const std::vector<std::string_view>& with = {});

}  // namespace sf::api
