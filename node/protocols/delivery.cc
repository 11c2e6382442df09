// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/delivery.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "node/base/terminal_text.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/protocols/curl_handle.h"

namespace sf {
namespace {

/// Collects a server's response, in order to quote it.
class Reply {
 public:
  /// Earlier secrets are removed first.
  explicit Reply(std::vector<std::string> secrets) : secrets_(std::move(secrets)) {}

  // These are callbacks of libcurl.
  static std::size_t OnBody(char* bytes, std::size_t /*size*/, std::size_t count, void* reply) {
    constexpr std::size_t kMaxBytes = 16'384;
    std::string& text = static_cast<Reply*>(reply)->text_;
    text.append(bytes, std::min(count, kMaxBytes - text.size()));
    return count;
  }
  static std::size_t OnSmtpLine(char* bytes, std::size_t /*size*/, std::size_t count, void* reply) {
    const std::string_view line(bytes, count);
    std::string& text = static_cast<Reply*>(reply)->text_;
    const bool is_refusal = line.starts_with('4') || line.starts_with('5');
    // All lines of one reply begin with its code.
    if (is_refusal && !text.starts_with(line.substr(0, 3))) text = line;
    return count;
  }

  /// Returns it without secrets and control characters.
  std::string FirstLine() const;

 private:
  const std::vector<std::string> secrets_;
  std::string text_;
};

std::string Reply::FirstLine() const {
  constexpr std::size_t kMaxBytes = 200;
  constexpr std::string_view kMask = "***";
  const std::string_view all = Trimmed(text_);
  std::string masked(all.substr(0, all.find_first_of("\r\n")));
  for (const std::string& secret : secrets_) {
    if (secret.empty()) continue;
    for (std::size_t at = 0; (at = masked.find(secret, at)) != std::string::npos;
         at += kMask.size())
      masked.replace(at, secret.size(), kMask);
  }
  std::string line;
  for (std::string_view rest = masked; !rest.empty();) {
    if (line.size() >= kMaxBytes) return line + "...";
    const auto [code, size] = FirstCharacter(rest).value_or(Utf8Character{' ', 1});
    const bool is_blank = code <= ' ' || code == 0x7f || UnicodeControlLength(rest) > 0;
    line += is_blank ? " " : rest.substr(0, size);
    rest.remove_prefix(size);
  }
  return line;
}

/// A server may echo the path of a URL, or only the token in it. Short parts are mostly words,
/// except for the last one.
std::vector<std::string> SecretsOfUrl(const std::string& url) {
  constexpr std::size_t kMinTokenBytes = 8;
  const auto part = [&](CURLUPart which) { return PartOfUrl(url.c_str(), which); };
  const std::string path = part(CURLUPART_PATH), query = part(CURLUPART_QUERY);
  const std::string password = part(CURLUPART_PASSWORD);
  std::vector<std::string> secrets = {path == "/" ? "" : path, query, password};
  if (!password.empty())
    secrets.push_back(EncodeBase64(Unescaped(part(CURLUPART_USER) + ":" + password)));
  const std::string target = query.empty() ? path : path + "?" + query;
  for (std::size_t begin = 0, end = 0; begin < target.size(); begin = end + 1) {
    end = std::min(target.find_first_of("/?&=", begin), target.size());
    if (end - begin >= kMinTokenBytes || end == target.size())
      secrets.push_back(target.substr(begin, end - begin));
  }
  for (std::size_t i = secrets.size(); i-- > 0;) secrets.push_back(Unescaped(secrets[i]));
  return secrets;
}

/// The password, also as the mechanisms PLAIN and LOGIN send it.
std::vector<std::string> SecretsOfLogin(const MailServer& server) {
  return {EncodeBase64('\0' + server.user + '\0' + server.password), EncodeBase64(server.password),
          server.password};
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

CURLcode Perform(CurlHandle& handle, Reply& reply, const std::stop_token& stop) {
  constexpr long kTimeoutSeconds = 15;
  handle.Set(CURLOPT_TIMEOUT, kTimeoutSeconds);
  handle.Set(CURLOPT_USERAGENT, "shakenfist");
  handle.Set(CURLOPT_WRITEFUNCTION, &Reply::OnBody);
  handle.Set(CURLOPT_WRITEDATA, &reply);
  handle.Set(CURLOPT_XFERINFOFUNCTION, &IsStopped);
  handle.Set(CURLOPT_XFERINFODATA, &stop);
  handle.Set(CURLOPT_NOPROGRESS, 0L);
  return curl_easy_perform(handle.curl);
}

Result<void> OutcomeOf(CURLcode code, const CurlHandle& handle, const Reply& reply) {
  long status = 0;
  curl_easy_getinfo(handle.curl, CURLINFO_RESPONSE_CODE, &status);
  curl_off_t sent_bytes = 0;
  curl_easy_getinfo(handle.curl, CURLINFO_SIZE_UPLOAD_T, &sent_bytes);
  if (code == CURLE_OK && status / 100 == 2) return {};
  const auto fail = [](std::string_view why) { return Fail(Code::kUnavailable, "{}", why); };
  const std::string line = reply.FirstLine();
  const std::string quote = line.empty() ? "" : ": " + line;
  switch (code) {
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR: return fail(handle.Explain(code));
    case CURLE_PEER_FAILED_VERIFICATION:
      return fail("the server's certificate is untrusted, expired, or for another name");
    case CURLE_USE_SSL_FAILED:
      return fail("the server does not offer STARTTLS, which is required to log in");
    case CURLE_LOGIN_DENIED:
      if (status / 100 == 2) return fail("the server offers no login by PLAIN, LOGIN or CRAM-MD5");
      return fail("the server refused the login" + quote);
    case CURLE_OPERATION_TIMEDOUT:
      if (sent_bytes > 0)
        return WithUnknownOutcome(fail("the server did not confirm the message in time"));
      return fail("timed out; check scheme, port and firewall");
    default: break;
  }
  if (code != CURLE_OK && status < 400) return fail(curl_easy_strerror(code));
  return Fail(status == 400 || status == 413 ? Code::kInvalid : Code::kUnavailable,
              "the server responded with status {}{}", status, quote);
}

bool IsTlsOptional(const MailServer& server) {
  return server.user.empty() && OriginOf(server.url).starts_with("smtp:");
}

void SetTlsAndLogin(CurlHandle& handle, const MailServer& server) {
  if (!server.user.empty()) {
    handle.Set(CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_ALL));
    handle.Set(CURLOPT_USERNAME, server.user.c_str());
    handle.Set(CURLOPT_PASSWORD, server.password.c_str());
    // libcurl would prefer Kerberos and NTLM, which Exchange offers, and then fail.
    handle.Set(CURLOPT_LOGIN_OPTIONS, "AUTH=PLAIN;AUTH=LOGIN;AUTH=CRAM-MD5");
  } else if (IsTlsOptional(server)) {
    handle.Set(CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_TRY));
    handle.Set(CURLOPT_SSL_VERIFYPEER, 0L);
    handle.Set(CURLOPT_SSL_VERIFYHOST, 0L);
  }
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
  Reply reply(SecretsOfUrl(url));
  TRY(OutcomeOf(Perform(handle, reply, stop), handle, reply));
  // healthchecks.io responds to the URL of an unknown check with 200.
  if (const std::string line = reply.FirstLine(); line == "OK (not found)")
    return Fail(Code::kNotFound, "the monitor does not know this URL: {}", line);
  return {};
}

Result<void> Post(const std::string& url, std::string_view content_type, const std::string& body,
                  const std::stop_token& stop) {
  const std::string header = fmt::format("Content-Type: {}", content_type);
  const Slist headers(curl_slist_append(nullptr, header.c_str()));
  CurlHandle handle;
  handle.Begin(url, {});
  handle.Set(CURLOPT_HTTPHEADER, headers.get());
  handle.Set(CURLOPT_POSTFIELDS, body.c_str());
  Reply reply(SecretsOfUrl(url));
  return OutcomeOf(Perform(handle, reply, stop), handle, reply);
}

Result<void> SendMail(const MailServer& server, const Mail& mail, const std::stop_token& stop) {
  Slist recipients;
  for (const std::string& address : mail.to)
    recipients.reset(curl_slist_append(recipients.release(), address.c_str()));
  std::string_view rest = mail.text;
  CurlHandle handle;
  handle.Begin(server.url, {});
  handle.Set(CURLOPT_PROTOCOLS_STR, "smtp,smtps");
  SetTlsAndLogin(handle, server);
  handle.Set(CURLOPT_MAIL_FROM, mail.from.c_str());
  handle.Set(CURLOPT_MAIL_RCPT, recipients.get());
  handle.Set(CURLOPT_MAIL_RCPT_ALLLOWFAILS, mail.needs_all_recipients ? 0L : 1L);
  handle.Set(CURLOPT_UPLOAD, 1L);
  handle.Set(CURLOPT_READFUNCTION, &ReadMailText);
  handle.Set(CURLOPT_READDATA, &rest);
  Reply reply(SecretsOfLogin(server));
  handle.Set(CURLOPT_HEADERFUNCTION, &Reply::OnSmtpLine);
  handle.Set(CURLOPT_HEADERDATA, &reply);
  CURLcode code = Perform(handle, reply, stop);
  if (code == CURLE_SSL_CONNECT_ERROR && IsTlsOptional(server)) {
    handle.Set(CURLOPT_USE_SSL, static_cast<long>(CURLUSESSL_NONE));
    code = Perform(handle, reply, stop);
  }
  return OutcomeOf(code, handle, reply);
}

}  // namespace sf
