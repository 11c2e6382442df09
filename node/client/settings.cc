// SPDX-License-Identifier: Apache-2.0
#include "node/client/settings.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <nlohmann/json.hpp>
#include <optional>

#include <fmt/ranges.h>
#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/line_end.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/client/local.h"
#include "node/client/login_file.h"
#include "node/protocols/local_api.h"

namespace sf::client {
namespace {

using nlohmann::json;

std::string Variable(const Environment& environment, std::string_view name) {
  const auto found = environment.find(name);
  return found == environment.end() ? "" : found->second;
}

/// The first one that is not empty, without a line end from a file.
std::string First(const std::string& a, const std::string& b) {
  std::string first = WithoutLineEnd(a);
  return first.empty() ? WithoutLineEnd(b) : first;
}

std::string WithoutSlash(std::string url) {
  while (url.ends_with('/')) url.pop_back();
  return url;
}

/// libcurl would choose plain HTTP, and send the key unencrypted.
std::string WithScheme(const std::string& url) {
  if (url.contains("://")) return url;
  const bool has_port = url.contains(':');
  return fmt::format("https://{}{}", url, has_port ? "" : ":13000");
}

constexpr std::string_view kNames[] = {"apiurl", "namespace", "key", "cacert"};

struct SettingsFile {
  std::string url = {};
  std::string name_space = {};
  std::string key = {};
  std::string cacert = {};              ///< a path
  std::string unknown = {};             ///< a name that is none of kNames
  std::vector<std::string> nodes = {};  ///< the other URLs of its cluster
};

/// Nothing if the file does not exist or may not be read.
Result<std::optional<SettingsFile>> ReadSettingsFile(const std::filesystem::path& path) {
  if (::access(path.c_str(), R_OK) != 0) return std::nullopt;
  const auto read = ReadTextFile(path);
  if (!read) return Fail(Code::kInvalid, "{}", read.error().message);
  const std::string& text = *read;
  const json object = json::parse(text, nullptr, false);
  if (object.is_discarded())
    return Fail(Code::kInvalid, "{}: not a JSON object: {}", path.string(), FindJsonError(text));
  if (!object.is_object()) return Fail(Code::kInvalid, "{}: not a JSON object", path.string());
  SettingsFile file;
  std::string* const values[] = {&file.url, &file.name_space, &file.key, &file.cacert};
  for (const auto& [name, value] : object.items()) {
    const auto* const known = std::ranges::find(kNames, name);
    if (name == "nodes" && value.is_string()) {
      file.nodes = SplitUrls(value.get<std::string>());
    } else if (known == std::end(kNames)) {
      if (name != "logins") file.unknown = name;
    } else if (value.is_string()) {
      *values[known - std::begin(kNames)] = WithoutLineEnd(value.get<std::string>());
    } else if (!value.is_null()) {
      return Fail(Code::kInvalid, "{}: {} must be a string", path.string(), name);
    }
  }
  if (const auto urls = SplitUrls(file.url); !urls.empty()) {
    file.url = urls.front();
    file.nodes.insert(file.nodes.begin(), urls.begin() + 1, urls.end());
  }
  return file;
}

/// The certificates in the file at `path`; nothing if `path` is empty.
Result<std::string> ReadAuthorities(const std::string& path) {
  if (path.empty()) return std::string();
  constexpr std::size_t kMaxBytes = 16 << 20;
  if (auto text = ReadWhole(path, kMaxBytes); text && !text->empty()) return text;
  return Fail(Code::kInvalid,
              "cannot read the CA certificates (--cacert, SHAKENFIST_CACERT) from {}", path);
}

/// The reason why the file at `path` is ignored, for error messages; empty if it is used.
std::string WhyPassedOver(const std::filesystem::path& path, const SettingsFile& file,
                          const Settings& chosen) {
  const auto is_other = [](const std::string& wanted, const std::string& in_file) {
    return !wanted.empty() && !in_file.empty() && wanted != in_file;
  };
  const auto is_foreign = [&](const std::string& url) {
    return is_other(url, file.url) && !std::ranges::contains(file.nodes, url);
  };
  if (is_foreign(chosen.url) || std::ranges::any_of(chosen.others, is_foreign)) {
    return fmt::format("{} was ignored because it is for {}", path.string(), file.url);
  }
  // With a key of one's own, the rest of the file is useful for any namespace.
  if (chosen.key.empty() && is_other(chosen.name_space, file.name_space)) {
    return fmt::format("{} was ignored because it is for namespace {}", path.string(),
                       file.name_space);
  }
  return "";
}

Result<std::chrono::seconds> ParsePatience(const std::string& strategy) {
  using namespace std::chrono_literals;
  if (strategy == "continue") return 0s;
  if (strategy == "pause" || strategy.empty()) return 60s;
  if (strategy == "block") return 3600s;
  return Fail(Code::kInvalid, "invalid --async '{}': expected continue, pause or block", strategy);
}

Result<Settings> ReadLocalSettings(const Flags& flags, const Environment& environment) {
  if (!flags.url.empty() || !flags.key.empty()) {
    return Fail(
        Code::kInvalid,
        "--local connects to the local node as root, and cannot be combined with a URL or key");
  }
  Settings settings{.url = kLocalSocketUrl, .name_space = "system", .key = ""};
  settings.patience =
      TRY(ParsePatience(First(flags.async, Variable(environment, "SHAKENFIST_ASYNC"))));
  if (flags.name_space != "system") settings.acting = WithoutLineEnd(flags.name_space);
  settings.local = TRY(FindStorage(environment));
  return settings;
}

/// Takes each setting from the flags, or else the environment, or else the first file that fits.
Result<Settings> ReadGivenSettings(const Flags& flags, const Environment& environment,
                                   const std::vector<std::filesystem::path>& files) {
  auto urls = SplitUrls(First(flags.url, Variable(environment, "SHAKENFIST_API_URL")));
  std::string cacert = First(flags.cacert, Variable(environment, "SHAKENFIST_CACERT"));
  const auto patience =
      TRY(ParsePatience(First(flags.async, Variable(environment, "SHAKENFIST_ASYNC"))));
  Settings settings{
      .url = urls.empty() ? "" : urls.front(),
      .name_space = First(flags.name_space, Variable(environment, "SHAKENFIST_NAMESPACE")),
      .key = First(flags.key, Variable(environment, "SHAKENFIST_KEY")),
      .patience = patience};
  if (!urls.empty()) settings.others.assign(urls.begin() + 1, urls.end());
  std::string notes;  // about files, for the error
  const auto note = [&notes](const std::string& text) {
    if (!text.empty()) notes += "; " + text;
  };
  for (const auto& path : files) {
    if (!settings.url.empty() && !settings.name_space.empty() && !settings.key.empty()) break;
    const auto file = TRY(ReadSettingsFile(path));
    if (!file) continue;
    if (const std::string reason = WhyPassedOver(path, *file, settings); !reason.empty()) {
      note(reason);
      continue;
    }
    if (!file->unknown.empty()) {
      note(fmt::format("{} has the unknown setting {} (expected apiurl, namespace, key or cacert)",
                       path.string(), file->unknown));
    }
    if (settings.url.empty()) settings.others = file->nodes;
    settings.url = First(settings.url, file->url);
    settings.name_space = First(settings.name_space, file->name_space);
    settings.key = First(settings.key, file->key);
    cacert = First(cacert, file->cacert);
  }
  settings.authorities = TRY(ReadAuthorities(cacert));
  const auto missing = [&notes](const char* what, const char* flag, const char* variable) {
    return Fail(Code::kInvalid, "no {}: run sf login URL, pass {}, or set {}{}", what, flag,
                variable, notes);
  };
  if (settings.url.empty() && IsOnNode(environment))
    note("on this node, sudo sf --local needs no settings");
  if (settings.url.empty()) return missing("API URL", "--apiurl", "SHAKENFIST_API_URL");
  if (settings.name_space.empty())
    return missing("namespace", "--namespace", "SHAKENFIST_NAMESPACE");
  if (settings.key.empty()) return missing("key", "--key", "SHAKENFIST_KEY");
  return settings;
}

/// If the given settings lack a key, their namespace or URL chooses one of the stored logins.
Result<Settings> ReadGivenOrStored(Flags flags, const Environment& environment,
                                   const std::vector<std::filesystem::path>& files) {
  auto given = ReadGivenSettings(flags, environment, files);
  if (given || !First(flags.key, Variable(environment, "SHAKENFIST_KEY")).empty()) return given;
  const std::string urls = First(flags.url, Variable(environment, "SHAKENFIST_API_URL"));
  const std::string name_space =
      First(flags.name_space, Variable(environment, "SHAKENFIST_NAMESPACE"));
  if (urls.empty() && name_space.empty()) return given;
  const auto file = LoginFile::Open(environment);
  const json login = file ? file->Choose(name_space, SplitUrls(urls)) : json();
  if (login.is_null()) return given;
  // The key goes only to nodes that the login knows.
  const auto known = UrlsOf(login);
  auto chosen = urls.empty() ? known : SplitUrls(urls);
  std::erase_if(chosen,
                [&known](const std::string& url) { return !std::ranges::contains(known, url); });
  flags.url = fmt::to_string(fmt::join(chosen, ","));
  flags.name_space = TextAt(login, "namespace");
  flags.key = TextAt(login, "key");
  flags.cacert = First(First(flags.cacert, Variable(environment, "SHAKENFIST_CACERT")),
                       TextAt(login, "cacert"));
  return ReadGivenSettings(flags, environment, {});
}

}  // namespace

Result<Settings> ReadSettings(const Flags& flags, const Environment& environment,
                              const std::vector<std::filesystem::path>& files) {
  if (flags.local) return ReadLocalSettings(flags, environment);
  if (!flags.name_space.empty() && flags.name_space != "system" && flags.key.empty()) {
    Flags own = flags;
    own.name_space.clear();
    auto login = ReadSettings(own, environment, files);
    if (login && login->name_space == "system") {
      login->acting = WithoutLineEnd(flags.name_space);
      return login;
    }
    auto other = ReadGivenOrStored(flags, environment, files);
    // The name only suggests a child. A key of its own comes first, and the node decides the rest.
    if (login && flags.name_space.starts_with(login->name_space + ".") &&
        (!other || other->key == login->key)) {
      login->acting = WithoutLineEnd(flags.name_space);
      return login;
    }
    if (other || !login) return other;
    return Fail(Code::kInvalid,
                "you are logged in to namespace {0}, and have no key for {1}: switch with sf use "
                "{1}, or log in with sf login {2} --namespace {1}. Trust does not let you see "
                "or change the instances and networks of {1}. It applies only to commands with "
                "their own --namespace option, such as sf instance create --namespace {1}",
                login->name_space, WithoutLineEnd(flags.name_space), login->url);
  }
  return ReadGivenOrStored(flags, environment, files);
}

std::vector<std::filesystem::path> SettingsFiles(const Environment& environment) {
  std::vector<std::filesystem::path> files;
  const std::string home = Variable(environment, "HOME");
  if (!home.empty()) files.push_back(std::filesystem::path(home) / ".shakenfist");
  files.emplace_back("/etc/sf/shakenfist.json");
  return files;
}

std::vector<std::string> SplitUrls(const std::string& list) {
  std::vector<std::string> urls;
  for (const std::string& url : SplitAt(list, ',')) {
    if (!Trimmed(url).empty()) urls.push_back(WithScheme(WithoutSlash(std::string(Trimmed(url)))));
  }
  return urls;
}

}  // namespace sf::client
