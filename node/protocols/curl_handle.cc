// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/curl_handle.h"

#include <system_error>

#include "node/base/text.h"

namespace sf {
namespace {

CURL* NewHandle() {
  static const CURLcode initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
  SF_CHECK(initialised == CURLE_OK);
  CURL* const curl = curl_easy_init();
  SF_CHECK(curl != nullptr);
  return curl;
}

}  // namespace

std::string PartOfUrl(const char* url, CURLUPart part) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  char* text = nullptr;
  if (!parsed || curl_url_set(parsed.get(), CURLUPART_URL, url, 0) != CURLUE_OK ||
      curl_url_get(parsed.get(), part, &text, 0) != CURLUE_OK) {
    return {};
  }
  const std::unique_ptr<char, decltype(&curl_free)> owner(text, &curl_free);
  return text;
}

CurlHandle::CurlHandle() : curl(NewHandle()) {}

CurlHandle::~CurlHandle() { curl_easy_cleanup(curl); }

void CurlHandle::Begin(const std::string& url, const HttpTrust& trust) {
  curl_easy_reset(curl);
  detail_ = {};
  Set(CURLOPT_ERRORBUFFER, detail_.data());
  Set(CURLOPT_NOSIGNAL, 1L);  // Otherwise its timeouts use SIGALRM, which is not per thread.
  Set(CURLOPT_URL, url.c_str());
  Set(CURLOPT_PROTOCOLS_STR, "http,https");
  Set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);  // those of a proxy
  Trust(trust);
}

void CurlHandle::Trust(const HttpTrust& trust) {
  if (!trust.public_key.empty()) {
    Set(CURLOPT_PINNEDPUBLICKEY, trust.public_key.c_str());
    Set(CURLOPT_SSL_VERIFYPEER, 0L);
    Set(CURLOPT_SSL_VERIFYHOST, 0L);
    return;
  }
  if (trust.authorities.empty()) return;
  curl_blob authorities = {const_cast<char*>(trust.authorities.data()), trust.authorities.size(),
                           CURL_BLOB_NOCOPY};
  Set(CURLOPT_CAINFO_BLOB, &authorities);
  // By default, libcurl also uses the folder with the system's authorities.
  if (!trust.also_system) Set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
}

std::string CurlHandle::Explain(CURLcode code, int redirects) const {
  const std::string_view detail = detail_.data();
  if (const long status = Info(CURLINFO_HTTP_CONNECTCODE); status >= 300)
    return fmt::format("the proxy responded to CONNECT with status {}", status);
  switch (code) {
    case CURLE_COULDNT_RESOLVE_HOST: return "cannot resolve the host name";
    case CURLE_COULDNT_RESOLVE_PROXY:
      return "the proxy's URL is invalid, or its host name cannot be resolved";
    case CURLE_COULDNT_CONNECT: {
      const auto error = static_cast<int>(Info(CURLINFO_OS_ERRNO));
      if (error == 0) return "cannot connect to the server or the proxy";
      return "cannot connect: " + std::generic_category().message(error);
    }
    case CURLE_OPERATION_TIMEDOUT: return "timed out";
    case CURLE_SSL_CONNECT_ERROR: return "the TLS handshake failed; check scheme and port";
    case CURLE_UNSUPPORTED_PROTOCOL:
      return "the URL or a redirect uses a protocol other than http or https";
    case CURLE_TOO_MANY_REDIRECTS: return fmt::format("more than {} redirects", redirects);
    case CURLE_PEER_FAILED_VERIFICATION:
      if (Info(CURLINFO_PROXY_SSL_VERIFYRESULT) != 0)
        return "the proxy's certificate is not trusted here";
      // This detail is only about the certificate of the server that the caller has named.
      return fmt::format("its certificate is not trusted here: {}", Trimmed(detail));
    case CURLE_SSL_CACERT_BADFILE: return "cannot read the CA certificates";
    case CURLE_SSL_PINNEDPUBKEYNOTMATCH:
      return "the server's public key does not match the expected one";
    case CURLE_PARTIAL_FILE:
      return "the server closed the connection before the response was complete";
    case CURLE_GOT_NOTHING: return "the server closed the connection without a response";
    case CURLE_SEND_ERROR:
      return "the server closed the connection, or the network failed, during the request";
    case CURLE_ABORTED_BY_CALLBACK: return "cancelled";
    default: break;
  }
  // libcurl 7.88 asks for the peer's address after the handshake, and reports only its first error.
  if (detail.starts_with("getpeername() failed"))
    return "the server closed the connection before the request was sent";
  return curl_easy_strerror(code);
}

long CurlHandle::Info(CURLINFO which) const {
  long value = 0;
  curl_easy_getinfo(curl, which, &value);
  return value;
}

Code CurlHandle::ToCode(CURLcode code) {
  switch (code) {
    case CURLE_URL_MALFORMAT:
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_TOO_MANY_REDIRECTS:
    case CURLE_SSL_CACERT_BADFILE:
    case CURLE_SSL_PINNEDPUBKEYNOTMATCH:
    case CURLE_PEER_FAILED_VERIFICATION: return Code::kInvalid;
    case CURLE_OPERATION_TIMEDOUT: return Code::kTimeout;
    case CURLE_OUT_OF_MEMORY: return Code::kInternal;
    default: return Code::kUnavailable;
  }
}

}  // namespace sf
