// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/http_client.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "node/base/address_block.h"
#include "node/base/descriptor_flags.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/protocols/curl_handle.h"
#include "node/protocols/host_lookup.h"
#include "node/protocols/unix_address.h"

namespace sf {
namespace {

constexpr std::size_t kMaxHeadBytes = 64 << 10;

/// Holds the state of one exchange for libcurl's callbacks. They are noexcept, because no exception
/// may cross C code.
struct Exchange {
  const HttpClient::OnHead& on_head;
  const HttpClient::Sink& sink;
  const std::stop_token& stop;
  std::uint64_t max_bytes;
  CURL* curl = nullptr;
  const HttpGuard* guard = nullptr;
  std::function<bool()> is_wanted = {};

  HttpHead head = {};
  std::string head_text = {};
  std::uint64_t received = 0;
  bool head_given = false;
  bool body_unwanted = false;
  std::string refusal = {};              ///< It is set if one of our limits ended the transfer.
  std::optional<Error> sink_error = {};  ///< It is set if the sink ended the transfer.
  std::optional<Error> refused = {};     ///< This is the guard's last error.
  bool connecting = false;               ///< The guard has accepted an address.

  void GiveHead() {
    if (std::exchange(head_given, true)) return;
    head = HttpHead::Parse(head_text);
    body_unwanted = !on_head(head);
  }
};

std::size_t OnHeader(char* bytes, std::size_t, std::size_t count, void* context) noexcept {
  auto& exchange = *static_cast<Exchange*>(context);
  const std::string_view line(bytes, count);
  if (line.starts_with("HTTP/")) exchange.head_text.clear();  // Redirects start a new response.
  if (exchange.head_text.append(line).size() <= kMaxHeadBytes) return count;
  exchange.refusal = "the response headers are too large";
  return 0;
}

std::size_t OnBody(char* bytes, std::size_t, std::size_t count, void* context) noexcept {
  auto& exchange = *static_cast<Exchange*>(context);
  exchange.GiveHead();
  if (exchange.body_unwanted) return 0;
  if (count > exchange.max_bytes - exchange.received) {
    exchange.refusal =
        fmt::format("the response exceeds the limit of {} bytes", exchange.max_bytes);
    return 0;
  }
  exchange.received += count;
  if (Result<void> taken = exchange.sink({bytes, count}); !taken) {
    exchange.sink_error = std::move(taken).error();
    return 0;
  }
  return count;
}

int OnProgress(void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) noexcept {
  const auto& exchange = *static_cast<const Exchange*>(context);
  return exchange.stop.stop_requested() || (exchange.is_wanted && !exchange.is_wanted()) ? 1 : 0;
}

int PortOf(const sockaddr& address) {
  return ntohs(address.sa_family == AF_INET6
                   ? reinterpret_cast<const sockaddr_in6&>(address).sin6_port
                   : reinterpret_cast<const sockaddr_in&>(address).sin_port);
}

bool Guarded(Exchange& exchange, std::string address, bool through_proxy) {
  const char* url = nullptr;
  curl_easy_getinfo(exchange.curl, CURLINFO_EFFECTIVE_URL, &url);
  if (url == nullptr) url = "";
  HttpTarget target{WithoutCredentials(url), PartOfUrl(url, CURLUPART_HOST), std::move(address),
                    through_proxy};
  Result<void> judged = Fail(Code::kInvalid, "{}: the URL has no host", target.url);
  if (!target.host.empty()) judged = (*exchange.guard)(target);
  if (judged) return true;
  exchange.refused = std::move(judged).error();
  return false;
}

/// libcurl connects to the address that it passes here, so it cannot change after the check.
curl_socket_t OnOpenSocket(void* context, curlsocktype, curl_sockaddr* to) noexcept {
  const std::string address = IpAddressOf(to->addr);
  auto& exchange = *static_cast<Exchange*>(context);
  if (address.empty() || !Guarded(exchange, address, IsProxy(address, PortOf(to->addr))))
    return CURL_SOCKET_BAD;
  exchange.connecting = true;
  return OpenSocket(to->family, to->socktype, to->protocol);
}

/// A connection that exists already, especially to a proxy, can be used for other hosts as well.
int OnRequest(void* context, char* address, char*, int port, int) noexcept {
  auto& exchange = *static_cast<Exchange*>(context);
  exchange.connecting = false;
  exchange.refused.reset();  // It was about other addresses of this host.
  return Guarded(exchange, {}, IsProxy(address, port)) ? CURL_PREREQFUNC_OK : CURL_PREREQFUNC_ABORT;
}

Result<Slist> ToSlist(const HttpHeaders& headers) {
  Slist list;
  for (const auto& [name, value] : headers) {
    const std::string line = fmt::format("{}: {}", name, value);
    const auto is_control = [](char c) {
      return static_cast<unsigned char>(c) < 0x20 || c == 0x7f;
    };
    if (std::any_of(line.begin(), line.end(), is_control)) {
      return Fail(Code::kInvalid, "the request header {} contains a control character", name);
    }
    list.reset(curl_slist_append(list.release(), line.c_str()));
  }
  // Without this, libcurl asks for permission to send a body, and waits a second for the answer.
  list.reset(curl_slist_append(list.release(), "Expect:"));
  return list;
}

}  // namespace

HttpHead HttpHead::Parse(std::string_view text) {
  HttpHead head;
  head.status = ToNumber<int>(text.substr(text.find(' ') + 1, 3)).value_or(0);
  for (const std::string_view line : SplitAt(text, '\n')) {
    if (const auto colon = line.find(':'); colon != std::string_view::npos)
      head.headers[Lowered(line.substr(0, colon))] = Trimmed(line.substr(colon + 1));
  }
  return head;
}

std::string HttpHead::Header(const std::string& name) const {
  const auto found = headers.find(name);
  return found == headers.end() ? "" : found->second;
}

std::string Unescaped(const std::string& text) {
  int size = 0;
  const std::unique_ptr<char, decltype(&curl_free)> plain(
      curl_easy_unescape(nullptr, text.c_str(), static_cast<int>(text.size()), &size), &curl_free);
  return plain ? std::string(plain.get(), static_cast<std::size_t>(size)) : "";
}

std::string WithoutCredentials(std::string_view url) {
  const auto scheme = url.find("://");
  if (scheme == std::string_view::npos) return std::string(url);
  const auto host = scheme + 3;
  const auto at = url.substr(0, url.find_first_of("/?#", host)).rfind('@');
  if (at == std::string_view::npos || at < host) return std::string(url);
  return std::string(url.substr(0, host)).append(url.substr(at + 1));
}

struct HttpClient::Implementation : CurlHandle {
  void Begin(const std::string& url, const HttpTrust& trust, curl_slist* headers,
             Exchange& exchange) {
    CurlHandle::Begin(url, trust);
    Set(CURLOPT_REDIR_PROTOCOLS_STR, "http,https");
    Set(CURLOPT_USERAGENT, "shakenfist");
    Set(CURLOPT_HTTPHEADER, headers);
    Set(CURLOPT_HEADERFUNCTION, &OnHeader);
    Set(CURLOPT_HEADERDATA, &exchange);
    Set(CURLOPT_WRITEFUNCTION, &OnBody);
    Set(CURLOPT_WRITEDATA, &exchange);
    Set(CURLOPT_XFERINFOFUNCTION, &OnProgress);
    Set(CURLOPT_XFERINFODATA, &exchange);
    Set(CURLOPT_NOPROGRESS, 0L);
  }

  /// Does nothing if `path` is empty. The result must live until the transfer has ended.
  Result<UnixAddress> UseUnixSocket(const std::string& path) {
    auto address = UnixAddress::Of(path);
    if (!address) return Fail(Code::kUnavailable, "{}", address.error().message);
    if (!path.empty()) Set(CURLOPT_UNIX_SOCKET_PATH, address->text().c_str());
    return address;
  }

  Result<HttpHead> Perform(std::string_view method, const std::string& url, Exchange& exchange,
                           const HttpDownload* download) {
    const CURLcode code = curl_easy_perform(curl);
    if (exchange.body_unwanted) return std::move(exchange.head);
    if (exchange.sink_error) return std::unexpected(std::move(*exchange.sink_error));
    if (!exchange.refusal.empty()) {
      return Fail(Code::kTooLarge, "{} {}: {}", method, WithoutCredentials(url), exchange.refusal);
    }
    // If another address of the host was tried, its failure counts.
    const bool refused = code == CURLE_ABORTED_BY_CALLBACK ||
                         (code == CURLE_COULDNT_CONNECT && !exchange.connecting);
    if (exchange.refused && refused) {
      return Fail(exchange.refused->code, "{} {}", method, exchange.refused->message);
    }
    if (code != CURLE_OK) {
      std::string cause = Explain(code, download ? download->redirects : 0);
      curl_off_t connected = 0;
      curl_easy_getinfo(curl, CURLINFO_CONNECT_TIME_T, &connected);
      if (code == CURLE_OPERATION_TIMEDOUT && download && connected > 0) {
        cause = fmt::format("the transfer stalled below {} bytes per second, or took over {} s",
                            kStallSpeed, download->timeout.count());
      }
      if (code == CURLE_PEER_FAILED_VERIFICATION && download) cause += download->if_untrusted;
      return Fail(ToCode(code), "{} {}: {}", method, WithoutCredentials(url), cause);
    }
    exchange.GiveHead();  // The answer may have no body.
    return std::move(exchange.head);
  }
};

HttpClient::HttpClient() : implementation_(std::make_unique<Implementation>()) {}

HttpClient::~HttpClient() = default;

Result<HttpResponse> HttpClient::Request(const HttpRequest& request) {
  HttpResponse response;
  const OnHead on_head = [](const HttpHead&) { return true; };
  const Sink sink = [&](std::string_view bytes) -> Result<void> {
    response.body += bytes;
    return {};
  };
  const std::stop_token never;
  Exchange exchange{on_head, sink, never, request.max_body};
  exchange.is_wanted = request.is_wanted;
  const Slist headers = TRY(ToSlist(request.headers));

  Implementation& self = *implementation_;
  self.Begin(request.url, request.trust, headers.get(), exchange);
  self.Set(CURLOPT_PATH_AS_IS, 1L);  // An object may have the name "..".
  if (!request.through_proxy) self.Set(CURLOPT_PROXY, "");
  self.Set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(request.connect_timeout.count()));
  self.Set(CURLOPT_TIMEOUT_MS, static_cast<long>(request.timeout.count()));
  auto dead_after_ms = static_cast<unsigned>(request.dead_after.count());
  if (dead_after_ms > 0) {
#ifdef TCP_USER_TIMEOUT
    const curl_sockopt_callback limit = [](void* ms, curl_socket_t socket, curlsocktype) {
      ::setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, ms, sizeof(unsigned));
      return CURL_SOCKOPT_OK;
    };
    self.Set(CURLOPT_SOCKOPTFUNCTION, limit);
    self.Set(CURLOPT_SOCKOPTDATA, &dead_after_ms);
#endif
    for (const auto option : {CURLOPT_TCP_KEEPALIVE, CURLOPT_TCP_KEEPIDLE, CURLOPT_TCP_KEEPINTVL})
      self.Set(option, 1L);
  }
  const UnixAddress address = TRY(self.UseUnixSocket(request.unix_socket));
  if (request.method == "HEAD") {
    self.Set(CURLOPT_NOBODY, 1L);
  } else if (!request.body.empty() || request.method == "POST" || request.method == "PUT") {
    self.Set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    self.Set(CURLOPT_POSTFIELDS, request.body.data());
  }
  self.Set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  response.head = TRY(self.Perform(request.method, request.url, exchange, nullptr));
  return response;
}

bool HttpClient::WasSent() const {
  long bytes = 0;
  return curl_easy_getinfo(implementation_->curl, CURLINFO_REQUEST_SIZE, &bytes) != CURLE_OK ||
         bytes > 0;
}

Result<std::vector<std::string>> HttpClient::ShownCertificates(const std::string& url) {
  constexpr long kTimeoutMs = 10'000;
  constexpr std::string_view kField = "Cert:";
  const OnHead on_head = [](const HttpHead&) { return true; };
  const Sink sink = [](std::string_view) { return Result<void>(); };
  const std::stop_token never;
  Exchange exchange{on_head, sink, never, 0};
  Implementation& self = *implementation_;
  self.Begin(url, {}, nullptr, exchange);
  self.Set(CURLOPT_PROXY, "");
  self.Set(CURLOPT_TIMEOUT_MS, kTimeoutMs);
  self.Set(CURLOPT_SSL_VERIFYPEER, 0L);
  self.Set(CURLOPT_SSL_VERIFYHOST, 0L);
  self.Set(CURLOPT_CERTINFO, 1L);
  self.Set(CURLOPT_CONNECT_ONLY, 1L);
  TRY(self.Perform("CONNECT", url, exchange, nullptr));
  curl_certinfo* shown = nullptr;
  curl_easy_getinfo(self.curl, CURLINFO_CERTINFO, &shown);
  std::vector<std::string> certificates;
  for (int i = 0; shown != nullptr && i < shown->num_of_certs; ++i) {
    for (const curl_slist* field = shown->certinfo[i]; field != nullptr; field = field->next) {
      const std::string_view text = field->data;
      if (text.starts_with(kField)) certificates.emplace_back(text.substr(kField.size()));
    }
  }
  return certificates;
}

Result<HttpHead> HttpClient::Download(const HttpDownload& download, const OnHead& on_head,
                                      const Sink& sink, const std::stop_token& stop) {
  Exchange exchange{on_head, sink, stop, download.max_bytes};
  const Slist headers = TRY(ToSlist(download.headers));

  Implementation& self = *implementation_;
  self.Begin(download.url, download.trust, headers.get(), exchange);
  if (!download.through_proxy) self.Set(CURLOPT_PROXY, "");
  const UnixAddress address = TRY(self.UseUnixSocket(download.unix_socket));
  if (download.guard) {
    exchange.curl = self.curl;
    exchange.guard = &download.guard;
    self.Set(CURLOPT_OPENSOCKETFUNCTION, &OnOpenSocket);
    self.Set(CURLOPT_OPENSOCKETDATA, &exchange);
    self.Set(CURLOPT_PREREQFUNCTION, &OnRequest);
    self.Set(CURLOPT_PREREQDATA, &exchange);
  }
  self.Set(CURLOPT_FOLLOWLOCATION, 1L);
  self.Set(CURLOPT_MAXREDIRS, static_cast<long>(download.redirects));
  self.Set(CURLOPT_CONNECTTIMEOUT_MS, static_cast<long>(download.connect_timeout.count()));
  self.Set(CURLOPT_TIMEOUT, static_cast<long>(download.timeout.count()));
  self.Set(CURLOPT_LOW_SPEED_LIMIT, static_cast<long>(kStallSpeed));
  self.Set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(download.stall_timeout.count()));
  return self.Perform("GET", download.url, exchange, &download);
}

}  // namespace sf
