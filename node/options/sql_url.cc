// SPDX-License-Identifier: Apache-2.0
#include "node/options/sql_url.h"

#include "node/base/file.h"
#include "node/base/number.h"
#include "node/base/text.h"

#include <algorithm>

namespace sf {
namespace {

constexpr std::string_view kScheme = "mysql://";
constexpr std::string_view kCredentials = "/run/credentials/";
constexpr std::size_t kMaxHosts = 16;
constexpr std::size_t kMaxDatabaseName = 64;
constexpr std::size_t kMaxFile = 4096;

Result<std::string> DecodePart(std::string_view text) {
  auto decoded = PercentDecoded(text);
  if (!decoded)
    return Fail(Code::kInvalid, "a '%' is not followed by two hexadecimal digits; write %25");
  if (std::ranges::any_of(*decoded, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
    return Fail(Code::kInvalid, "the URL contains a control character");
  return *std::move(decoded);
}

Result<SqlUrl::Host> ParseHost(std::string_view text) {
  SqlUrl::Host host;
  const bool bracketed = text.starts_with('[');
  const std::size_t colon = text.find(':', bracketed ? text.find(']') : 0);
  if (colon != std::string_view::npos) {
    host.port = ToNumber<std::uint16_t>(text.substr(colon + 1)).value_or(0);
    if (host.port == 0)
      return Fail(Code::kInvalid, "invalid port: expected a number from 1 to 65535");
  }
  std::string_view name = text.substr(0, colon);
  const bool closed = bracketed && name.size() > 2 && name.ends_with(']');
  if (closed) name = name.substr(1, name.size() - 2);
  if (name.empty() || !HasOnlyAlphanumerics(name, closed ? ":." : ".-")) {
    return Fail(Code::kInvalid, "invalid host: expected a name or an address ([...] for IPv6)");
  }
  host.name = name;
  return host;
}

}  // namespace

Result<std::vector<SqlUrl::Host>> ParseSqlHosts(std::string_view list) {
  std::vector<SqlUrl::Host> hosts;
  for (;;) {
    if (hosts.size() == kMaxHosts) return Fail(Code::kInvalid, "more than {} hosts", kMaxHosts);
    const std::size_t comma = list.find(',');
    hosts.push_back(TRY(ParseHost(list.substr(0, comma))));
    if (comma == std::string_view::npos) return hosts;
    list.remove_prefix(comma + 1);
  }
}

std::string ToText(const std::vector<SqlUrl::Host>& hosts) {
  std::string text;
  for (const SqlUrl::Host& host : hosts) {
    const bool bracket = host.name.contains(':');
    text += fmt::format("{}{}:{}", text.empty() ? "" : ",",
                        bracket ? "[" + host.name + "]" : host.name, host.port);
  }
  return text;
}

Result<SqlUrl> ParseSqlUrl(std::string_view text) {
  constexpr std::string_view kForm = "mysql://user:password@host[:port][,host[:port]...]/database";
  if (!text.starts_with(kScheme)) return Fail(Code::kInvalid, "invalid URL: expected {}", kForm);
  text.remove_prefix(kScheme.size());
  const std::size_t slash = text.find('/');
  const std::string_view authority = text.substr(0, slash);
  const std::size_t at = authority.find('@');
  if (slash == std::string_view::npos || at == std::string_view::npos ||
      authority.find('@', at + 1) != std::string_view::npos) {
    return Fail(
        Code::kInvalid,
        "invalid URL: expected {}, with '/', '@' and '%' in a password written as %2F, %40 and %25",
        kForm);
  }
  const std::string_view login = authority.substr(0, at);
  const std::size_t colon = login.find(':');

  SqlUrl url;
  url.hosts = TRY(ParseSqlHosts(authority.substr(at + 1)));
  url.user = TRY(DecodePart(login.substr(0, colon)));
  if (url.user.empty()) return Fail(Code::kInvalid, "the URL has no user name");
  if (colon != std::string_view::npos) {
    url.password = TRY(DecodePart(login.substr(colon + 1)));
  }
  url.database = TRY(DecodePart(text.substr(slash + 1)));
  if (url.database.empty() || !HasOnlyAlphanumerics(url.database, "_$-") ||
      url.database.size() > kMaxDatabaseName) {
    return Fail(Code::kInvalid,
                "invalid database name: expected 1 to {} letters, digits, _, $ or -",
                kMaxDatabaseName);
  }
  return url;
}

Result<SqlUrl> ReadSqlUrl(const std::string& text) {
  if (!text.starts_with('/')) return ParseSqlUrl(text);
  const auto kept = ReadSecret(text, kMaxFile);
  if (!kept && text.starts_with(kCredentials)) {
    return Fail(Code::kInvalid,
                "{}; systemd exposes it only to the running unit: for other commands, specify the "
                "file that its LoadCredential= reads",
                kept.error().message);
  }
  if (!kept) return std::unexpected(kept.error());
  return ParseSqlUrl(Trimmed(*kept));
}

std::string ToText(const SqlUrl& url) {
  return fmt::format("mysql://{}:{}@{}/{}", PercentEncoded(url.user), PercentEncoded(url.password),
                     ToText(url.hosts), url.database);
}

std::string WithoutPassword(const SqlUrl& url) {
  return fmt::format("mysql://{}:***@{}/{}", url.user, ToText(url.hosts), url.database);
}

}  // namespace sf
