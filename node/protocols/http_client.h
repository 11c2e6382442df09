// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

namespace sf {

/// In a request, as they are sent. In an answer, with names in lower case, and the last of each.
using HttpHeaders = std::map<std::string, std::string>;

/// The status and headers of an answer.
struct HttpHead {
  int status = 0;
  HttpHeaders headers;

  /// Reads the status line and the headers of a response.
  static HttpHead Parse(std::string_view text);
  /// Empty if there is none.
  std::string Header(const std::string& name) const;
};

struct HttpResponse {
  HttpHead head;
  std::string body;
};

/// How an https server proves its identity. By default, an authority known to the system must have
/// signed its certificate for the host of the URL.
struct HttpTrust {
  std::string authorities = {};  ///< PEM; instead of the system's
  bool also_system = false;      ///< the system's as well
  std::string public_key = {};   ///< "sha256//" and base64; only this key, with any host name
};

/// A small exchange with a known server. It follows no redirects.
struct HttpRequest {
  std::string method = "GET";
  std::string url;
  HttpHeaders headers = {};
  std::string body = {};
  std::string unix_socket = {};  ///< connect there instead of to the URL's host
  HttpTrust trust = {};
  std::chrono::milliseconds connect_timeout{5'000};
  std::chrono::milliseconds timeout{30'000};
  std::size_t max_body = 1 << 20;
  bool through_proxy = false;  ///< if the environment names one
  std::chrono::milliseconds dead_after{
      0};  ///< the server's host may be silent for so long; 0: minutes
  std::function<bool()> is_wanted = {};  ///< asked at least once a second; false cancels the call
};

/// Where a download is about to connect: its own URL, or one to which it was redirected.
struct HttpTarget {
  std::string url;             ///< without user name and password
  std::string host;            ///< of the URL; an address in its usual form, IPv6 in brackets
  std::string address;         ///< to which it will connect; empty if it is connected already
  bool through_proxy = false;  ///< the connection leads to a proxy, which resolves `host`
};
using HttpGuard = std::function<Result<void>(const HttpTarget&)>;

/// A body of any size, from an untrusted server or from another node.
struct HttpDownload {
  std::string url;
  HttpHeaders headers = {};
  std::string unix_socket = {};  ///< connect there instead of to the URL's host
  HttpTrust trust = {};
  int redirects = 5;
  std::chrono::milliseconds connect_timeout{10'000};
  std::chrono::seconds stall_timeout{30};  ///< fails if slower than kStallSpeed for this long
  std::chrono::seconds timeout{std::chrono::hours{6}};
  std::uint64_t max_bytes = 0;
  bool through_proxy = true;  ///< if the environment names one; false for other nodes
  /// Called before each connection, with the exact address of that connection, and before each
  /// request. An error ends the download, unless the host has other addresses.
  HttpGuard guard = {};
  std::string if_untrusted = {};  ///< is appended to the error about an untrusted certificate
};

/// Decodes the valid %-escapes in `text`, and leaves invalid ones as they are.
std::string Unescaped(const std::string& text);

/// `url` without user name and password, for messages.
std::string WithoutCredentials(std::string_view url);

/// HTTP with libcurl. Any status is an answer and not an error: an Error means that there was no
/// complete answer. kUnavailable and kTimeout are failures that may be temporary. Every message
/// names the URL and the cause.
///
/// Later calls on the same object use its connections again.
class HttpClient {
 public:
  static constexpr int kStallSpeed = 1024;  ///< bytes per second

  using OnHead = std::function<bool(const HttpHead&)>;  ///< false: the body is not wanted
  using Sink = std::function<Result<void>(std::string_view bytes)>;

  HttpClient();
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  Result<HttpResponse> Request(const HttpRequest& request);

  /// Whether the last request may have reached its server.
  bool WasSent() const;

  /// The certificates, as PEM, that the HTTPS server at `url` shows. Nothing is checked and no
  /// request is sent: they are for callers that know by which one to recognise the server.
  Result<std::vector<std::string>> ShownCertificates(const std::string& url);

  /// Passes the head of the final answer to `on_head`, and then its body in pieces to `sink`,
  /// without decoding. An error of `sink` ends the transfer and is returned. A stop takes effect
  /// within a second.
  Result<HttpHead> Download(const HttpDownload& download, const OnHead& on_head, const Sink& sink,
                            const std::stop_token& stop = {});

 private:
  struct Implementation;  // keeps curl.h out of the files that include this one
  std::unique_ptr<Implementation> implementation_;
};

}  // namespace sf
