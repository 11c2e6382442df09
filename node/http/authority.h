// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "node/base/result.h"

namespace sf::http {

/// A certificate and its private key, each as PEM.
struct CertifiedKey {
  std::string certificate;
  std::string key;
};

/// A new certificate authority, valid for ten years. `name`: at most 64 bytes.
CertifiedKey CreateAuthority(const std::string& name);

enum class Lifetime { kYear, kOfAuthority };

/// A new key for the server `name`, with a certificate by `authority` for its name, its address
/// `ip` and `more_ips`, the name of its `host` and loopback. kInvalid: the authority cannot be
/// read.
Result<CertifiedKey> IssueCertificate(const CertifiedKey& authority, const std::string& name,
                                      const std::string& ip, const std::string& host = {},
                                      Lifetime lifetime = Lifetime::kYear,
                                      const std::vector<std::string>& more_ips = {});

/// A key with a certificate that it has signed itself, valid for a hundred years. Programs that
/// share both, and trust only that certificate, recognise each other. `name`: at most 64 bytes.
CertifiedKey CreateSharedIdentity(const std::string& name);

/// The SHA-256 digest of a certificate in hexadecimal digits, as openssl x509 -fingerprint has it.
/// kInvalid if `certificate` is not one in PEM.
Result<std::string> Fingerprint(const std::string& certificate);

/// Returns when one of the functions above made `certificate`, in seconds since the epoch.
Result<std::int64_t> CreationTime(const std::string& certificate);

}  // namespace sf::http
