// SPDX-License-Identifier: Apache-2.0
// /, /ui and /openapi.json: texts for people, which need no key.
#include <fmt/format.h>
#include <sodium.h>

#include <array>
#include <span>
#include <string>

#include "node/api/openapi/openapi.h"
#include "node/api/resources.h"
#include "node/api/routes/dashboard.h"
#include "node/base/text.h"
#include "node/types/endpoints/service.h"

namespace sf::api::pages {
namespace {

constexpr std::string_view kStyle = R"css(
  :root { color-scheme: light dark; --ink: #1c1c1e; --paper: #fbfaf8; --soft: #6b6a67;
          --box: #f0eeea; --accent: #b3261e; }
  @media (prefers-color-scheme: dark) {
    :root { --ink: #ecebe8; --paper: #161615; --soft: #9c9a95; --box: #232220; --accent: #ff8a80; }
  }
  body { max-width: 44rem; margin: 3rem auto; padding: 0 1.25rem; color: var(--ink);
         background: var(--paper); font: 1rem/1.6 system-ui, sans-serif; }
  h1 { font-size: 1.7rem; margin-bottom: .25rem; }
  h2 { font-size: 1.05rem; margin-top: 2rem; }
  .soft { color: var(--soft); }
  a { color: var(--accent); }
  pre { background: var(--box); padding: .9rem 1.1rem; border-radius: .5rem; overflow-x: auto; }
  pre, code { font: .88rem/1.55 ui-monospace, monospace; }
  ul.what { list-style: none; padding: 0; display: flex; flex-wrap: wrap; gap: .4rem; }
  ul.what li { background: var(--box); border-radius: 1rem; padding: .1rem .7rem;
               font: .82rem/1.7 ui-monospace, monospace; }
)css";

constexpr std::string_view kBegin = R"html(
</style>
</head>
<body>
<h1>Shaken Fist REST API service</h1>
<p class="soft">A deliberately minimal cloud: virtual machines, their networks and their images, on
however many machines run <code>sf-node</code>. Any node accepts any request.</p>

<h2>Log in</h2>
<p>With a key of your namespace, from any shell:</p>
<pre>url=)html";

// Here stands http or https.

constexpr std::string_view kMiddle = R"html(://this-address:13000
token=$(curl -s $url/auth -d '{"namespace": "team1", "key": "…"}' |
        sed 's/.*"access_token":"\([^"]*\)".*/\1/')
curl -s -H "Authorization: Bearer $token" $url/instances</pre>
<p>or with the command line, which handles the token for you:</p>
<pre>export SHAKENFIST_API_URL=$url
export SHAKENFIST_NAMESPACE=team1 SHAKENFIST_KEY=…
sf network create front 10.0.0.0/24
sf instance create web1 1 256 -d 8@http://example.com/debian.qcow2 -n front
sf instance list</pre>

<h2>Look around</h2>
<ul>
<li><a href="/ui">/ui</a>: the dashboard, to see and do all this in a browser</li>
<li><a href="/openapi.json">/openapi.json</a>: every endpoint, with request and response examples
(OpenAPI 3.1)</li>
<li><a href="/metrics">/metrics</a>: metrics of this node, for Prometheus</li>
</ul>

<h2>Capabilities</h2>
<p class="soft">Clients check for these names:</p>
<ul class="what">
)html";

constexpr std::string_view kEnd = R"html(</ul>
</body>
</html>
)html";

/// The page loads nothing, and with this policy, browsers enforce it: they accept only its own
/// style, and no scripts, frames or forms.
std::string ContentSecurityPolicy() {
  std::array<unsigned char, crypto_hash_sha256_BYTES> digest;
  crypto_hash_sha256(digest.data(), reinterpret_cast<const unsigned char*>(kStyle.data()),
                     kStyle.size());
  return fmt::format(
      "default-src 'none'; style-src 'sha256-{}'; base-uri 'none'; form-action 'none'; "
      "frame-ancestors 'none'",
      EncodeBase64(std::string(digest.begin(), digest.end())));
}

http::Response RootPage(bool https, std::span<const std::string_view> capabilities) {
  http::Response page;
  page.content_type = "text/html; charset=utf-8";
  page.headers = {{"Content-Security-Policy", ContentSecurityPolicy()},
                  {"X-Content-Type-Options", "nosniff"},
                  {"Referrer-Policy", "no-referrer"}};
  page.body =
      "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width\">\n"
      // Clients need a 200 with this text, and some send the Accept header of a browser.
      "<meta http-equiv=\"refresh\" content=\"0; url=ui\">\n"
      "<title>Shaken Fist</title>\n<style>";
  page.body.append(kStyle).append(kBegin.substr(1)).append(https ? "https" : "http");
  page.body += kMiddle;
  for (const std::string_view capability : capabilities) {
    page.body.append("<li>").append(capability).append("</li>\n");
  }
  page.body += kEnd;
  return page;
}

/// Clients search the text of the root page for these, so the list must contain exactly what works
/// here. No other word of the page may be the name of one.
constexpr std::string_view kCapabilities[] = {"agentoperations-crud",
                                              "agentoperations-octal-mode",
                                              "artifact-metadata",
                                              "artifact-upload-types",
                                              "blob-metadata",
                                              "blob-search-by-hash",
                                              "blob-single-checksum",
                                              "events-by-type",
                                              "extra-dns-entries",
                                              "get-instance-namespace",
                                              "get-network-namespace",
                                              "hot-plug-interface",
                                              "instance-agentoperations",
                                              "instance-agentoperations-all",
                                              "instance-execute",
                                              "instance-get",
                                              "instance-put-blob",
                                              "instance-screenshot",
                                              "interface-metadata",
                                              "list-addresses",
                                              "node-get",
                                              "node-metadata",
                                              "node-process-metrics",
                                              "provide-dns",
                                              "route-addresses",
                                              "spice-vdi-console",
                                              "vdi-console-helper"};

Answer Root(Context& api, const Call&) {
  std::vector<std::string_view> all(std::begin(kCapabilities), std::end(kCapabilities));
  if (!api.authorities()->empty()) all.emplace_back("cluster-cacert");
  return RootPage(api.https, all);
}

Answer Page(Context&, const Call& call) {
  static const Dashboard dashboard;
  return call.names.empty() ? dashboard.Page(call.request)
                            : dashboard.File(call.request, call.names[0]);
}

Answer Library(Context& api, const Call& call) {
  return PageLibraries(api.self).File(call.request, call.names.at(0));
}

/// It is no secret, and `sf login` knows it by its fingerprint.
Answer ShowAuthorities(Context& api, const Call&) {
  return http::Response{.body = *api.authorities(), .content_type = "text/plain"};
}

Answer Description(Context&, const Call&) {
  static const std::string text = DescribeApi(AllRoutes());
  return http::Response{.body = text, .compressible = true};
}

}  // namespace

void AddRoutes(RouteTable& table) {
  table.Add(endpoints::kGetHomePage, Root);
  table.Add(endpoints::kGetWebPage, Page);
  table.Add(endpoints::kGetWebPageFile, Page);
  table.Add(endpoints::kGetWebPageLibrary, Library);
  table.Add(endpoints::kGetApiDescription, Description);
  table.Add(endpoints::kGetAuthority, ShowAuthorities);
}

}  // namespace sf::api::pages
