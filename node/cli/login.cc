// SPDX-License-Identifier: Apache-2.0
#include "node/cli/login.h"

#include <sodium.h>

#include <algorithm>
#include <array>

#include <fmt/ranges.h>
#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/line_end.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/base/uuid.h"
#include "node/cli/api_client.h"
#include "node/cli/terminal.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr const char* kLoginFields[] = {"apiurl", "namespace", "key", "cacert", "nodes"};

constexpr std::string_view kUsualPort = "13000";

/// Completes "192.0.2.11" to http://192.0.2.11:13000.
std::string WithScheme(const std::string& url) {
  if (url.find("://") != std::string::npos) return url;
  const bool has_port = url.find(':') != std::string::npos;
  return fmt::format("http://{}{}{}", url, has_port ? "" : ":", has_port ? "" : kUsualPort);
}

/// The object in the file; an empty one if there is no file.
Result<json> ReadObject(const std::filesystem::path& path) {
  auto text = ReadWhole(path);
  if (!text && text.error().code == Code::kNotFound) return json::object();
  if (!text) return tl::unexpected(text.error());
  json object = json::parse(ToUtf8(*std::move(text)), nullptr, false);
  if (object.is_object()) return object;
  return Fail(Code::kInvalid, "{} is not a JSON object: move it away, and log in again",
              path.string());
}

Result<fs::path> LoginFile(const Environment& environment) {
  const auto home = environment.find("HOME");
  if (home != environment.end() && !home->second.empty())
    return fs::path(home->second) / ".shakenfist";
  return Fail(Code::kInvalid, "HOME is not set: sf does not know where ~/.shakenfist is");
}

std::string NameOf(const json& login) {
  const std::string url = TextAt(login, "apiurl");
  return TextAt(login, "namespace") + "@" + url.substr(url.rfind('/') + 1);
}

/// Adds the present login to the others.
void Remember(json& file) {
  if (!file["logins"].is_object()) file["logins"] = json::object();
  json login = json::object();
  for (const char* const field : kLoginFields) {
    if (file.contains(field)) login[field] = file[field];
  }
  if (login.contains("apiurl") && login.contains("key")) file["logins"][NameOf(login)] = login;
}

Result<void> Switch(const fs::path& path, json file, const json& login) {
  Remember(file);
  for (const char* const field : kLoginFields) file.erase(field);
  file.update(login);
  Remember(file);
  if (file["logins"].size() == 1) file.erase("logins");
  return WriteWhole(path, file.dump(2) + "\n", Readable::kByOwner, Durability::kOrdinary);
}

/// As sha256sum prints it for the file.
std::string FingerprintOf(const std::string& authorities) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> digest = {};
  crypto_hash_sha256(digest.data(), reinterpret_cast<const unsigned char*>(authorities.data()),
                     authorities.size());
  return ToHex(digest);
}

/// The server is not trusted yet, so it gets no key, and only the fingerprint counts.
Result<std::string> FetchAuthorities(const std::string& url, const std::string& fingerprint) {
  HttpClient client;
  const auto shown = TRY(client.ShownCertificates(url));
  const std::string text =
      TRY(client.Request(
              {.url = url + "/authority", .trust = {fmt::format("{}", fmt::join(shown, "\n"))}}))
          .body;
  if (FingerprintOf(text) == Lowered(fingerprint)) return text;
  return Fail(Code::kUnauthorized,
              "{} has another authority than the fingerprint names; your key was not sent", url);
}

/// The URLs of `settings`, and those of the other nodes. A key for HTTPS is never sent without it.
/// Behind a tunnel, the nodes' addresses may belong to other machines.
std::vector<std::string> AllUrls(const Settings& settings, const std::vector<std::string>& nodes) {
  std::vector<std::string> urls = settings.others;
  urls.insert(urls.begin(), settings.url);
  const bool tunnel =
      settings.url.starts_with("http://localhost") || settings.url.starts_with("http://127.");
  for (const std::string& url : nodes) {
    const bool safe = url.starts_with("https:") || (settings.url.starts_with("http:") && !tunnel);
    if (safe && std::ranges::count(urls, url) == 0) urls.push_back(url);
  }
  return urls;
}

/// The authorities whose fingerprint a new user needs. The system's authorities need none.
Result<std::string> AuthoritiesToPin(ApiClient& client) {
  const Settings& settings = client.settings();
  const auto is_https = [](const std::string& url) { return url.starts_with("https:"); };
  // With --local, only the node knows whether the cluster has authorities of its own.
  const bool may_have = settings.local.empty() ? !settings.authorities.empty()
                                               : std::ranges::all_of(client.nodes(), is_https);
  if (!may_have) return "";
  return client.Call("GET", "/authority");
}

Result<Outcome> Invite(ApiClient& client, const Arguments& given, Style) {
  constexpr std::size_t kShownUrls = 3;
  const std::string& name = Text(given, "namespace");
  const std::string path = PathOf({"GET", "/auth/namespaces/{namespace}"}, given),
                    key = RandomHex(16);
  json request = {
      {"key_name", Has(given, "keyname") ? Text(given, "keyname") : "invited-" + RandomHex(2)},
      {"key", key},
      {"read_only", Has(given, "read-only")}};
  if (Has(given, "expires"))
    request["expires_in"] = TRY(Seconds("--expires", Text(given, "expires")));
  if (TextAt(client.Ask("GET", path).value_or(json()), "state") != "created")
    TRY(client.Call("POST", "/auth/namespaces", {{"namespace", name}}));
  const std::string authorities = TRY(AuthoritiesToPin(client));
  TRY(client.Call("POST", path + "/keys", request));
  auto urls = AllUrls(client.settings(), client.nodes());
  // A loopback address is of no use on another machine.
  if (!client.nodes().empty() && (urls[0].find("//localhost") != std::string::npos ||
                                  urls[0].find("//127.") != std::string::npos))
    urls = client.nodes();
  urls.resize(std::min(urls.size(), kShownUrls));
  return Outcome{
      fmt::format("sf login {} --namespace {} --key {}{}\n", fmt::join(urls, ","), name, key,
                  authorities.empty() ? "" : " --fingerprint " + FingerprintOf(authorities))};
}

}  // namespace

Result<std::string> LogIn(const std::string& urls, const std::string& fingerprint,
                          const Flags& flags, const Environment& environment) {
  const fs::path path = TRY(LoginFile(environment));
  const json file = TRY(ReadObject(path));
  Flags chosen = flags;
  chosen.url.clear();
  for (const std::string& url : SplitUrls(urls)) chosen.url += WithScheme(url) + ",";
  if (chosen.name_space.empty() && !environment.contains("SHAKENFIST_NAMESPACE"))
    chosen.name_space = "system";
  if (!fingerprint.empty()) {
    Result<std::string> authorities = Fail(Code::kInvalid, "no URL was given");
    for (const std::string& url : SplitUrls(chosen.url)) {
      if (!url.starts_with("https:"))
        return Fail(Code::kInvalid, "--fingerprint needs URLs with https://");
      if (!authorities) authorities = FetchAuthorities(url, fingerprint);
    }
    chosen.cacert = fmt::format("{}-{:.16}.pem", path.string(), fingerprint);
    TRY(WriteWhole(chosen.cacert, TRY(std::move(authorities)), Readable::kByAll,
                   Durability::kOrdinary));
  }
  if (chosen.key.empty()) chosen.key = WithoutLineEnd(ReadHiddenLine("Key: "));
  if (chosen.key.empty()) return Fail(Code::kInvalid, "no key was given");
  const Settings settings = TRY(ReadSettings(chosen, environment, {}));
  ApiClient client(settings);
  TRY(client.Call("GET", "/auth/namespaces/" + settings.name_space));

  json login = {
      {"apiurl", settings.url}, {"namespace", settings.name_space}, {"key", settings.key}};
  if (!chosen.cacert.empty()) login["cacert"] = fs::absolute(chosen.cacert).string();
  if (const auto all = AllUrls(settings, client.nodes()); all.size() > 1)
    login["nodes"] = fmt::format("{}", fmt::join(all.begin() + 1, all.end(), ","));
  TRY(Switch(path, file, login));
  return fmt::format("Logged in to {} as {}; the settings are in {}\n", settings.url,
                     settings.name_space, path.string());
}

Result<std::string> UseLogin(const std::string& name, const Environment& environment) {
  const fs::path path = TRY(LoginFile(environment));
  json file = TRY(ReadObject(path));
  Remember(file);
  std::string list;
  std::vector<json> found;
  for (const auto& [each, login] : file["logins"].items()) {
    list += fmt::format("{} {}\n", each == NameOf(file) ? '*' : ' ', each);
    if (each == name || each.starts_with(name + "@") || each.find("@" + name) != std::string::npos)
      found.push_back(login);
  }
  if (name.empty()) return list;
  if (found.size() != 1 || !found[0].is_object())
    return Fail(Code::kInvalid, "{} logins fit {}; sf use lists them", found.size(), name);
  TRY(Switch(path, file, found[0]));
  if (environment.contains("SHAKENFIST_KEY"))
    Warn("SHAKENFIST_KEY is set, and wins over this login");
  return fmt::format("Now using {}\n", NameOf(found[0]));
}

Verb InviteVerb() {
  Verb verb = MakeVerb(
      "invite", "POST", "/auth/namespaces/{namespace}/keys",
      "Make a key, and the namespace if needed. Print the line with which its owner logs in.",
      "invite ann", Lines(),
      {{"namespace", "its name"},
       {"--keyname", "of the key (default: invited- and some digits)"},
       {"--read-only", "it may look at everything, and change nothing", {}, Type::kSwitch},
       {"--expires", "end it after this time: 12h, 30d"}});
  verb.run = &Invite;
  return verb;
}

}  // namespace sf::cli
