// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "node/base/result.h"

namespace sf::client {

/// The server, the namespace and its key, and how long to wait.
struct Settings {
  std::string url;  ///< without a slash at its end
  std::string name_space;
  std::string key;
  std::string authorities = {};               ///< PEM; trusted besides those of the system
  std::chrono::seconds patience{};            ///< for operations that were started
  std::chrono::milliseconds timeout{60'000};  ///< of one call: a ping alone takes ten seconds
  std::vector<std::string> others = {};       ///< URLs to try if `url` does not answer
  std::string acting = {};           ///< where an administrator or a parent acts; empty: as usual
  std::filesystem::path local = {};  ///< with --local, the STORAGE_PATH that has the socket
};

/// Settings from the command line; empty if not given.
struct Flags {
  std::string url = {};
  std::string name_space = {};
  std::string key = {};
  std::string cacert = {};  ///< a file
  std::string async = {};
  bool local = false;
};

using Environment = std::map<std::string, std::string, std::less<>>;

/// Each setting comes from the first of: flags, environment, `files` in their order. A file for
/// another URL or namespace than already chosen is ignored completely, so that its key is never
/// sent to a wrong place. The flag for the namespace makes the key of system act in that one.
/// If that leaves no key, the namespace or the URL chooses among the logins of `sf use`.
/// With `local`, no URL and no key is used.
///
/// A file that may not be read is also ignored: /etc/sf/shakenfist.json may be only for
/// administrators. kInvalid: the URL, the namespace or the key is missing, a file is invalid, or
/// the file of authorities cannot be read.
Result<Settings> ReadSettings(const Flags& flags, const Environment& environment,
                              const std::vector<std::filesystem::path>& files);

/// ~/.shakenfist, then /etc/sf/shakenfist.json.
std::vector<std::filesystem::path> SettingsFiles(const Environment& environment);

/// The URLs in a list with commas, without slashes at their ends. "192.0.2.11" becomes
/// https://192.0.2.11:13000.
std::vector<std::string> SplitUrls(const std::string& list);

}  // namespace sf::client
