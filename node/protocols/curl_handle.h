// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <curl/curl.h>

#include <array>
#include <memory>
#include <string>

#include "node/base/check.h"
#include "node/protocols/http_client.h"

namespace sf {

struct FreeSlist {
  void operator()(curl_slist* list) const { curl_slist_free_all(list); }
};
using Slist = std::unique_ptr<curl_slist, FreeSlist>;

/// Returns a part of `url` as libcurl parses it, or an empty text.
std::string PartOfUrl(const char* url, CURLUPart part);

/// A handle of libcurl, with the options that all of our exchanges have in common. Only for
/// this directory.
class CurlHandle {
 public:
  CurlHandle();
  ~CurlHandle();
  CurlHandle(const CurlHandle&) = delete;
  CurlHandle& operator=(const CurlHandle&) = delete;

  template <class Value>
  void Set(CURLoption option, Value value) {
    // This fails only if libcurl was built without the option, which no caller can repair.
    SF_CHECK(curl_easy_setopt(curl, option, value) == CURLE_OK);
  }

  /// Resets the options, and keeps connections. `url` and `trust` must exist until the exchange is
  /// over.
  void Begin(const std::string& url, const HttpTrust& trust);

  /// Why an exchange failed. `redirects`: how many it could follow. Tenants may read the result,
  /// so it avoids libcurl's detailed message, which can quote a proxy's URL with its password.
  std::string Explain(CURLcode code, int redirects = 0) const;
  static Code ToCode(CURLcode code);

  CURL* const curl;

 private:
  void Trust(const HttpTrust& trust);
  long Info(CURLINFO which) const;

  std::array<char, CURL_ERROR_SIZE> detail_ = {};
};

}  // namespace sf
