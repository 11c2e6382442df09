// SPDX-License-Identifier: Apache-2.0
#include <fmt/ranges.h>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/cli/args/verb.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/keys.h"
#include "node/types/endpoints/service.h"
#include "node/types/endpoints/sso.h"

namespace sf::cli {
namespace {

/// Without API_PUBLIC_CERT, the nodes do not know the name under which people open the page.
Result<void> CompleteRedirectUrls(ApiClient& client, const Arguments& /*given*/,
                                  std::string& response) {
  auto sso = TRY(ParseAnswer<SsoView>(response));
  if (!sso.issuer) {
    response.clear();
    return Fail(Code::kNotFound, "single sign-on is not set up; see sf sso set --help");
  }
  if (!sso.redirect_urls.empty()) return {};
  const bool is_local = !client.settings().local.empty() && !client.nodes().empty();
  sso.redirect_urls = {(is_local ? client.nodes().front() : client.settings().url) +
                       std::string(endpoints::kGetWebPage.path)};
  if (!sso.redirect_urls.front().starts_with("https:"))
    Hint("single sign-on needs HTTPS, so register the URL under which a proxy serves the page");
  response = JsonText(ToApi(sso));
  return {};
}

Verb ShowingProvider(Verb verb) {
  verb.view = Record({{"Issuer", &SsoView::issuer},
                      {"Client ID", &SsoView::client_id},
                      {"Email claim", &SsoView::email_claim, Format::kOptional},
                      {"Redirect URLs", &SsoView::redirect_urls}});
  verb.finish = &CompleteRedirectUrls;
  return verb;
}

Result<nlohmann::json> RequireClient(const Arguments& given) {
  if (Has(given, "client-id") && Has(given, "client-secret")) return nlohmann::json::object();
  return Fail(Code::kInvalid, "--client-id and --client-secret are required");
}

Verb SetProviderVerb() {
  return ShowingProvider(MakeVerb(
      "set", endpoints::kSetSso,
      "Set the OpenID Connect provider, and print the redirect URLs to register there.",
      "set https://id.example.edu/realms/uni --client-id sf --client-secret -", Nothing(),
      {{"issuer", "the provider's https:// URL", &SsoRequest::issuer},
       {"--client-id ID", "the cluster's ID at the provider", &SsoRequest::client_id},
       {"--client-secret SECRET", "its secret, or - to read it from standard input",
        &SsoRequest::client_secret, Type::kSecret},
       MayBeEmpty(
           {"--email-claim NAME",
            "claim with the address, which users must be unable to edit; '' for email, if the "
            "provider has verified it (default: that, or unchanged for the same issuer)",
            &SsoRequest::email_claim})},
      &RequireClient));
}

Result<Outcome> RemoveUser(ApiClient& client, const Arguments& given, Style style) {
  const std::string email = Lowered(Text(given, "email"));
  const std::string response = TRY(SendKeyDeletion(client, given, endpoints::kRemoveUser, {email}));
  const auto removal = TRY(ParseAnswer<UserRemovalView>(response));
  std::vector<std::string> lines = DescribeGrants(removal, email);
  lines.insert(lines.begin(),
               removal.namespaces.empty()
                   ? fmt::format("{} is not in any namespace", email)
                   : fmt::format("Removed {} from {}", email, fmt::join(removal.namespaces, ", ")));
  return Outcome{Render(Lines(), style, style == Style::kJson ? response : JsonText(lines))};
}

Verb RemoveUserVerb() {
  Verb verb = MakeVerb(
      "remove-user", endpoints::kRemoveUser,
      "Remove a person from all namespaces. If she has added keys or trusts, say what "
      "becomes of them. Her SSH keys in guests are only listed.",
      "remove-user ann@example.edu", Lines(), WithFlagsForAdded({{"email", "her address"}}));
  verb.run = &RemoveUser;
  return verb;
}

}  // namespace

Noun SsoNoun() {
  return {"sso",
          "Single sign-on with OpenID Connect.",
          nullptr,
          {SetProviderVerb(),
           ShowingProvider(
               MakeVerb("show", endpoints::kGetSso, "Show the provider.", "show", Nothing())),
           MakeVerb("unset", endpoints::kUnsetSso,
                    "Turn off single sign-on. People are logged out, but stay invited.", "unset",
                    Nothing()),
           RemoveUserVerb()}};
}

}  // namespace sf::cli
