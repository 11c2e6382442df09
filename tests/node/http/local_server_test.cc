// SPDX-License-Identifier: Apache-2.0
#include "node/http/local_server.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/select.h>

#include <fstream>
#include <future>

#include "node/base/file_descriptor.h"
#include "node/protocols/http_client.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::http {
namespace {

namespace fs = std::filesystem;

Response Streaming(std::uint64_t bytes, std::function<Result<void>(const ByteSink&)> write) {
  return {.stream = BodyStream{bytes, std::move(write)}};
}

Response AnswerLocally(const Request& request) {
  if (request.path == "/upload") {
    std::size_t bytes = 0;
    const auto read = request.read_body([&bytes](std::string_view piece) -> Result<void> {
      bytes += piece.size();
      return {};
    });
    return {.body = read ? std::to_string(bytes) : read.error().message};
  }
  if (request.path == "/upload/refused") return ErrorResponse(409, "not now");
  if (request.path == "/part") {
    Response part = Streaming(4, [](const ByteSink& sink) -> Result<void> {
      TRY(sink("23"));
      return sink("45");
    });
    part.status = 206;
    part.headers = {{"Content-Range", "bytes 2-5/10"}};
    return part;
  }
  if (request.path == "/busy") {
    return Streaming(4, [](const ByteSink&) -> Result<void> {
      return Fail(Code::kUnavailable, "too many downloads");
    });
  }
  if (request.path == "/endless") {
    return Streaming(std::uint64_t{1} << 50, [](const ByteSink& sink) -> Result<void> {
      for (;;) TRY(sink("more"));
    });
  }
  if (request.path == "/parts") {
    return {.parts = BodyParts{6, [](std::string& body) { body += "ab"; }}};
  }
  return {.body = fmt::format("{} {} {} {}", request.method, request.target, request.body,
                              request.from_root)};
}

struct LocallyServed {
  explicit LocallyServed(const std::string& folder = "node") : socket(directory / folder / "s") {
    fs::create_directory(socket.parent_path());
    std::ofstream(socket) << "left by a daemon that was killed";
    const auto is_upload = [](const Request& request) { return request.path.starts_with("/up"); };
    auto started = LocalServer::Start(
        {.socket = socket, .max_body = 100, .streams_body = is_upload}, AnswerLocally);
    REQUIRE(started);
    server = *std::move(started);
  }

  HttpResponse Ask(const std::string& method, const std::string& path, const std::string& body = "",
                   const HttpHeaders& headers = {}) const {
    auto answer = HttpClient().Request({.method = method,
                                        .url = "http://localhost" + path,
                                        .headers = headers,
                                        .body = body,
                                        .unix_socket = socket.string()});
    return answer ? *std::move(answer) : HttpResponse{{}, answer.error().message};
  }

  const test::TestDirectory directory;
  const fs::path socket;
  std::unique_ptr<LocalServer> server;
};

TEST_CASE("LocalServer: only its user can open the socket, which ends with it", "[http]") {
  LocallyServed served;
  CHECK(fs::is_socket(served.socket));
  CHECK(fs::status(served.socket).permissions() ==
        (fs::perms::owner_read | fs::perms::owner_write));
  served.server.reset();
  CHECK(!fs::exists(served.socket));
}

TEST_CASE("LocalServer: the handler gets requests unchanged, also at a long path", "[http]") {
  const LocallyServed served(std::string(200, 'x'));
  CHECK(served.Ask("GET", "/a%2Fb%0A?c=d%26").body == "GET /a%2Fb%0A?c=d%26  true");
  CHECK(served.Ask("POST", "/a").body == "POST /a  true");
  CHECK(served.Ask("PUT", "/a", "{}").body == "PUT /a {} true");
  CHECK(served.Ask("DELETE", "/a", "{}").body == "DELETE /a {} true");
  CHECK(served.Ask("GET", "/parts").body == "ababab");
  CHECK(served.Ask("GET", "/", "", {{"X-Request-ID", "r1"}}).head.Header("x-request-id") == "r1");
}

TEST_CASE("LocalServer: it refuses what it cannot read", "[http]") {
  const LocallyServed served;
  CHECK(served.Ask("GET", "/a", "{}").head.status == 400);
  CHECK(served.Ask("GET", "/a", "", {{"Upgrade", "websocket"}}).head.status == 400);
  CHECK(served.Ask("POST", "/a", std::string(101, 'x')).head.status == 413);
}

TEST_CASE("LocalServer: an upload has any size, and its refusal arrives", "[http]") {
  const LocallyServed served;
  const std::string bytes(2 << 20, 'x');
  CHECK(served.Ask("POST", "/upload", bytes).body == std::to_string(bytes.size()));
  CHECK(served.Ask("POST", "/upload/refused", bytes).head.status == 409);
}

TEST_CASE("LocalServer: only the handler applies Range", "[http]") {
  const LocallyServed served;
  const auto part = served.Ask("GET", "/part", "", {{"Range", "bytes=2-5"}});
  CHECK(part.head.status == 206);
  CHECK(part.body == "2345");
  CHECK(part.head.Header("content-range") == "bytes 2-5/10");
  CHECK(served.Ask("GET", "/a", "", {{"Range", "bytes=2-5"}}).body == "GET /a  true");
  CHECK(served.Ask("HEAD", "/part").head.Header("content-length") == "4");
}

TEST_CASE("LocalServer: an error before the first byte of a download is the answer", "[http]") {
  const auto answer = LocallyServed().Ask("GET", "/busy");
  CHECK(answer.head.status == 503);
  CHECK(answer.body.contains("too many downloads"));
}

TEST_CASE("LocalServer: its end stops a download", "[http]") {
  LocallyServed served;
  std::future<void> stopped;
  const auto done = HttpClient().Download(
      {.url = "http://localhost/endless",
       .unix_socket = served.socket.string(),
       .max_bytes = UINT64_MAX,
       .through_proxy = false},
      [&](const HttpHead&) {
        stopped = std::async(std::launch::async, [&served] { served.server.reset(); });
        return true;
      },
      [](std::string_view) { return Result<void>(); });
  REQUIRE(!done);
  CHECK(done.error().message.contains("before the response was complete"));
}

// A library that was built for select() answers 500 here.
TEST_CASE("LocalServer: it answers while a flood has taken all low descriptors", "[http]") {
  rlimit limit = {};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &limit) == 0);
  limit.rlim_cur = std::max<rlim_t>(limit.rlim_cur, 2 * FD_SETSIZE);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &limit) == 0);
  std::vector<FileDescriptor> flood(FD_SETSIZE);
  for (FileDescriptor& one : flood) one = FileDescriptor(::open("/dev/null", O_RDONLY));
  CHECK(LocallyServed().Ask("GET", "/a").head.status == 200);
}

}  // namespace
}  // namespace sf::http
