// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/delivery.h"

#include <memory>
#include <system_error>

#include "node/protocols/curl_handle.h"

namespace sf {
namespace {

std::string Unescaped(const std::string& text) {
  const std::unique_ptr<char, decltype(&curl_free)> plain(
      curl_easy_unescape(nullptr, text.c_str(), 0, nullptr), &curl_free);
  return plain ? plain.get() : "";
}

std::size_t Discard(char* /*bytes*/, std::size_t /*size*/, std::size_t count, void* /*context*/) {
  return count;
}

std::size_t ReadMailText(char* buffer, std::size_t size, std::size_t count, void* context) {
  auto& rest = *static_cast<std::string_view*>(context);
  const std::size_t copied = rest.copy(buffer, size * count);
  rest.remove_prefix(copied);
  return copied;
}

int IsStopped(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

Result<void> Transfer(CurlHandle& handle, const std::stop_token& stop) {
  constexpr long kTimeoutSeconds = 15;
  handle.Set(CURLOPT_TIMEOUT, kTimeoutSeconds);
  handle.Set(CURLOPT_USERAGENT, "shakenfist");
  handle.Set(CURLOPT_WRITEFUNCTION, &Discard);
  handle.Set(CURLOPT_XFERINFOFUNCTION, &IsStopped);
  handle.Set(CURLOPT_XFERINFODATA, &stop);
  handle.Set(CURLOPT_NOPROGRESS, 0L);
  const CURLcode code = curl_easy_perform(handle.curl);
  long status = 0, error = 0;
  curl_easy_getinfo(handle.curl, CURLINFO_RESPONSE_CODE, &status);
  curl_easy_getinfo(handle.curl, CURLINFO_OS_ERRNO, &error);
  curl_off_t sent_bytes = 0;
  curl_easy_getinfo(handle.curl, CURLINFO_SIZE_UPLOAD_T, &sent_bytes);
  if (code == CURLE_OK && status / 100 == 2) return {};
  const auto fail = [](std::string_view why) { return Fail(Code::kUnavailable, "{}", why); };
  switch (code) {
    case CURLE_COULDNT_CONNECT:
      return fail("cannot connect: " + std::generic_category().message(static_cast<int>(error)));
    case CURLE_PEER_FAILED_VERIFICATION:
      return fail("the server's certificate is untrusted, expired, or for another name");
    case CURLE_SSL_CONNECT_ERROR: return fail("the TLS handshake failed; check scheme and port");
    case CURLE_USE_SSL_FAILED:
      return fail("the server does not offer STARTTLS, which is required to log in");
    case CURLE_LOGIN_DENIED: return fail("the server refused the login");
    case CURLE_OPERATION_TIMEDOUT:
      if (sent_bytes > 0)
        return WithUnknownOutcome(fail("the server did not confirm the message in time"));
      return fail("timed out; check scheme, port and firewall");
    default: break;
  }
  if (code != CURLE_OK && status < 400) return fail(curl_easy_strerror(code));
  return fail(fmt::format("the server responded with status {}", status));
}

curl_usessl TlsFor(const MailServer& server) {
  if (!server.user.empty()) return CURLUSESSL_ALL;
  // A local relay usually has a self-signed certificate.
  const std::string host = PartOfUrl(server.url.c_str(), CURLUPART_HOST);
  return host == "localhost" || host == "127.0.0.1" ? CURLUSESSL_NONE : CURLUSESSL_TRY;
}

}  // namespace

std::string OriginOf(const std::string& url) {
  const std::string host = PartOfUrl(url.c_str(), CURLUPART_HOST);
  return host.empty() ? "" : PartOfUrl(url.c_str(), CURLUPART_SCHEME) + "://" + host;
}

Result<MailServer> ParseMailServer(std::string_view url) {
  constexpr std::string_view kAfterScheme = "://";
  MailServer server{.url = std::string(url)};
  const std::size_t scheme_end = url.find(kAfterScheme);
  if (const std::size_t at = url.rfind('@'); at != std::string_view::npos && at > scheme_end) {
    const std::size_t start = scheme_end + kAfterScheme.size();
    const std::string login(url.substr(start, at - start));
    const std::size_t colon = login.find(':');
    server.user = Unescaped(login.substr(0, colon));
    if (colon != std::string::npos) server.password = Unescaped(login.substr(colon + 1));
    server.url.erase(start, login.size() + 1);
  }
  const std::string origin = OriginOf(server.url);
  if (origin.starts_with("smtp:") || origin.starts_with("smtps:")) return server;
  return Fail(
      Code::kInvalid,
      "the mail server must be a URL like smtps://USER@HOST, or smtp://USER@HOST:587 for STARTTLS");
}

Result<void> PingUrl(const std::string& url, const std::stop_token& stop) {
  CurlHandle handle;
  handle.Begin(url, {});
  return Transfer(handle, stop);
}

Result<void> PostJson(const std::string& url, const std::string& body,
                      const std::stop_token& stop) {
  const Slist headers(curl_slist_append(nullptr, "Content-Type: application/json"));
  CurlHandle handle;
  handle.Begin(url, {});
  handle.Set(CURLOPT_HTTPHEADER, headers.get());
  handle.Set(CURLOPT_POSTFIELDS, body.c_str());
  return Transfer(handle, stop);
}

Result<void> SendMail(const MailServer& server, const Mail& mail, const std::stop_token& stop) {
  Slist recipients;
  for (const std::string& address : mail.to)
    recipients.reset(curl_slist_append(recipients.release(), address.c_str()));
  std::string_view rest = mail.text;
  CurlHandle handle;
  handle.Begin(server.url, {});
  handle.Set(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  handle.Set(CURLOPT_USE_SSL, static_cast<long>(TlsFor(server)));
  if (!server.user.empty()) {
    handle.Set(CURLOPT_USERNAME, server.user.c_str());
    handle.Set(CURLOPT_PASSWORD, server.password.c_str());
  }
  handle.Set(CURLOPT_MAIL_FROM, mail.from.c_str());
  handle.Set(CURLOPT_MAIL_RCPT, recipients.get());
  handle.Set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, mail.needs_all_recipients ? 0L : 1L);
  handle.Set(CURLOPT_UPLOAD, 1L);
  handle.Set(CURLOPT_READFUNCTION, &ReadMailText);
  handle.Set(CURLOPT_READDATA, &rest);
  return Transfer(handle, stop);
}

}  // namespace sf
