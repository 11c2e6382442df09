// SPDX-License-Identifier: Apache-2.0
#include "node/notify/message.h"

#include <string>

#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/notify/channels.h"
#include "tests/catch.h"

namespace sf::notify {
namespace {

using Catch::Matchers::Contains;

TEST_CASE("Defanged: leaves no mention, link, markup or second line") {
  CHECK(Defanged("n1: 0.5 GB in /srv/größe.img") == "n1: 0.5 GB in /srv/größe.img");
  CHECK(Defanged("`@all <!channel>\r\nBcc: x\xff") == "'(at)all (!channel)  Bcc: x ");
  CHECK(Defanged("https://a.example/b or www.a.example") ==
        "https[:]//a[.]example/b or www[.]a[.]example");
  CHECK(!Defanged("http://a/b?signature=secret").contains("secret"));
  std::string accents = "x";
  for (int i = 0; i < 1000; ++i) accents += "é";
  CHECK(Defanged(accents).size() < 410);
  CHECK_FALSE(FindBadUtf8(Defanged(accents)));
}

TEST_CASE("TextOf: a long message loses its remedies, its causes, and then its last lines") {
  Message message;
  for (const char* const name : {"DiskReserve", "NodeSilent"})
    message.started.push_back({name, "n1", std::string(200, 'x')});
  const auto text_within = [&](std::size_t bytes) {
    std::string text = TextOf(message, {"lab", "n2"}, Markup::kChat, bytes);
    CHECK(text.size() <= bytes);
    CHECK(text.ends_with("\nSent by node n2. `sf status` shows the current state.\n"));
    return text;
  };
  CHECK_THAT(text_within(900), Contains("x`\n  Start the machine"));
  CHECK_THAT(text_within(600), Contains("x`\n- DiskReserve: `n1: x"));
  CHECK_THAT(text_within(300), Contains("- NodeSilent: `n1: ...`\n- DiskReserve: `n1: ...`\n"));
  CHECK_THAT(text_within(140), Contains("- NodeSilent: `n1: ...`\n- and more\n"));
}

TEST_CASE("FormatNeededBy: knows the URLs that name their service") {
  using enum Webhook::Format;
  CHECK(FormatNeededBy("https://discord.com/api/webhooks/1/x") == kDiscord);
  CHECK(FormatNeededBy("https://ptb.DiscordApp.com/api/webhooks/1/x?wait=true") == kDiscord);
  CHECK(FormatNeededBy("https://prod-1.westus.logic.azure.com:443/workflows/x") == kTeams);
  CHECK(FormatNeededBy("https://x.environment.api.powerplatform.com/powerautomate/x") == kTeams);
  CHECK(FormatNeededBy("https://discord.com/api/webhooks/1/x/slack?wait=true") == kSlack);
  CHECK(FormatNeededBy("https://hooks.slack.com/services/x") == kSlack);
  CHECK(FormatNeededBy("https://ntfy.sh/x") == kText);
  for (const char* const url : {"https://nodiscord.com/x", "https://a.example/discord.com", ""})
    CHECK_FALSE(FormatNeededBy(url));
}

TEST_CASE("ChooseFormat: a URL that names its service sets the format, also if it is stored") {
  using enum Webhook::Format;
  const Webhook teams{.url = "https://x.logic.azure.com/x"};
  CHECK(ChooseFormat(teams, std::nullopt).value() == kTeams);
  CHECK(ChooseFormat(teams, kTeams).value() == kTeams);
  CHECK_THAT(ChooseFormat(teams, kSlack).error().message, Contains("only the format teams"));
  CHECK(DecodeTargets(EncodeTargets({.webhook = teams})).webhook.format == kTeams);
  const Webhook own{.url = "https://a.example/x", .format = kGotify};
  CHECK(ChooseFormat(own, std::nullopt).value() == kGotify);
  CHECK(ChooseFormat(own, kText).value() == kText);
}

TEST_CASE("DecodeTargets: reads the setting of 57e6b11d, and ignores a format that it lacks") {
  const Targets targets = DecodeTargets(
      R"({"heartbeat":"","recipients":[],"smtp_password":"","smtp_url":"","smtp_user":"",)"
      R"("webhook":"http://a"})");
  CHECK(targets.webhook.format == Webhook::Format::kSlack);
  CHECK(ChannelsOf(targets).at(0).id == HexDigest("webhookhttp://a", 16));
  CHECK(ChannelsOf(DecodeTargets(R"({"format":"fax","fax_webhook":"http://a"})")).empty());
}

TEST_CASE("ParseMailServer: a login may be an address, and a password have any character") {
  const MailServer server = ParseMailServer("smtp://me@example.org:p@s/s:%25#@mail:587").value();
  CHECK(server.url == "smtp://mail:587");
  CHECK(server.user == "me@example.org");
  CHECK(server.password == "p@s/s:%#");
  CHECK(ParseMailServer("smtps://[::1]").value().user.empty());
  for (const char* const url : {"", "mail:25", "me@mail", "https://mail", "smtp://me@"})
    CHECK_FALSE(ParseMailServer(url));
}

}  // namespace
}  // namespace sf::notify
