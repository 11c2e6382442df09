// SPDX-License-Identifier: Apache-2.0
#include <unistd.h>

#include <string>

#include "node/api/routes/dashboard.h"
#include "node/base/file.h"
#include "tests/catch.h"

namespace sf::api {
namespace {

namespace fs = std::filesystem;

/// Stands for /usr/share.
struct Share {
  Share() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~Share() { fs::remove_all(path); }
  void Install(const std::string& file, const std::string& text) const {
    const fs::path whole = fs::path(path) / file;
    fs::create_directories(whole.parent_path());
    REQUIRE(WriteWhole(whole, text, Readable::kByAll, Durability::kOrdinary));
  }
  Result<http::Response> Get(const std::string& file, http::Headers headers = {}) const {
    http::Request request;
    request.headers = std::move(headers);
    return PageLibraries(NodeId("n1"), path).File(request, file);
  }

  std::string path = "/tmp/sf-share.XXXXXX";
};

bool Has(const std::string& text, const std::string& part) { return text.contains(part); }

}  // namespace

TEST_CASE("PageLibraries: the error for a missing library names its package and the node") {
  const Share share;
  for (const char* file : {"xterm.js", "xterm.css"}) {
    const Error error = share.Get(file).error();
    CHECK(error.code == Code::kNotFound);
    CHECK(Has(error.message, "on node n1: run \"apt install libjs-xterm\""));
  }
  CHECK(
      Has(share.Get("novnc/core/rfb.js").error().message, "on node n1: run \"apt install novnc\""));
}

TEST_CASE("PageLibraries: Chart.js is served once its package is installed") {
  const Share share;
  CHECK(Has(share.Get("chart.js").error().message, "apt install libjs-chart.js"));
  share.Install("javascript/chart.js/chart.min.js", "self.Chart = 3;");
  CHECK(share.Get("chart.js")->body == "self.Chart = 3;");
}

TEST_CASE("PageLibraries: files of noVNC, and nothing outside its folder") {
  const Share share;
  share.Install("novnc/core/util/int.js", "export const a = 1;");
  share.Install("novnc/vnc.html", "<p>");
  share.Install("secret.js", "secret");
  fs::create_symlink("../../secret.js", fs::path(share.path) / "novnc/core/link.js");
  fs::create_symlink("util/int.js", fs::path(share.path) / "novnc/core/inside.js");

  const auto file = share.Get("novnc/core/util/int.js");
  REQUIRE(file);
  CHECK(file->body == "export const a = 1;");
  CHECK(file->content_type == "text/javascript; charset=utf-8");
  CHECK(share.Get("novnc/core/inside.js")->body == file->body);
  for (const char* other :
       {"novnc/core/absent.js", "novnc/vnc.html", "novnc/core/link.js", "novnc/../secret.js",
        "novnc/core/../../secret.js", "novnc//etc/passwd", "secret.js", "novnc/core", "", ".js"}) {
    CAPTURE(other);
    CHECK(share.Get(other).error().code == Code::kNotFound);
  }
  CHECK(share.Get("novnc/" + share.path + "/secret.js").error().code == Code::kNotFound);
}

TEST_CASE("PageLibraries: version 5 of xterm.js comes with its canvas renderer") {
  const Share share;
  share.Install("javascript/xterm/xterm.js", "self.Terminal = 5;");
  share.Install("javascript/xterm/addons/canvas/canvas.js", "self.CanvasAddon = 5;");
  share.Install("javascript/xterm/xterm.css", ".xterm {}");
  const auto script = share.Get("xterm.js");
  REQUIRE(script);
  CHECK(script->body == "self.Terminal = 5;\nself.CanvasAddon = 5;");
  CHECK(share.Get("xterm.css")->content_type == "text/css; charset=utf-8");

  std::string tag;
  for (const auto& [name, value] : script->headers) {
    if (name == "ETag") tag = value;
  }
  CHECK(share.Get("xterm.js", {{"If-None-Match", tag}})->status == 304);
}

TEST_CASE("PageLibraries: one script is made from the modules of xterm.js in Debian 12") {
  const Share share;
  // The file that browsers should get there needs modules, which browsers do not have.
  share.Install("javascript/xterm/xterm.js", "require(\"./public/Terminal\")");
  CHECK(Has(share.Get("xterm.js").error().message, "node-xterm"));
  share.Install("nodejs/xterm/lib/xterm.js", "module.exports = require('./public/Terminal');");
  share.Install("nodejs/xterm/lib/public/Terminal.js", "exports.a = 1; //# a comment");
  share.Install("nodejs/xterm/lib/public/Terminal.test.js", "require('chai');");
  share.Install("nodejs/xterm/lib/xterm.css", ".xterm {}");
  const std::string script = share.Get("xterm.js")->body;
  CHECK(
      script.starts_with("(() => {\nconst modules = {\n"
                         "\"public/Terminal.js\": (module, exports, require) => {\n"
                         "exports.a = 1; //# a comment\n},\n"
                         "\"xterm.js\": (module, exports, require) => {\n"));
  CHECK(Has(script, "window.Terminal = load(\"xterm.js\");"));
  CHECK_FALSE(Has(script, "chai"));
}

}  // namespace sf::api
