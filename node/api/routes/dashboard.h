// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "node/base/id.h"
#include "node/base/result.h"
#include "node/http/message.h"

namespace sf::api {

/// The files of node/web: a page for browsers, which is a normal client of this API. It
/// is the same for everybody and needs no login. It uses a token to fetch what it shows.
///
/// Thread: any.
class Dashboard {
 public:
  Dashboard();

  /// The page. The links to its files are relative, so its path must not end in a slash.
  Result<http::Response> Page(const http::Request& request) const;
  /// One of its files, or 304 to a browser that has it already.
  Result<http::Response> File(const http::Request& request, const std::string& name) const;

 private:
  std::map<std::string, std::string_view, std::less<>> files_;
};

/// The answer to a browser that loads the file `name` of the page: with its type, with headers that
/// restrict what the page may do, and 304 if the browser has this `text` already.
http::Response PageFile(const http::Request& request, std::string_view name, std::string text);

/// The JavaScript libraries of the web page: xterm.js shows consoles, noVNC screens, and Chart.js
/// graphs. Debian's packages install them on the node. Without them, the rest of the page works.
///
/// Thread: any.
class PageLibraries {
 public:
  /// `share` is the folder below which the packages install them.
  explicit PageLibraries(NodeId self, std::filesystem::path share = "/usr/share")
      : self_(std::move(self)), share_(std::move(share)) {}

  /// `path` is chart.js, xterm.js, xterm.css, or a file of noVNC, such as novnc/core/rfb.js.
  /// kNotFound names the package to install if the library is missing.
  Result<http::Response> File(const http::Request& request, const std::string& path) const;

 private:
  Result<std::string> Read(const std::string& path) const;

  const NodeId self_;
  const std::filesystem::path share_;
};

}  // namespace sf::api
