// SPDX-License-Identifier: Apache-2.0
#include "images/digest.h"

#include <array>

#include "node/base/check.h"
#include "node/base/text.h"

namespace sf::images {

// These calls fail only if there is no memory.
Digest::Digest(DigestKind kind) : context_(EVP_MD_CTX_new()) {
  const EVP_MD* const method = kind == DigestKind::kSha256 ? EVP_sha256() : EVP_sha512();
  SF_CHECK(context_ != nullptr && EVP_DigestInit_ex(context_.get(), method, nullptr) == 1);
}

Digest::Digest(const Digest& other) : context_(EVP_MD_CTX_new()) {
  SF_CHECK(context_ != nullptr && EVP_MD_CTX_copy_ex(context_.get(), other.context_.get()) == 1);
}

void Digest::Update(std::string_view bytes) {
  SF_CHECK(EVP_DigestUpdate(context_.get(), bytes.data(), bytes.size()) == 1);
}

std::string Digest::Finish() {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest;
  unsigned size = 0;
  SF_CHECK(EVP_DigestFinal_ex(context_.get(), digest.data(), &size) == 1);
  return ToHex({digest.data(), size});
}

std::string Sha256(std::string_view bytes) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest;
  unsigned size = 0;
  SF_CHECK(EVP_Digest(bytes.data(), bytes.size(), digest.data(), &size, EVP_sha256(), nullptr) ==
           1);
  return ToHex({digest.data(), size});
}

bool IsSha256(std::string_view text) {
  constexpr std::size_t kDigits = 64;
  return text.size() == kDigits && text.find_first_not_of("0123456789abcdef") == text.npos;
}

}  // namespace sf::images
