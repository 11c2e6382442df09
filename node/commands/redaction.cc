// SPDX-License-Identifier: Apache-2.0
#include "node/commands/redaction.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <sstream>

#include "node/base/text.h"

namespace sf {
namespace {

constexpr std::string_view kRedacted = "[redacted]";
constexpr std::size_t kNowhere = std::string_view::npos;

bool IsDigit(char c) { return c >= '0' && c <= '9'; }
bool IsLower(char c) { return c >= 'a' && c <= 'z'; }
bool IsUpper(char c) { return c >= 'A' && c <= 'Z'; }
bool IsAlphanumeric(char c) { return IsDigit(c) || IsLower(c) || IsUpper(c); }
bool IsBase64(char c) { return IsAlphanumeric(c) || c == '+' || c == '/' || c == '-' || c == '_'; }
bool IsInWord(char c) { return c != ' ' && c != '\t'; }
bool IsInLine(char c) { return c != '\n'; }

/// Replaces each longest run of characters that satisfy `belongs` by what `replace` returns for it.
std::string ReplaceRuns(std::string_view text, bool (*belongs)(char),
                        std::string (*replace)(std::string_view)) {
  std::string result;
  std::size_t begin = 0;
  for (std::size_t end = 0; end <= text.size(); ++end) {
    if (end < text.size() && belongs(text[end])) continue;
    if (end > begin) result += replace(text.substr(begin, end - begin));
    result += text.substr(end, 1);
    begin = end + 1;
  }
  return result;
}

/// Where the first secret value of a line begins, or kNowhere.
std::size_t FindLabelledValue(std::string_view line) {
  // These count before "=" or ":", also in quotes or at the end of a longer name.
  constexpr std::string_view kNames[] = {"password", "passwd", "pass",          "pwd",
                                         "psk",      "secret", "token",         "key",
                                         "sst_auth", "cookie", "authorization", "user_data"};
  // MariaDB quotes statements and values when they fail, and libcurl an invalid proxy URL.
  constexpr std::string_view kPhrases[] = {
      "bearer ",        "--key ",           "--token ",          "sql_url=", "--password ",
      "-----begin ",    "insert into ",     "replace into ",     " query:",  " sql:",
      "identified by ", "duplicate entry ", "unsupported proxy "};
  const std::string lower = Lowered(line);
  std::size_t first = kNowhere;
  for (const std::string_view name : kNames) {
    for (std::size_t at = 0; (at = lower.find(name, at)) != kNowhere; at += name.size()) {
      const std::size_t sign = lower.find_first_not_of("\\\"' ", at + name.size());
      if (sign != kNowhere && (lower[sign] == '=' || lower[sign] == ':'))
        first = std::min(first, sign + 1);
    }
  }
  for (const std::string_view phrase : kPhrases) {
    if (const std::size_t at = lower.find(phrase); at != kNowhere)
      first = std::min(first, at + phrase.size());
  }
  return first;
}

/// Nothing shows where such a value ends, so the rest of the line goes.
std::string RedactLabelledValue(std::string_view line) {
  const std::size_t value = FindLabelledValue(line);
  if (value >= line.size()) return std::string(line);
  return fmt::format("{}{}", line.substr(0, value), kRedacted);
}

/// For user:password@host, as in a URL with a mistyped scheme.
std::string RedactLogin(std::string_view word) {
  const std::size_t colon = word.find(':');
  const std::size_t at = word.rfind('@');
  if (at == kNowhere || colon > at) return std::string(word);
  return fmt::format("{}:{}{}", word.substr(0, colon), kRedacted, word.substr(at));
}

/// Keeps the scheme and the host. The secret of a webhook is in its path.
std::string RedactUrl(std::string_view word) {
  const std::size_t separator = word.find("://");
  if (separator == kNowhere) return RedactLogin(word);
  const std::string_view scheme = word.substr(0, separator + 3);
  const std::string_view rest = word.substr(scheme.size());
  if (rest.starts_with('/')) return std::string(word);  // a local path, as in qemu:///system
  const std::size_t path = rest.find_first_of("/?#");
  const std::size_t at = rest.rfind('@');
  // A password with a slash cannot be told from a path with an at sign.
  if (at != kNowhere && at > path) return fmt::format("{}{}", scheme, kRedacted);
  std::string_view host = rest.substr(0, path);
  if (at != kNowhere) host.remove_prefix(at + 1);
  return fmt::format("{}{}{}{}", scheme, at == kNowhere ? "" : fmt::format("{}@", kRedacted), host,
                     path == kNowhere ? "" : fmt::format("/{}", kRedacted));
}

constexpr std::size_t kShortestKey = 24;

std::string RedactHexadecimal(std::string_view run) {
  return std::string(run.size() >= kShortestKey && std::ranges::any_of(run, IsDigit) ? kRedacted
                                                                                     : run);
}

/// Paths and UUIDs have the same characters, but rarely both cases. Names in camel case have both,
/// but are shorter than a 32-byte key, and rarely have a digit.
std::string RedactBase64(std::string_view run) {
  constexpr std::size_t kLongestName = 40;
  const bool is_random = run.size() >= kShortestKey && std::ranges::any_of(run, IsLower) &&
                         std::ranges::any_of(run, IsUpper) &&
                         (run.size() > kLongestName || std::ranges::any_of(run, IsDigit));
  return std::string(is_random ? kRedacted : run);
}

std::string RedactPassword(std::string_view text, std::string_view password) {
  // A shorter one would also match ordinary words, and the gaps would give it away.
  constexpr std::size_t kShortestPassword = 8;
  if (password.size() < kShortestPassword) return std::string(text);
  std::string result;
  for (std::size_t at = 0; (at = text.find(password)) != kNowhere;) {
    result.append(text.substr(0, at)).append(kRedacted);
    text.remove_prefix(at + password.size());
  }
  return result.append(text);
}

}  // namespace

std::string Redacted(std::string_view text, const std::vector<std::string>& secrets) {
  std::string result(text);
  for (const std::string& secret : secrets) result = RedactPassword(result, secret);
  result = ReplaceRuns(result, IsInLine, [](std::string_view line) {
    return ReplaceRuns(RedactLabelledValue(line), IsInWord, RedactUrl);
  });
  result = ReplaceRuns(result, IsBase64, RedactBase64);
  return ReplaceRuns(result, IsAlphanumeric, RedactHexadecimal);
}

// A URL parser would not do, because the URLs that get logged are those that it refuses.
std::vector<std::string> ProxySecretsIn(std::string_view environment) {
  std::vector<std::string> secrets;
  std::istringstream variables{std::string(environment)};
  for (std::string name, url;
       std::getline(variables, name, '=') && std::getline(variables, url, '\0');) {
    const std::size_t at = url.rfind('@');
    if (!Lowered(name).ends_with("_proxy") || at == kNowhere) continue;
    secrets.push_back(url);
    std::string login = url.substr(0, at);
    if (const std::size_t scheme = login.find("://"); scheme != kNowhere)
      login.erase(0, scheme + 3);
    secrets.push_back(login.substr(login.find(':') + 1));  // npos + 1 is 0
  }
  return secrets;
}

}  // namespace sf
