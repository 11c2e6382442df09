// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/upload.h"

#include <fstream>

#include "tests/catch.h"
#include "tests/images/bad_server.h"
#include "tests/images/test_directory.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// A server with the upload U, and a file for it.
struct Scene {
  test::BadServer server;
  test::TestDirectory directory;

  Scene() {
    server.Put("/auth", {.body = R"({"access_token": "T", "release": "99.0.0"})"});
    server.Put("/upload", {.body = R"({"uuid": "U"})"});
    server.Put("/upload/U", {.body = "null"});
    std::ofstream(directory / "file") << "hello";
  }
  Result<ArtifactView> Upload() const {
    ApiClient client({.url = server.Url(""), .name_space = "n", .key = "k"});
    return UploadFile(client, directory / "file", "a b", {.shared = true});
  }
  bool IsDeleted() const {
    const auto requests = server.Requests("/upload/U");
    return requests.size() == 1 && requests[0].starts_with("DELETE");
  }
};

test::Page UploadRefusal(int status, const char* text) {
  return {.body = json{{"error", text}, {"status", status}}.dump(), .status = status};
}

}  // namespace

TEST_CASE("UploadFile: a file becomes an artifact") {
  Scene scene;
  scene.server.Put("/upload/U?offset=0", {.body = "5"});
  scene.server.Put("/artifacts/upload/a%20b", {.body = R"({"uuid": "A"})"});
  CHECK(scene.Upload().value().uuid == "A");
  CHECK_FALSE(scene.IsDeleted());
}

TEST_CASE("UploadFile: the server can refuse before any data is sent") {
  Scene scene;
  scene.server.Put("/upload", UploadRefusal(403, "only system may share"));
  CHECK(scene.Upload().error().message == "only system may share");
  CHECK(scene.server.Requests("/upload/U?offset=0").empty());
}

TEST_CASE("UploadFile: an upload that does not become an artifact is deleted") {
  Scene scene;
  const bool bytes_fail = GENERATE(true, false);
  scene.server.Put("/upload/U?offset=0",
                   bytes_fail ? UploadRefusal(507, "no room") : test::Page{.body = "5"});
  scene.server.Put("/artifacts/upload/a%20b", UploadRefusal(409, "refused"));
  CHECK(scene.Upload().error().message == (bytes_fail ? "no room" : "refused"));
  CHECK(scene.IsDeleted());
}

}  // namespace sf::cli
