// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/result.h"

// One-way messages to an operator's servers. Certificates are verified. The URLs are secrets, so
// errors quote neither them nor a server's response. Each call blocks for at most 15 s. If the
// message was sent by then, the error has outcome_unknown.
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

/// These succeed for a status of 2xx.
Result<void> PingUrl(const std::string& url, const std::stop_token& stop);
Result<void> PostJson(const std::string& url, const std::string& body, const std::stop_token& stop);

/// A login is sent only with TLS.
Result<void> SendMail(const MailServer& server, const Mail& mail, const std::stop_token& stop);

}  // namespace sf
