// SPDX-License-Identifier: Apache-2.0
#include "node/api/routes/dashboard.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "node/base/check.h"
#include "node/base/file.h"
#include "node/base/text.h"
#include "templates/builtin_texts.h"

namespace sf::api {
namespace {

/// What the page may do in a browser: load these files and call this API. So even if text from
/// others became code in it, that could neither run nor send anything elsewhere. (blob: is for
/// screenshots, which the page fetches with its token.)
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; "
    "connect-src 'self'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'";

constexpr std::string_view kPage = "index.html";

std::string_view TypeOf(std::string_view name) {
  if (name.ends_with(".html")) return "text/html; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".svg")) return "image/svg+xml";
  return {};
}

namespace fs = std::filesystem;

/// Calls the modules that are in `modules`, by their path, and publishes what xterm.js exports.
constexpr std::string_view kLoader = R"js(};
const loaded = {};
const load = (name) => {
  if (!loaded[name]) {
    const module = loaded[name] = { exports: {} };
    const require = (other) => load(new URL(`${other}.js`, `file:///${name}`).pathname.slice(1));
    modules[name](module, module.exports, require);
  }
  return loaded[name].exports;
};
window.Terminal = load("xterm.js");
})();
)js";

/// One script for browsers from the CommonJS modules in `folder`. kNotFound if there are none.
Result<std::string> JoinModules(const fs::path& folder) {
  std::map<std::string, std::string> modules;  // in order, so that the result is always the same
  std::error_code error;
  for (fs::recursive_directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().lexically_relative(folder);
    if (!name.ends_with(".js") || name.ends_with(".test.js")) continue;
    modules[name] = TRY(ReadWhole(at->path()));
  }
  if (!modules.contains("xterm.js")) return Fail(Code::kNotFound, "file xterm.js not found");
  std::string script = "(() => {\nconst modules = {\n";
  for (const auto& [name, text] : modules) {
    script += fmt::format("\"{}\": (module, exports, require) => {{\n{}\n}},\n", name, text);
  }
  return script.append(kLoader);
}

/// A script that defines Terminal.
Result<std::string> TerminalScript(const fs::path& share) {
  // Version 5 needs CanvasAddon: without it, the terminal makes <style> elements, which the policy
  // of the page forbids.
  if (const auto addon = ReadWhole(share / "javascript/xterm/addons/canvas/canvas.js")) {
    return TRY(ReadWhole(share / "javascript/xterm/xterm.js")) + "\n" + *addon;
  }
  // In Debian 12 that xterm.js is broken. The package node-xterm has the parts of version 3.
  return JoinModules(share / "nodejs/xterm/lib");
}

/// The text of a file in `folder`. kNotFound also if links or dots in `path` lead out of it.
Result<std::string> ReadInside(const fs::path& folder, const std::string& path) {
  std::error_code error;
  const fs::path file = fs::canonical(folder / path, error);
  const fs::path inside = error ? fs::path() : fs::canonical(folder, error);
  if (error || std::ranges::mismatch(inside, file).in1 != inside.end()) {
    return Fail(Code::kNotFound, "file {:.60} not found", path);
  }
  return ReadWhole(file);
}

}  // namespace

Dashboard::Dashboard() {
  for (const auto& [name, text] : DashboardTexts()) {
    SF_CHECK(!TypeOf(name).empty());
    files_.emplace(name, text);
  }
}

Result<http::Response> Dashboard::Page(const http::Request& request) const {
  if (!request.path.ends_with('/')) return File(request, std::string(kPage));
  constexpr int kMoved = 308;
  return http::Response{.status = kMoved, .headers = {{"Location", "../ui"}}};
}

Result<http::Response> Dashboard::File(const http::Request& request,
                                       const std::string& name) const {
  const auto found = files_.find(name);
  if (found == files_.end()) return Fail(Code::kNotFound, "file {:.60} not found", name);
  return PageFile(request, name, std::string(found->second));
}

http::Response PageFile(const http::Request& request, std::string_view name, std::string text) {
  constexpr std::size_t kTagBytes = 16;
  const std::string tag = fmt::format("W/\"{}\"", HexDigest(text, kTagBytes));  // also with gzip
  http::Response response;
  response.content_type = TypeOf(name);
  response.compressible = true;
  response.headers = {{"Content-Security-Policy", std::string(kPolicy)},
                      {"X-Content-Type-Options", "nosniff"},
                      {"Referrer-Policy", "no-referrer"},
                      // Browsers check for changes each time, so an upgrade is visible at once.
                      {"Cache-Control", "no-cache"},
                      {"ETag", tag}};
  constexpr int kNotModified = 304;
  if (request.HasCached(tag)) {
    response.status = kNotModified;
  } else {
    response.body = std::move(text);
  }
  return response;
}

Result<http::Response> PageLibraries::File(const http::Request& request,
                                           const std::string& path) const {
  return PageFile(request, path, TRY(Read(path)));
}

Result<std::string> PageLibraries::Read(const std::string& path) const {
  if (path == "chart.js") {
    auto text = ReadWhole(share_ / "javascript/chart.js/chart.min.js");
    if (text || text.error().code != Code::kNotFound) return text;
    return Fail(Code::kNotFound,
                "Chart.js is not installed on node {}: run \"apt install libjs-chart.js\" there",
                self_);
  }
  const bool is_terminal = path == "xterm.js";
  if (is_terminal || path == "xterm.css") {
    auto text =
        is_terminal ? TerminalScript(share_) : ReadWhole(share_ / "javascript/xterm" / path);
    if (text || text.error().code != Code::kNotFound) return text;
    return Fail(
        Code::kNotFound,
        "xterm.js is not installed on node {}: run \"apt install libjs-xterm\" there, or on "
        "Debian 12 \"apt install node-xterm\"",
        self_);
  }
  constexpr std::string_view kNoVnc = "novnc/";
  if (!path.starts_with(kNoVnc) || !path.ends_with(".js")) {
    return Fail(Code::kNotFound, "file {:.60} not found", path);
  }
  auto text = ReadInside(share_ / "novnc", path.substr(kNoVnc.size()));
  std::error_code error;
  if (text || fs::exists(share_ / "novnc/core", error)) return text;
  return Fail(Code::kNotFound, "noVNC is not installed on node {}: run \"apt install novnc\" there",
              self_);
}

}  // namespace sf::api
