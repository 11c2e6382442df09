// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/login.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <iostream>

#include "node/base/fingerprint.h"
#include "node/base/json_text.h"
#include "node/base/line_end.h"
#include "node/base/text.h"
#include "node/cli/client.h"
#include "node/cli/output/terminal.h"
#include "node/client/login_file.h"
#include "node/types/endpoints/namespaces.h"
#include "node/types/endpoints/service.h"
#include "node/types/endpoints/sso.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;
using client::LoginFile;
using client::SplitUrls;
using nlohmann::json;

/// If `typed` is the link of an invitation, moves its namespace and key to `flags`. Returns the
/// URL.
std::string TakeLoginOfLink(const std::string& typed, Flags& flags) {
  const std::string part = fmt::format("{}#/login/", endpoints::kGetWebPage.path);
  const std::size_t at = typed.find(part);
  const std::size_t key = typed.rfind('/') + 1;
  if (at == std::string::npos || key <= at + part.size()) return typed;
  flags.name_space = typed.substr(at + part.size(), key - 1 - at - part.size());
  flags.key = typed.substr(key);
  return typed.substr(0, at);
}

/// The server is not trusted yet, so it gets no key, and only the fingerprint counts.
Result<std::string> FetchAuthorities(const std::string& url, const std::string& fingerprint) {
  HttpClient client;
  const auto shown = TRY(client.ShownCertificates(url));
  const std::string text =
      TRY(client.Request({.url = url + std::string(endpoints::kGetAuthority.path),
                          .trust = {fmt::format("{}", fmt::join(shown, "\n"))}}))
          .body;
  if (FingerprintOf(text) == Lowered(fingerprint)) return text;
  return Fail(
      Code::kUnauthorized,
      "the certificate authority (CA) of {} does not match the fingerprint; your key was not sent",
      url);
}

/// Explains a failed login at an https:// URL whose server speaks plain HTTP. It sends no key.
Result<void> CheckIsNotPlain(const std::string& url) {
  constexpr std::string_view kHttps = "https://";
  if (!url.starts_with(kHttps)) return {};
  const std::string plain = "http://" + url.substr(kHttps.size());
  const auto response = HttpClient().Request({.url = plain, .timeout = std::chrono::seconds(5)});
  if (!response || response->head.status != 200) return {};
  return Fail(Code::kUnavailable,
              "{} does not speak HTTPS, so your key was not sent; to send it unencrypted, run sf "
              "login {}",
              url, plain);
}

/// Tells where to get a login token, if the cluster has single sign-on. Returns the prompt.
Result<std::string> OfferSingleSignOn(Flags flags, const Environment& environment) {
  flags.key = flags.name_space = "unknown";  // Settings need both.
  Settings settings = TRY(ReadSettings(flags, environment, {}));
  settings.key.clear();
  const auto response = ApiClient(settings).Call(endpoints::kGetSso);
  // A person without a key would never get past the prompt to see this error.
  if (!response && response.error().code == Code::kUnavailable) {
    TRY(CheckIsNotPlain(settings.url));
    return std::unexpected(response.error());
  }
  const SsoView sso = response.value_or(SsoView());
  if (!sso.issuer) return "Key: ";
  std::string page = settings.url + std::string(endpoints::kGetWebPage.path);
  if (!sso.redirect_urls.empty() && !std::ranges::contains(sso.redirect_urls, page))
    page = sso.redirect_urls.front();
  std::cerr << fmt::format(
      "To log in with single sign-on, open this in any browser:\n  {}#/sso/cli\n", page);
  return "Token from that page, or a key: ";
}

/// kConflict if a variable takes precedence over `login`.
Result<void> CheckIsNotOverridden(const json& login, const Environment& environment) {
  constexpr std::pair<const char*, const char*> kVariables[] = {
      {"SHAKENFIST_API_URL", "apiurl"},
      {"SHAKENFIST_NAMESPACE", "namespace"},
      {"SHAKENFIST_KEY", "key"}};
  std::vector<std::string> advice;
  for (const auto& [variable, field] : kVariables) {
    const auto set = environment.find(variable);
    if (set != environment.end() && !set->second.empty() && set->second != TextAt(login, field))
      advice.push_back(fmt::format("{} is set and overrides this login", variable));
  }
  if (advice.empty()) return {};
  return Fail(Code::kConflict, "{}; to use the login, unset {}", fmt::join(advice, ", "),
              advice.size() == 1 ? "it" : "them");
}

}  // namespace

std::vector<std::string> AllUrls(const Settings& settings, const std::vector<std::string>& nodes) {
  std::vector<std::string> urls = settings.others;
  urls.insert(urls.begin(), settings.url);
  const bool tunnel =
      settings.url.starts_with("http://localhost") || settings.url.starts_with("http://127.");
  for (const std::string& url : nodes) {
    const bool safe = url.starts_with("https:") || (settings.url.starts_with("http:") && !tunnel);
    if (safe && !std::ranges::contains(urls, url)) urls.push_back(url);
  }
  return urls;
}

void UpdateLogin(const Settings& settings, const client::ClusterNews& news,
                 const Environment& environment) {
  if (!settings.url.starts_with("https:")) return;
  const std::vector<std::string> known = AllUrls(settings, {});
  std::vector<std::string> nodes = AllUrls(settings, news.nodes);
  nodes.erase(nodes.begin(), nodes.begin() + std::ssize(known));
  const std::string authorities = news.authorities == settings.authorities ? "" : news.authorities;
  if (nodes.empty() && authorities.empty()) return;
  // The command must also work where the file cannot be written.
  if (auto file = LoginFile::Open(environment)) (void)file->Update(settings, nodes, authorities);
}

Result<std::string> LogIn(const std::string& urls, const std::string& fingerprint,
                          const Flags& flags, const Environment& environment) {
  const fs::path path = TRY(LoginFile::Open(environment)).path();
  Flags chosen = flags;
  chosen.url = TakeLoginOfLink(urls, chosen);
  if (chosen.name_space.empty() && !environment.contains("SHAKENFIST_NAMESPACE"))
    chosen.name_space = "system";
  if (!fingerprint.empty()) {
    Result<std::string> authorities = Fail(Code::kInvalid, "no URL specified");
    for (const std::string& url : SplitUrls(chosen.url)) {
      if (!url.starts_with("https:"))
        return Fail(Code::kInvalid, "--fingerprint requires https:// URLs");
      if (!authorities) authorities = FetchAuthorities(url, fingerprint);
    }
    const std::string text = TRY(std::move(authorities));
    chosen.cacert = TRY(TRY(LoginFile::Open(environment)).SaveAuthorities(text));
  }
  if (chosen.key.empty())
    chosen.key =
        WithoutLineEnd(ReadHiddenLine(TRY(OfferSingleSignOn(chosen, environment)).c_str()));
  if (chosen.key.empty()) return Fail(Code::kInvalid, "no key specified");
  if (const std::string token(Trimmed(chosen.key)); !NamespaceOfLoginToken(token).empty()) {
    chosen.key = token;
    chosen.name_space = NamespaceOfLoginToken(token);
  }
  const Settings settings = TRY(ReadSettings(chosen, environment, {}));
  ApiClient client(settings);
  if (const auto known = client.Call(endpoints::kGetNamespace, {settings.name_space}); !known) {
    if (known.error().code == Code::kUnavailable) TRY(CheckIsNotPlain(settings.url));
    return std::unexpected(known.error());
  }
  // The system has verified a public name. The addresses of the nodes need the cluster's authority.
  if (client.settings().url.starts_with("https:") && settings.authorities.empty()) {
    const std::string authorities = client.Call(endpoints::kGetAuthority).value_or("");
    if (!authorities.empty())
      chosen.cacert = TRY(TRY(LoginFile::Open(environment)).SaveAuthorities(authorities));
  }

  json login = {
      {"apiurl", settings.url}, {"namespace", settings.name_space}, {"key", settings.key}};
  if (!chosen.cacert.empty()) login["cacert"] = fs::absolute(chosen.cacert).string();
  if (const auto all = AllUrls(settings, client.nodes()); all.size() > 1)
    login["nodes"] = fmt::format("{}", fmt::join(all.begin() + 1, all.end(), ","));
  // The file is opened again, so that no other login waits for the prompt or the server.
  TRY(TRY(LoginFile::Open(environment)).Use(login));
  if (const auto used = CheckIsNotOverridden(login, environment); !used) Warn(used.error().message);
  return fmt::format("Logged in to {} as {}; the settings are in {}\n", settings.url,
                     settings.name_space, path.string());
}

Result<std::string> UseLogin(const std::string& name, const Environment& environment) {
  LoginFile file = TRY(LoginFile::Open(environment));
  if (name.empty()) return file.List();
  const json login = TRY(file.Find(name));
  TRY(CheckIsNotOverridden(login, environment));
  TRY(file.Use(login));
  return fmt::format("Now using {}\n", LoginFile::NameOf(login));
}

Result<std::string> LogOut(const std::string& name, const Environment& environment) {
  LoginFile file = TRY(LoginFile::Open(environment));
  const json login = TRY(file.Find(name));
  TRY(file.Forget(login));
  if (const auto key = environment.find("SHAKENFIST_KEY");
      key != environment.end() && !key->second.empty())
    Warn("SHAKENFIST_KEY is set, and still logs you in");
  return fmt::format(
      "Logged out of {}; {}\n{}", LoginFile::NameOf(login),
      NamespaceOfLoginToken(TextAt(login, "key")).empty()
          ? "its key stays valid until it is deleted"
          : "its token stays valid until it expires",
      file.List().empty() ? "" : "Switch to another login with sf use:\n" + file.List());
}

}  // namespace sf::cli
