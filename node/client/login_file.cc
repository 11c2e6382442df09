// SPDX-License-Identifier: Apache-2.0
#include "node/client/login_file.h"

#include <fcntl.h>
#include <fmt/ranges.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <system_error>
#include <vector>

#include "node/base/file.h"
#include "node/base/fingerprint.h"
#include "node/base/json_text.h"

namespace sf::client {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr const char* kLoginFields[] = {"apiurl", "namespace", "key", "cacert", "nodes"};

/// People link the file to a folder with their other settings. Its target need not exist yet.
fs::path FollowLinks(fs::path path) {
  constexpr int kMostLinks = 40;
  std::error_code error;
  for (int links = 0; links < kMostLinks && fs::is_symlink(path, error); ++links)
    path = path.parent_path() / fs::read_symlink(path, error);
  return path;
}

/// Returns the object in the file, or an empty one if there is no file.
Result<json> ReadObject(const fs::path& path) {
  const auto text = ReadTextFile(path);
  if (!text && text.error().code == Code::kNotFound) return json::object();
  if (!text) return std::unexpected(text.error());
  json object = json::parse(*text, nullptr, false);
  if (object.is_object()) return object;
  if (object.is_discarded())
    return Fail(Code::kInvalid, "{}: not a JSON object: {}", path.string(), FindJsonError(*text));
  return Fail(Code::kInvalid, "{} is not a JSON object: move it aside and log in again",
              path.string());
}

bool ShareUrl(const json& one, const json& other) {
  const std::vector<std::string> urls = UrlsOf(one);
  return std::ranges::find_first_of(urls, UrlsOf(other)) != urls.end();
}

/// Private addresses repeat between sites, so only the same key proves that it is one cluster.
bool IsSameLogin(const json& one, const json& other) {
  return TextAt(one, "namespace") == TextAt(other, "namespace") &&
         TextAt(one, "key") == TextAt(other, "key") && ShareUrl(one, other);
}

/// A node that is down may return, so none is dropped. New ones are tried first.
void AddNewUrls(json& login, std::vector<std::string> urls) {
  for (const std::string& known : UrlsOf(login)) std::erase(urls, known);
  if (urls.empty()) return;
  for (const std::string& url : SplitUrls(TextAt(login, "nodes"))) urls.push_back(url);
  login["nodes"] = fmt::to_string(fmt::join(urls, ","));
}

}  // namespace

std::vector<std::string> UrlsOf(const json& login) {
  return SplitUrls(TextAt(login, "apiurl") + "," + TextAt(login, "nodes"));
}

Result<LoginFile> LoginFile::Open(const Environment& environment) {
  const auto home = environment.find("HOME");
  if (home == environment.end() || home->second.empty())
    return Fail(Code::kInvalid, "cannot locate ~/.shakenfist: HOME is not set");
  LoginFile file;
  file.path_ = fs::path(home->second) / ".shakenfist";
  file.target_ = FollowLinks(file.path_);
  // The folder is locked, because each change replaces the file. Some network file systems cannot
  // lock, and a login must work there, too.
  file.lock_ = FileDescriptor(::open(file.target_.parent_path().c_str(), O_RDONLY | O_CLOEXEC));
  ::flock(file.lock_.get(), LOCK_EX);

  file.others_ = TRY(ReadObject(file.path_));
  if (file.others_["logins"].is_object()) file.logins_ = file.others_["logins"];
  file.others_.erase("logins");
  for (const char* const field : kLoginFields) {
    if (file.others_.contains(field)) file.present_[field] = file.others_[field];
    file.others_.erase(field);
  }
  if (file.present_.contains("apiurl") && file.present_.contains("key"))
    file.logins_[NameOf(file.present_)] = file.present_;
  return file;
}

std::string LoginFile::NameOf(const json& login) {
  const std::string url = TextAt(login, "apiurl");
  return TextAt(login, "namespace") + "@" + url.substr(url.rfind('/') + 1);
}

std::string LoginFile::List() const {
  std::string list;
  for (const auto& login : logins_.items())
    list += fmt::format("{} {}\n", login.key() == NameOf(present_) ? '*' : ' ', login.key());
  return list;
}

Result<json> LoginFile::Find(const std::string& name) const {
  if (name.empty() && present_.contains("key")) return present_;
  if (name.empty()) return Fail(Code::kInvalid, "{} has no current login", path_.string());
  std::vector<json> found;
  for (const auto& [each, login] : logins_.items()) {
    if (each == name || each.starts_with(name + "@") || each.contains("@" + name))
      found.push_back(login);
  }
  if (found.size() == 1 && found[0].is_object()) return found[0];
  return Fail(Code::kInvalid, "{} {}; run sf use to list the logins",
              found.empty() ? "no login named" : "more than one login matches", name);
}

json LoginFile::Choose(const std::string& name_space, const std::vector<std::string>& urls) const {
  std::vector<json> found;
  for (const json& login : logins_) {
    const auto is_known = [known = UrlsOf(login)](const std::string& url) {
      return std::ranges::contains(known, url);
    };
    if ((name_space.empty() || TextAt(login, "namespace") == name_space) &&
        (urls.empty() || std::ranges::any_of(urls, is_known)))
      found.push_back(login);
  }
  if (found.size() > 1)
    std::erase_if(found, [this](const json& login) { return !ShareUrl(login, present_); });
  return found.size() == 1 ? found.front() : json();
}

Result<void> LoginFile::Use(const json& login) {
  for (auto other = logins_.begin(); other != logins_.end();)
    other = IsSameLogin(login, *other) ? logins_.erase(other) : std::next(other);
  logins_[NameOf(login)] = login;
  present_ = login;
  return Save();
}

Result<void> LoginFile::Forget(const json& login) {
  logins_.erase(NameOf(login));
  if (NameOf(login) == NameOf(present_)) present_ = json::object();
  return Save();
}

std::string LoginFile::AuthoritiesPath(const std::string& authorities) const {
  return fmt::format("{}-{:.16}.pem", path_.string(), FingerprintOf(authorities));
}

Result<std::string> LoginFile::SaveAuthorities(const std::string& authorities) const {
  std::string file = AuthoritiesPath(authorities);
  TRY(WriteWhole(file, authorities, Readable::kByAll, Durability::kLasting));
  return file;
}

Result<void> LoginFile::Update(const Settings& used, const std::vector<std::string>& nodes,
                               const std::string& authorities) {
  struct stat status = {};
  if (::stat(target_.c_str(), &status) != 0 || status.st_uid != ::geteuid() ||
      (status.st_mode & S_IWUSR) == 0)
    return {};
  const json in_use = {{"apiurl", used.url}, {"namespace", used.name_space}, {"key", used.key}};
  bool changed = false;
  for (json& login : logins_) {
    if (!IsSameLogin(login, in_use)) continue;
    const json before = login;
    AddNewUrls(login, nodes);
    if (!authorities.empty() && TextAt(login, "cacert") == AuthoritiesPath(used.authorities))
      login["cacert"] = TRY(SaveAuthorities(authorities));
    if (login == before) continue;
    if (NameOf(login) == NameOf(present_)) present_ = login;
    changed = true;
  }
  return changed ? Save() : Result<void>();
}

Result<void> LoginFile::Save() const {
  json file = others_;
  file.update(present_);
  if (logins_.size() > logins_.count(NameOf(present_))) file["logins"] = logins_;
  return WriteWhole(target_, file.dump(2) + "\n", Readable::kByOwner, Durability::kLasting);
}

}  // namespace sf::client
