// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

// One-way messages to an operator's servers. An error quotes the first line of a refusal, without
// the secrets of the URL or the login. Each attempt blocks for at most 15 s. If the message was
// sent by then, the error has outcome_unknown.
namespace sf {

struct MailServer {
  std::string url = {};  ///< smtp:// or smtps://, without the login
  std::string user = {};
  std::string password = {};
};

struct Mail {
  std::string from;
  std::vector<std::string> to;
  std::string text;                   ///< with its headers, and CRLF
  bool needs_all_recipients = false;  ///< Otherwise it is enough that the server accepts one.
};

/// Returns "scheme://host", or an empty text if `url` is malformed.
std::string OriginOf(const std::string& url);

/// Reads smtp[s]://[USER[:PASSWORD]@]HOST[:PORT]. The login may have @ and %-escapes.
Result<MailServer> ParseMailServer(std::string_view url);

/// Succeeds for a status of 2xx, unless the body says that the monitor does not know the URL.
Result<void> PingUrl(const std::string& url, const std::stop_token& stop);
/// Succeeds for a status of 2xx. kInvalid: the server has refused this body, by a 400 or 413.
Result<void> Post(const std::string& url, std::string_view content_type, const std::string& body,
                  const std::stop_token& stop);

/// smtps:// and a login need TLS with a verified certificate. Otherwise, the mail is encrypted if
/// that works, with any certificate, as between mail servers (RFC 7435).
Result<void> SendMail(const MailServer& server, const Mail& mail, const std::stop_token& stop);

}  // namespace sf
