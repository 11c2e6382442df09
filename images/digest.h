// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <openssl/evp.h>

#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

#include "node/base/file.h"
#include "node/base/result.h"

namespace sf::images {

enum class DigestKind { kSha256, kSha512 };

/// A digest of data that arrives in pieces. OpenSSL uses the processor's instructions for them,
/// which makes reading an image several times as fast.
class Digest {
 public:
  explicit Digest(DigestKind kind);
  Digest(const Digest& other);
  Digest(Digest&&) = default;
  Digest& operator=(Digest&&) = default;
  ~Digest() = default;

  void Update(std::string_view bytes);
  /// In lower-case hexadecimal. No more data can be added afterwards.
  std::string Finish();

 private:
  struct Release {
    void operator()(EVP_MD_CTX* context) const { EVP_MD_CTX_free(context); }
  };
  std::unique_ptr<EVP_MD_CTX, Release> context_;
};

/// Both digests of a blob. (The first identifies it, and clients see both.)
class RunningDigest {
 public:
  void Update(std::string_view bytes) {
    sha256_.Update(bytes);
    sha512_.Update(bytes);
  }
  std::string FinishSha256() { return sha256_.Finish(); }
  std::string FinishSha512() { return sha512_.Finish(); }

 private:
  Digest sha256_{DigestKind::kSha256};
  Digest sha512_{DigestKind::kSha512};
};

std::string Sha256(std::string_view bytes);
/// Whether `text` has the form of a result of Sha256().
bool IsSha256(std::string_view text);

/// Adds the whole `file` to a Digest or a RunningDigest. kUnavailable if it was stopped.
template <class AnyDigest>
Result<void> AddFile(AnyDigest& digest, const File& file, const std::stop_token& stop = {}) {
  constexpr std::size_t kPiece = 64 << 10;  // small enough that its memory is used again
  for (std::uint64_t at = 0; !stop.stop_requested();) {
    const std::string piece = TRY(file.ReadAt(at, kPiece));
    if (piece.empty()) return {};
    digest.Update(piece);
    at += piece.size();
  }
  return Fail(Code::kUnavailable, "the file was not read to its end");
}

}  // namespace sf::images
