// SPDX-License-Identifier: Apache-2.0
#include "node/types/login.h"

#include <algorithm>
#include <sstream>

#include "node/base/text.h"

namespace sf {
namespace {

constexpr std::size_t kLongestUser = 64;
constexpr std::size_t kMostHostKeys = 8;
constexpr std::size_t kShortestKey = 40;
constexpr std::size_t kLongestKey = 3000;
constexpr std::array<std::string_view, 5> kKeyTypes = {
    "ssh-ed25519", "ssh-rsa", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521"};

/// Sets `entry` to the user's line of /etc/passwd. Images give their first user the ID 1000.
constexpr std::string_view kFindUser = R"sh(set -e
entry=$(grep -m 1 "^${SF_LOGIN_USER-}:" /etc/passwd ||
  grep -m 1 '^[^:]*:[^:]*:1000:' /etc/passwd || grep -m 1 '^[^:]*:[^:]*:0:' /etc/passwd)
)sh";

}  // namespace

bool IsLoginUser(std::string_view text) {
  return !text.empty() && text.size() <= kLongestUser && !text.starts_with('-') &&
         HasOnlyAlphanumerics(text, "._-");
}

std::vector<std::string> FindHostKeys(std::string_view text) {
  std::vector<std::string> keys;
  std::istringstream words{std::string(text)};
  std::string before;
  for (std::string word; keys.size() < kMostHostKeys && words >> word; before = word) {
    // Other output of a console may stand right before the type.
    const auto* const type = std::ranges::find_if(
        kKeyTypes, [&before](std::string_view known) { return before.ends_with(known); });
    if (type != kKeyTypes.end() && word.size() >= kShortestKey && word.size() <= kLongestKey &&
        HasOnlyAlphanumerics(word, "+/=")) {
      keys.push_back(fmt::format("{} {}", *type, word));
    }
  }
  return keys;
}

std::string ForLoginUser(std::string_view user, std::string_view command) {
  if (!IsLoginUser(user)) return std::string(command);
  return fmt::format("SF_LOGIN_USER=${{SF_LOGIN_USER:-{}}}\n{}", user, command);
}

std::string CommandToAddKeys(const std::vector<std::string>& keys) {
  std::string words;
  for (const std::string& key : keys) words += ' ' + ShellQuoted(key);
  return std::string(kFindUser) + R"sh(umask 077
folder=$(echo "$entry" | cut -d: -f6)/.ssh
mkdir -p "$folder"
printf '\n%s')sh" +
         words + R"sh( '' >>"$folder/authorized_keys"
chown -R "$(echo "$entry" | cut -d: -f3,4)" "$folder"
if command -v restorecon >/dev/null; then restorecon -R "$folder"; fi)sh";
}

std::string CommandToSetPassword(std::string_view hash) {
  return fmt::format(R"sh({}printf '%s:%s\n' "${{entry%%:*}}" {} | chpasswd -e
echo "${{entry%%:*}}")sh",
                     kFindUser, ShellQuoted(hash));
}

}  // namespace sf
