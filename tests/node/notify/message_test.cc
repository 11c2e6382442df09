// SPDX-License-Identifier: Apache-2.0
#include "node/notify/message.h"

#include <string>

#include "node/base/text_encoding.h"
#include "node/notify/channels.h"
#include "tests/catch.h"

namespace sf::notify {
namespace {

TEST_CASE("Defanged: leaves no mention, link, markup or second line") {
  CHECK(Defanged("n1: 0.5 GB in /srv/größe.img") == "n1: 0.5 GB in /srv/größe.img");
  CHECK(Defanged("`@all <!channel>\r\nBcc: x\xff") == "'(at)all (!channel)  Bcc: x ");
  CHECK(Defanged("https://a.example/b or www.a.example") ==
        "https[:]//a[.]example/b or www[.]a[.]example");
  CHECK(Defanged("http://a/b?signature=secret").find("secret") == std::string::npos);
  std::string accents = "x";
  for (int i = 0; i < 1000; ++i) accents += "é";
  CHECK(Defanged(accents).size() < 410);
  CHECK_FALSE(FindBadUtf8(Defanged(accents)));
}

TEST_CASE("TextOf: a long message is cut between two lines") {
  Message message;
  for (int i = 0; i < 100; ++i)
    message.started.push_back({"Fault" + std::to_string(i), "n1", std::string(400, 'x')});
  const std::string text = TextOf(message, {"lab", "n2"}, Markup::kChat);
  CHECK(text.starts_with("Shaken Fist lab: 100 new problems\n\nNew:\n- Fault0: `n1: xxx"));
  CHECK(text.find("x`\n- and more\n\nSent by node n2.") < 16'000);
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
