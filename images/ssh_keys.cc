// SPDX-License-Identifier: Apache-2.0
#include "images/ssh_keys.h"

#include <algorithm>

#include "images/user_data.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"

namespace sf::images {
namespace {

struct OtherFormat {
  std::string_view mark;
  std::string_view what;
};

/// Files that often lie beside a public key, or are public keys for other programs. The order
/// matters: a private key of PuTTY contains a public one.
constexpr OtherFormat kOthers[] = {
    {"PRIVATE KEY-----", "a private key: use the public key (the .pub file)"},
    {"PuTTY-User-Key-File", "a PuTTY private key: copy the public key from the PuTTYgen window"},
    {"---- BEGIN SSH2 PUBLIC KEY ----",
     "a public key in RFC 4716 format: convert it with ssh-keygen -i -f FILE"},
    {"PUBLIC KEY-----",
     "a public key in PEM format: convert it with ssh-keygen -i -m PKCS8 -f FILE"}};

/// Removes the next word from `line`. Spaces in double quotes belong to it, as in options.
std::string_view TakeWord(std::string_view& line) {
  line = Trimmed(line);
  bool quoted = false;
  std::size_t end = 0;
  for (; end < line.size() && (quoted || (line[end] != ' ' && line[end] != '\t')); ++end) {
    if (line[end] == '"' && (end == 0 || line[end - 1] != '\\')) quoted = !quoted;
  }
  const std::string_view word = line.substr(0, end);
  line.remove_prefix(end);
  return word;
}

/// Whether `blob` is a complete key of `type`: fields with their lengths, of which the first is the
/// type (RFC 4253, section 6.6).
bool IsKeyOf(std::string_view type, std::string_view blob) {
  const auto bytes = DecodeBase64(blob);
  if (!bytes) return false;
  std::string_view rest = *bytes;
  for (int field = 0; !rest.empty(); ++field) {
    if (rest.size() < 4) return false;
    std::size_t size = 0;
    for (const char c : rest.substr(0, 4)) size = size << 8 | static_cast<unsigned char>(c);
    rest.remove_prefix(4);
    if (size > rest.size() || (field == 0 && rest.substr(0, size) != type)) return false;
    rest.remove_prefix(size);
  }
  return !bytes->empty();
}

}  // namespace

std::string_view SshKeyData(std::string_view line) {
  const std::string_view first = TakeWord(line);
  const std::string_view second = TakeWord(line);
  if (IsKeyOf(first, second)) return second;
  const std::string_view third = TakeWord(line);  // after options
  return IsKeyOf(second, third) ? third : std::string_view();
}

std::vector<NamedSshKey> FindSshKeys(std::string_view text) {
  constexpr std::size_t kShownCharacters = 12;
  std::vector<NamedSshKey> keys;
  for (const std::string& line : SplitAt(text, '\n')) {
    bool is_comment = false;
    for (std::string_view rest = line; !Trimmed(rest).empty();) {
      const std::string_view word = TakeWord(rest);
      std::string_view behind = rest;
      if (const std::string_view data = TakeWord(behind); IsKeyOf(word, data)) {
        const auto end = data.substr(data.size() - std::min(data.size(), kShownCharacters));
        keys.push_back({std::string(data), fmt::format("{} ...{}", word, end)});
        rest = behind;
        is_comment = true;
      } else if (is_comment) {
        keys.back().name.append(" ").append(word);
      }
    }
  }
  return keys;
}

Result<std::vector<std::string>> ReadSshKeys(std::string_view text) {
  const std::string file = WithUnixLineEnds(DecodeStoredText(text));
  for (const auto& [mark, what] : kOthers) {
    if (file.contains(mark)) return Fail(Code::kInvalid, "ssh_key is {}", what);
  }
  std::vector<std::string> keys;
  int number = 0;
  for (const std::string& whole : SplitAt(file, '\n')) {
    const std::string_view line = Trimmed(whole);
    ++number;
    if (line.empty() || line.starts_with('#')) continue;
    if (SshKeyData(line).empty()) {
      return Fail(
          Code::kInvalid,
          "line {} of ssh_key is not a complete public key; expected: ssh-ed25519 AAAA... name",
          number);
    }
    keys.emplace_back(line);
  }
  if (keys.empty()) return Fail(Code::kInvalid, "ssh_key contains no public key");
  return keys;
}

}  // namespace sf::images
