// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/invitation.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <string>

#include "node/base/fingerprint.h"
#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/cli/client.h"
#include "node/cli/output/view_parts.h"
#include "node/cli/verbs/login.h"
#include "node/cli/verbs/quota_flags.h"
#include "node/types/endpoints/namespaces.h"
#include "node/types/endpoints/service.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// The authorities whose fingerprint a new user needs. The system's authorities need none.
Result<std::string> AuthoritiesToPin(ApiClient& client) {
  TRY(client.Connect());
  const Settings& settings = client.settings();
  const auto is_https = [](const std::string& url) { return url.starts_with("https:"); };
  // With --local, only the node knows whether the cluster has authorities of its own.
  const bool may_have = settings.local.empty() ? !settings.authorities.empty()
                                               : std::ranges::all_of(client.nodes(), is_https);
  if (!may_have) return "";
  return client.Call(endpoints::kGetAuthority);
}

Result<std::string> MakeInvitation(ApiClient& client, const std::string& name,
                                   const InvitationRequest& request, const json& limits) {
  json body = ToApi(request, Spelling::kShortest);
  // They may have nulls, which the request's type cannot hold.
  if (!limits.empty()) body[KeyOf(&InvitationRequest::limits)] = limits;
  auto made = client.CallForText(endpoints::kInvite, {name}, std::move(body));
  if (made || made.error().code != Code::kNotFound || request.parent || !made.error().field.empty())
    return made;
  return Fail(Code::kUnauthorized, "only the system namespace may do this");
}

std::string DescribeReach(const InvitationView& made) {
  if (made.reach.is_null()) return "";
  return fmt::format(
      "\nGuests of {} may reach: {}. An administrator can change that with sf namespace reach.\n",
      made.name_space, ReachInWords(made.reach));
}

std::string DescribeDefaultQuota(const InvitationView& made) {
  const std::string amounts = AmountsInWords(DefaultQuotaIn(made));
  if (amounts.empty()) return "";
  return fmt::format(
      "\n{} may use half of the cluster, now {}. An administrator can change that "
      "with sf namespace limit.\n",
      made.name_space, amounts);
}

Result<Outcome> Invite(ApiClient& client, const Arguments& given, Style style) {
  constexpr std::size_t kShownUrls = 3;
  const std::string& name = Text(given, "namespace");
  InvitationRequest request;
  if (Has(given, "keyname")) request.key_name = Text(given, "keyname");
  if (Has(given, "email")) request.email = Text(given, "email");
  request.replace = Has(given, "replace");
  if (Has(given, "read-only") || Has(given, Negated("read-only")))
    request.read_only = Has(given, "read-only");
  if (Has(given, "expires"))
    request.expires_in = TRY(Lifetime("--expires", Text(given, "expires")));
  if (Has(given, "parent")) request.parent = Text(given, "parent");
  const json limits = TRY(AmountsOf(given));
  TRY(ReadRequest<LimitsRequest>(limits));
  const std::string authorities = TRY(AuthoritiesToPin(client));
  const std::string answer = TRY(MakeInvitation(client, name, request, limits));
  const auto made = TRY(ParseAnswer<InvitationView>(answer));

  auto urls = AllUrls(client.settings(), client.nodes());
  // A loopback address is of no use on another machine.
  if (!client.nodes().empty() && (urls[0].contains("//localhost") || urls[0].contains("//127.")))
    urls = client.nodes();
  if (made.public_url) {
    std::erase(urls, *made.public_url);
    urls.insert(urls.begin(), *made.public_url);
  }
  urls.resize(std::min(urls.size(), kShownUrls));
  std::string line = fmt::format("sf login {}", fmt::join(urls, ","));
  std::string link = urls[0] + std::string(endpoints::kGetWebPage.path);
  if (made.key) {
    line += fmt::format(" --namespace {} --key {}", name, *made.key);
    // Browsers send no fragment, so the key reaches no log of a proxy.
    link += fmt::format("#/login/{}/{}", PercentEncoded(name), *made.key);
  }
  if (!authorities.empty()) line += " --fingerprint " + FingerprintOf(authorities);
  if (style == Style::kJson) {
    json shown = json::parse(answer);
    shown.update({{"link", link}, {"command", line}});
    return Outcome{Render(Json(), style, JsonText(shown))};
  }
  if (Has(given, "link")) return Outcome{link + '\n'};
  if (style.columns == 0) return Outcome{line + '\n'};
  const std::string heading =
      made.email ? fmt::format("{} can now log in to {} with single sign-on.", *made.email, name)
                 : fmt::format("Send these to {} securely, as you would a password.", name);
  return Outcome{fmt::format("{}\n\nIn a browser:\n  {}\n\nIn a terminal:\n  {}\n{}", heading, link,
                             line, DescribeReach(made) + DescribeDefaultQuota(made))};
}

}  // namespace

Verb InviteVerb() {
  Verb verb = MakeVerb(
      "invite", endpoints::kInvite,
      "Create a key or invite a person, and create the namespace if needed. Print a login link and "
      "command (only the command "
      "when piped). A quota can be set only for a new namespace.",
      "invite ann", Lines(),
      WithQuotaFlags(
          {{"namespace", "its name"},
           {"--link", "print only the link to the web page", {}, Type::kSwitch},
           {"--keyname NAME",
            "name of the key; required if another namespace already has one (default: invited- "
            "followed by digits)"},
           {"--email ADDRESS",
            "invite this person, who logs in with single sign-on instead of a key"},
           {"--replace",
            "with --keyname: replace the key if it exists; with --email: end her sessions",
            {},
            Type::kSwitch},
           {"--read-only",
            "the key sees state, but no contents, and changes nothing",
            {},
            Type::kSwitch},
           {"--expires DURATION", "expire the key after this time: 12h, 30d",
            &KeyRights::expires_in, Type::kSeconds},
           {"--parent NAMESPACE", kParentHelp}}));
  verb.run = &Invite;
  return verb;
}

}  // namespace sf::cli
