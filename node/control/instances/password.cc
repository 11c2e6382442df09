// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/password.h"

#include <crypt.h>
#include <sodium.h>

#include <cstdint>
#include <memory>
#include <string_view>

#include "node/base/uuid.h"
#include "node/types/error.h"

namespace sf::control {

Result<Password> MakePassword() {
  // No font makes these characters look alike. y and z are left out, because some keyboards swap
  // them.
  constexpr std::string_view kLetters = "abcdefghjkmnpqrstuvwx23456789";
  constexpr int kLength = 16;
  constexpr int kGroup = 4;
  constexpr std::size_t kSaltBytes = 8;
  Password password;
  for (int i = 0; i < kLength; ++i) {
    if (i > 0 && i % kGroup == 0) password.text += '-';
    password.text += kLetters[randombytes_uniform(static_cast<std::uint32_t>(kLetters.size()))];
  }
  const std::string setting = "$6$" + RandomHex(kSaltBytes);
  const auto scratch = std::make_unique<crypt_data>();
  const char* const hash =
      crypt_rn(password.text.c_str(), setting.c_str(), scratch.get(), sizeof(crypt_data));
  if (hash == nullptr) return Fail(Code::kInternal, "libcrypt cannot hash a password with SHA-512");
  password.hash = hash;
  return password;
}

Result<std::string> GivePassword(InstanceSpec& spec) {
  if (!spec.has_config_drive()) return WrongField("password", "requires a config drive");
  Password password = TRY(MakePassword());
  spec.password_hash = std::move(password.hash);
  return std::move(password.text);
}

}  // namespace sf::control
