// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/http_tunnel.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>

#include "node/base/number.h"
#include "node/protocols/curl_handle.h"
#include "node/protocols/socket_stream.h"

namespace sf {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kPiece = 16 * 1024;
constexpr std::size_t kMostHead = 64 * 1024;

/// A connection that libcurl has made, and that it encrypts if the URL says https.
class CurlStream : public ByteStream {
 public:
  explicit CurlStream(std::string url) : url_(std::move(url)) {}

  Result<void> Connect(const HttpRequest& request) {
    curl_.Begin(request.url, request.trust);
    if (!request.through_proxy) curl_.Set(CURLOPT_PROXY, "");
    curl_.Set(CURLOPT_CONNECT_ONLY, 1L);
    curl_.Set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    curl_.Set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request.connect_timeout.count()));
    if (!request.unix_socket.empty()) {
      curl_.Set(CURLOPT_UNIX_SOCKET_PATH, request.unix_socket.c_str());
    }
    const CURLcode code = curl_easy_perform(curl_.curl);
    if (code != CURLE_OK) return Failure(code);
    curl_socket_t socket = CURL_SOCKET_BAD;
    curl_easy_getinfo(curl_.curl, CURLINFO_ACTIVESOCKET, &socket);
    socket_ = socket;
    KeepAlive(socket_);
    return {};
  }

  int descriptor() const override { return socket_; }

  Result<Arrival> Read(std::string& bytes) override {
    if (!first.empty()) {
      bytes += std::exchange(first, {});
      return Arrival::kBytes;
    }
    std::array<char, kPiece> received;
    std::size_t count = 0;
    const CURLcode code = curl_easy_recv(curl_.curl, received.data(), received.size(), &count);
    if (code == CURLE_AGAIN) return Arrival::kNothing;
    if (code != CURLE_OK) return Failure(code);
    bytes.append(received.data(), count);
    return count == 0 ? Arrival::kEnd : Arrival::kBytes;
  }

  Result<std::size_t> Write(std::string_view bytes) override {
    std::size_t count = 0;
    if (bytes.empty()) return count;
    const CURLcode code = curl_easy_send(curl_.curl, bytes.data(), bytes.size(), &count);
    if (code != CURLE_OK && code != CURLE_AGAIN) return Failure(code);
    return count;
  }

  // libcurl cannot end only one direction of an encrypted connection. Its peer is a node, which
  // closes both then.
  Result<bool> End(std::string_view /*why*/) override {
    ::shutdown(socket_, SHUT_WR);
    return true;
  }

  std::string first;  ///< received already

 private:
  std::unexpected<Error> Failure(CURLcode code) const {
    return Fail(CurlHandle::ToCode(code), "{}: {}", WithoutCredentials(url_), curl_.Explain(code));
  }

  const std::string url_;
  CurlHandle curl_;
  int socket_ = -1;
};

Result<void> Wait(const ByteStream& stream, short events, Clock::time_point deadline,
                  const std::string& url) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now());
  pollfd ready{.fd = stream.descriptor(), .events = events, .revents = 0};
  if (left.count() > 0 && ::poll(&ready, 1, static_cast<int>(left.count())) != 0) return {};
  return Fail(Code::kTimeout, "{}: timed out waiting for a response", WithoutCredentials(url));
}

/// The request for `url`, "scheme://host/target", as it is sent.
std::string RequestText(const HttpRequest& request) {
  const std::string url = WithoutCredentials(request.url);
  const std::size_t host = url.find("://") + 3;
  const std::size_t slash = std::min(url.find('/', host), url.size());
  std::string text =
      fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\nConnection: Upgrade\r\n",
                  slash == url.size() ? "/" : url.substr(slash), url.substr(host, slash - host));
  for (const auto& [name, value] : request.headers) {
    text += fmt::format("{}: {}\r\n", name, value);
  }
  return text + "\r\n";
}

/// An encrypted connection needs libcurl, which takes tens of kilobytes. For others, the socket is
/// enough.
std::unique_ptr<ByteStream> Lighter(std::unique_ptr<CurlStream> stream, const std::string& url) {
  if (!url.starts_with("http://")) return stream;
  FileDescriptor socket(::fcntl(stream->descriptor(), F_DUPFD_CLOEXEC, 0));
  if (socket.get() < 0) return stream;
  return std::make_unique<SocketStream>(std::move(socket), url, std::move(stream->first));
}

}  // namespace

Result<HttpSwitch> SwitchProtocol(const HttpRequest& request) {
  const Clock::time_point deadline = Clock::now() + request.timeout;
  auto stream = std::make_unique<CurlStream>(request.url);
  TRY(stream->Connect(request));

  const std::string text = RequestText(request);
  for (std::string_view rest = text; !rest.empty();) {
    rest.remove_prefix(TRY(stream->Write(rest)));
    if (!rest.empty()) TRY(Wait(*stream, POLLOUT, deadline, request.url));
  }

  std::string received;
  HttpSwitch answer;
  std::size_t body = 0;  // where it begins
  std::size_t length = kMostHead;
  while (received.size() < body + length) {
    const auto arrival = TRY(stream->Read(received));
    if (arrival == ByteStream::Arrival::kNothing) {
      TRY(Wait(*stream, POLLIN, deadline, request.url));
    }
    const bool ended = arrival == ByteStream::Arrival::kEnd;
    if (body == 0) {
      const std::size_t end = received.find("\r\n\r\n");
      if (end == std::string::npos) {
        if (!ended) continue;
        return Fail(Code::kUnavailable, "{}: the server closed the connection without a response",
                    WithoutCredentials(request.url));
      }
      body = end + 4;
      answer.response.head = HttpHead::Parse(received.substr(0, end));
      if (answer.response.head.status == 101) {
        stream->first = received.substr(body);
        answer.stream = Lighter(std::move(stream), request.url);
        return answer;
      }
      length = std::min(
          ToNumber<std::size_t>(answer.response.head.Header("content-length")).value_or(kMostHead),
          request.max_body);
    }
    if (ended) break;
  }
  if (body == 0) {
    return Fail(Code::kTooLarge, "{}: the response headers are too large",
                WithoutCredentials(request.url));
  }
  answer.response.body = received.substr(body, length);
  return answer;
}

}  // namespace sf
