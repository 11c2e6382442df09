// SPDX-License-Identifier: Apache-2.0
#include "node/api/router.h"

#include "node/store/store.h"
#include "tests/catch.h"

namespace sf::api {

using Segments = std::vector<std::string>;

namespace {

/// A router without a database.
struct TestRouter {
  http::Response Ask(const std::string& method, const std::string& path) const {
    http::Request request;
    request.method = method;
    request.path = path;
    return router.Handle(request);
  }

  store::Store store{{}, NodeId("n1"), {}};
  store::CurrentPicture rows{store, NodeId("n1"), "cluster", {}};
  Auth auth{rows, store.namespaces, "secret", "", 1};
  NodeTokens tokens{NodeId("n1"), {}};
  Metrics metrics;
  Router router{auth, tokens, rows, metrics};
};

}  // namespace

TEST_CASE("SplitPath: an escaped slash does not separate segments") {
  CHECK(SplitPath("/").value() == Segments{});
  CHECK(SplitPath("//instances").value() == Segments{"instances"});
  CHECK(SplitPath("/artifacts/http%3A%2F%2Fimages%2Fx").value() ==
        Segments{"artifacts", "http://images/x"});
  CHECK(SplitPath("/a/../b").value() == Segments{"a", "..", "b"});
}

TEST_CASE("SplitPath: broken escapes and control characters are refused") {
  for (const char* path : {"/%", "/%4", "/%zz", "/a%00b", "/a%0ab", "/a%7f"}) {
    CAPTURE(path);
    CHECK(SplitPath(path).error().code == Code::kInvalid);
  }
}

TEST_CASE("Router: the labels of metrics only have values from the route table") {
  TestRouter test;
  const auto fine = [](const Call&) -> Result<http::Response> { return http::Response(); };
  test.router.Add({{.method = "GET", .path = "/things/{name}", .access = Access::kPublic}}, fine);
  test.router.Add({{.method = "POST", .path = "/things/{name}", .access = Access::kUser}}, fine);
  const auto ask = [&](const std::string& method, const std::string& path) {
    return test.Ask(method, path).status;
  };
  const std::size_t before = test.metrics.Text().size();
  for (int i = 0; i < 100; ++i) {
    const std::string name = std::to_string(i);
    CHECK(ask("GET", "/things/" + name) == 200);
    CHECK(ask("POST", "/things/" + name) == 401);
    CHECK(ask("METHOD" + name, "/things/" + name) == 405);
    CHECK(ask("GET", "/" + name) == 404);
    CHECK(ask("GET", "/%" + name) != 200);
  }
  const std::string text = test.metrics.Text();
  const auto has = [&](const std::string& labels, int count) {
    const std::string line = "shakenfist_api_requests_total{" + labels + "} ";
    return text.contains(line + std::to_string(count) + "\n");
  };
  CHECK(has(R"(method="GET",route="/things/{name}",status="200")", 100));
  CHECK(has(R"(method="POST",route="/things/{name}",status="401")", 100));
  CHECK(has(R"(method="other",route="/things/{name}",status="405")", 100));
  CHECK(!text.contains("METHOD"));
  CHECK(!text.contains("/99"));
  CHECK(text.size() < before + 20'000);
}

TEST_CASE("Router: the last name of a folder is the rest of the path") {
  TestRouter test;
  test.router.Add(
      {{.method = "GET", .path = "/ui/{path}", .access = Access::kPublic, .form = Form::kFolder}},
      [](const Call& call) -> Result<http::Response> {
        return http::Response{.body = call.names.at(0)};
      });
  const auto get = [&](const std::string& path) { return test.Ask("GET", path); };
  CHECK(get("/ui/a.js").body == "a.js");
  CHECK(get("/ui/a/b/c.js").body == "a/b/c.js");
  CHECK(get("/ui").status == 404);
}

TEST_CASE("Router: only routes for raw data stream their body, and not from another node") {
  TestRouter test;
  const auto fine = [](const Call&) -> Result<http::Response> { return http::Response(); };
  test.router.Add({{.method = "POST", .path = "/upload", .access = Access::kUser}}, fine);
  test.router.Add(
      {{.method = "POST", .path = "/upload/{uuid}", .access = Access::kUser, .form = Form::kBytes}},
      fine);
  http::Request request;
  request.method = "POST";
  request.path = "//upload/x";  // A client whose base URL ends in a slash sends two.
  CHECK(test.router.StreamsBody(request));
  request.headers = {{"Authorization", "Node token"}};
  CHECK_FALSE(test.router.StreamsBody(request));
  request.headers = {};
  request.method = "PUT";
  CHECK_FALSE(test.router.StreamsBody(request));
  request.method = "POST";
  for (const char* path : {"/upload", "/upload/x/y", "/upload/%"}) {
    request.path = path;
    CHECK_FALSE(test.router.StreamsBody(request));
  }
}

}  // namespace sf::api
