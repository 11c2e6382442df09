// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <filesystem>
#include <string_view>

#include "node/base/result.h"

namespace sf::net {

/// The user and group of one network's dnsmasq. Each network has its own, so that one tenant's
/// dnsmasq can neither signal nor trace another's, nor read its files.
class DnsmasqUser {
 public:
  explicit DnsmasqUser(std::uint32_t vni);

  enum class Access { kRead = 0640, kWrite = 0660 };
  /// Replaces a file in one step. It belongs to root and to this user's group.
  Result<void> WriteFile(const std::filesystem::path& path, std::string_view text,
                         Access access) const;
  bool CanRead(const std::filesystem::path& path) const;

  /// Switches this process to the user, with only the capabilities that dnsmasq needs. No
  /// configuration of dnsmasq can undo that. Safe between fork and exec.
  [[nodiscard]] bool Become() const;

 private:
  uid_t id_;
};

}  // namespace sf::net
