// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>
#include <vector>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"
#include "node/client/settings.h"

namespace sf::client {

/// Returns the URLs of all nodes that a stored login knows.
std::vector<std::string> UrlsOf(const nlohmann::json& login);

/// Reads and writes ~/.shakenfist. The present login has its fields at the top, where other clients
/// read them. If there are others, all are in the field `logins`, by name.
///
/// While this object exists, no other sf changes the file.
class LoginFile {
 public:
  /// A missing file has no logins.
  static Result<LoginFile> Open(const Environment& environment);

  /// Returns a name such as "ann@192.0.2.11:13000".
  static std::string NameOf(const nlohmann::json& login);

  const std::filesystem::path& path() const { return path_; }
  /// Returns an object with all logins, by name.
  const nlohmann::json& logins() const { return logins_; }
  /// Returns the login of `name_space` that knows one of `urls`. If either is empty, it fits any
  /// login. Among several, those of the present cluster win. The result is null unless only one is
  /// left.
  nlohmann::json Choose(const std::string& name_space, const std::vector<std::string>& urls) const;
  /// Returns a line for each login. The present one has a star.
  std::string List() const;
  /// Returns the only login with this name, namespace or host. Without a name, it returns the
  /// present login.
  Result<nlohmann::json> Find(const std::string& name) const;

  /// Makes `login` the present one. It replaces one with the same key for the same cluster.
  Result<void> Use(const nlohmann::json& login);
  Result<void> Forget(const nlohmann::json& login);
  /// Writes them beside the file, and returns their path.
  Result<std::string> SaveAuthorities(const std::string& authorities) const;
  /// Adds `nodes` to the stored logins that have the URL, the namespace and the key of `used`.
  /// `authorities`, unless empty, replace those that sf has saved for them. A file that is
  /// read-only, or belongs to another user, as under sudo, is left alone.
  Result<void> Update(const Settings& used, const std::vector<std::string>& nodes,
                      const std::string& authorities);

 private:
  LoginFile() = default;
  Result<void> Save() const;
  std::string AuthoritiesPath(const std::string& authorities) const;

  std::filesystem::path path_;
  std::filesystem::path target_;  ///< If `path_` is a link, this is the file that it leads to.
  FileDescriptor lock_;
  /// Fields that belong to no login are preserved.
  nlohmann::json others_ = nlohmann::json::object();
  nlohmann::json present_ = nlohmann::json::object();
  nlohmann::json logins_ = nlohmann::json::object();
};

}  // namespace sf::client
