// SPDX-License-Identifier: Apache-2.0
// What is special about HTTPS. The rest is tested over TLS by server_test.cc and stream_test.cc.
#include "node/http/tls.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <future>
#include <thread>

#include "node/http/socket.h"
#include "node/protocols/http_client.h"
#include "tests/catch.h"
#include "tests/node/http/test_server.h"
#include "tests/waiting.h"

namespace sf::http {
namespace {

using Catch::Matchers::Contains;
using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

/// The header of a handshake record of 512 bytes, and two of them.
const std::string kHalfHello("\x16\x03\x01\x02\x00\x01\x00", 7);

Response Hello(const Request&) { return {.body = "hello"}; }

Options TlsOptions(const TlsServer& tls = TestTls()) {
  Options options = TestOptions();
  options.tls = &tls;
  return options;
}

Result<HttpResponse> Ask(const TestServer& served, HttpTrust trust,
                         const char* host = "127.0.0.1") {
  return HttpClient().Request({.url = fmt::format("https://{}:{}/", host, served.server.port()),
                               .trust = std::move(trust)});
}

Result<void> Use(TlsServer& tls, const TestCertificate& made) {
  return tls.Use({"chain.pem", made.certificate}, {"key.pem", made.key});
}

}  // namespace

TEST_CASE("TLS: only a client that knows the authority trusts the server") {
  const TestServer served(TlsOptions(), Hello);
  const auto answer = Ask(served, {.authorities = Authority().certificate});
  REQUIRE(answer);
  CHECK(answer->body == "hello");

  CHECK_THAT(Ask(served, {}).error().message, Contains("its certificate is not trusted here: ") &&
                                                  Contains("unable to get local issuer"));
  const auto other = MakeAuthority("another");
  CHECK_THAT(Ask(served, {.authorities = other.certificate}).error().message,
             Contains("its certificate is not trusted here"));
  CHECK_THAT(Ask(served, {.authorities = Authority().certificate}, "localhost").error().message,
             Contains("localhost"));
  CHECK(Ask(served, {.authorities = "nonsense"}).error().message.contains("CA certificates"));
}

TEST_CASE("TLS: the error for an untrusted proxy does not quote its name") {
  const TestServer proxy(TlsOptions(), Hello);
  ::setenv("http_proxy", fmt::format("https://localhost:{}", proxy.server.port()).c_str(), 1);
  const auto failed = HttpClient().Request({.url = "http://example.com/", .through_proxy = true});
  ::unsetenv("http_proxy");
  REQUIRE_FALSE(failed);
  CHECK(failed.error().message ==
        "GET http://example.com/: the proxy's certificate is not trusted here");
}

TEST_CASE("TLS: a server can be identified by its key alone, whatever its certificate says") {
  TlsServer tls;
  REQUIRE(Use(tls, MakeCertificate(Authority(), "DNS:elsewhere.example", -1h)));  // and expired
  const TestServer served(TlsOptions(tls), Hello);
  CHECK(Ask(served, {.public_key = tls.public_key()}));
  CHECK_THAT(Ask(served, {.authorities = Authority().certificate}).error().message,
             Contains("certificate has expired"));
  const auto wrong = Ask(served, {.public_key = TestTls().public_key()});
  REQUIRE_FALSE(wrong);
  CHECK_THAT(wrong.error().message,
             Contains("the server's public key does not match the expected one"));
}

TEST_CASE("TLS: a client that uses plain HTTP gets an error in plain HTTP") {
  const TestServer served(TlsOptions(), Hello);
  for (const char* method : {"GET", "DELETE", "PATCH"}) {
    RawClient client(served.server.port());
    client.Send(std::string(method) + " /instances HTTP/1.1\r\n\r\n");
    const RawAnswer answer = client.Read();
    CHECK(answer.status == 400);
    CHECK_THAT(answer.body, Contains("HTTPS") && Contains("https://"));
    CHECK(client.IsClosed());
  }
  CHECK(served.server.figures().requests == 0);
}

TEST_CASE("TLS: an incomplete handshake uses no thread, and is closed after some time") {
  Options options = TlsOptions();
  options.threads = 2;
  const TestServer served(options, Hello);
  std::vector<RawClient> half;
  for (int i = 0; i < 20; ++i) half.emplace_back(served.server.port()).Send(kHalfHello);
  std::vector<RawClient> silent;  // after the handshake
  for (int i = 0; i < 20; ++i) silent.push_back(served.Connect());
  CHECK(Ask(served, {.authorities = Authority().certificate}));
  CHECK(served.server.figures().connections >= half.size() + silent.size());

  options.idle = 2s;
  const TestServer impatient(options, Hello);
  RawClient within(impatient.server.port());
  within.Send(kHalfHello);
  RawClient after = impatient.Connect();
  CHECK(within.IsClosed());
  CHECK(after.IsClosed());
}

TEST_CASE("TLS: a very slow handshake is ended") {
  Options options = TlsOptions();
  options.limits.request = 500ms;
  options.limits.linger = 1ms;
  const TestServer served(options, Hello);
  RawClient client(served.server.port());
  client.Send(kHalfHello);
  CHECK(client.TrickleUntilClosed('\x01'));
  CHECK(served.server.figures().requests == 0);
}

// This is what a node does to a client that pauses too long in its handshake.
TEST_CASE("TLS: a client is told if the server closes before the end of the handshake") {
  const auto listener = ListenOn("127.0.0.1", 0);
  REQUIRE(listener);
  const HttpRequest request{.url = fmt::format("https://127.0.0.1:{}/", BoundPort(*listener)),
                            .trust = {.authorities = Authority().certificate}};
  auto asked = std::async(std::launch::async, [&] { return HttpClient().Request(request); });
  pollfd arrival{.fd = listener->get(), .events = POLLIN, .revents = 0};
  REQUIRE(::poll(&arrival, 1, test::kDeadlineMs) == 1);
  {
    Socket socket(::accept4(listener->get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    REQUIRE(socket.AwaitInput(Clock::now() + test::kDeadline));
    // The kernel holds the server's part back, so the client only gets it when the socket closes.
    const int on = 1;
    REQUIRE(::setsockopt(socket.descriptor(), IPPROTO_TCP, TCP_CORK, &on, sizeof on) == 0);
    REQUIRE(socket.Greet(TestTls(), Clock::now() + test::kDeadline));
  }
  const auto answer = asked.get();
  REQUIRE_FALSE(answer);
  CHECK(answer.error().code == Code::kUnavailable);
  CHECK_THAT(answer.error().message, Contains("the server closed the connection"));
}

TEST_CASE("TLS: an invalid handshake ends the connection") {
  const TestServer served(TlsOptions(), Hello);
  RawClient client(served.server.port());
  client.Send(std::string("\x16\x03\x01\x00\x04garbage", 12));
  CHECK(client.ReadToEnd().substr(0, 1) == "\x15");  // an alert
}

TEST_CASE("TLS: a new certificate is used for new connections") {
  TlsServer tls;
  REQUIRE(Use(tls, MakeCertificate(Authority(), "IP:127.0.0.1")));
  const std::string before = tls.public_key();
  const TestServer served(TlsOptions(tls), Hello);
  RawClient kept = served.Connect();
  kept.Send(WithBody("GET", "/", ""));
  CHECK(kept.Read().status == 200);

  REQUIRE(Use(tls, MakeCertificate(Authority(), "IP:127.0.0.1")));
  CHECK(tls.public_key() != before);
  CHECK_FALSE(Ask(served, {.public_key = before}));
  CHECK(Ask(served, {.public_key = tls.public_key()}));
  kept.Send(WithBody("GET", "/", ""));
  CHECK(kept.Read().status == 200);
}

TEST_CASE("TLS: the error for an invalid certificate or key names it, and the old ones stay") {
  TlsServer tls;
  const auto good = MakeCertificate(Authority(), "IP:127.0.0.1", 48h);
  const auto other = MakeCertificate(Authority(), "IP:127.0.0.1");
  REQUIRE(Use(tls, good));
  const auto refusal = [&](const std::string& chain, const std::string& key) {
    const auto used = tls.Use({"chain.pem", chain}, {"key.pem", key});
    REQUIRE_FALSE(used);
    CHECK(used.error().code == Code::kInvalid);
    CHECK(!used.error().message.contains("PRIVATE"));
    return used.error().message;
  };
  CHECK_THAT(refusal("", good.key), Contains("chain.pem contains no PEM certificate"));
  CHECK_THAT(refusal(good.certificate.substr(0, 200), good.key), Contains("chain.pem"));
  CHECK_THAT(refusal(good.certificate, ""),
             Contains("key.pem contains no unencrypted PEM private key"));
  CHECK_THAT(refusal(good.certificate, other.key),
             Contains("the key in key.pem does not match the certificate in chain.pem"));
  CHECK(Ask(TestServer(TlsOptions(tls), Hello), {.authorities = Authority().certificate}));

  const auto left = tls.expires() - std::chrono::system_clock::now();
  CHECK(left > 47h);
  CHECK(left <= 48h);
  CHECK(tls.IsFor("127.0.0.1"));
  CHECK_FALSE(tls.IsFor("127.0.0.2"));
  CHECK(CheckAuthorities({"ca.pem", Authority().certificate + other.certificate}));
  CHECK_FALSE(CheckAuthorities({"ca.pem", "no certificate"}));
}

TEST_CASE("TLS: the certificates of intermediate authorities are sent, too") {
  const auto between = MakeAuthority("between", &Authority());
  const auto made = MakeCertificate(between, "IP:127.0.0.1");
  TlsServer tls;
  REQUIRE(tls.Use({"chain.pem", made.certificate + between.certificate}, {"key.pem", made.key}));
  const TestServer served(TlsOptions(tls), Hello);
  CHECK(Ask(served, {.authorities = Authority().certificate}));
}

}  // namespace sf::http
