// SPDX-License-Identifier: Apache-2.0
#include "node/commands/redaction.h"

#include <algorithm>
#include <random>
#include <string>
#include <utility>

#include "node/base/text.h"
#include "tests/catch.h"

namespace sf {
namespace {

TEST_CASE("Redacted: removes each form of secret") {
  const std::pair<const char*, const char*> cases[] = {
      {"at mysql://sf:p@ss@db:3306/sf now", "at mysql://[redacted]@db:3306/[redacted] now"},
      {"smtps://ops:pa/ss@mail.example.org", "smtps://[redacted]"},
      {"url=https://chat.example.org/hooks/abc failed",
       "url=https://chat.example.org/[redacted] failed"},
      {"http://example.org?signature=abc", "http://example.org/[redacted]"},
      {"cannot read /sf:abc@db/sf", "cannot read /sf:[redacted]@db/sf"},
      {"'1G SQL_URL=mysql://sf:two words@db/sf'", "'1G SQL_URL=[redacted]"},
      {"login password=two words\nnext", "login password=[redacted]\nnext"},
      {R"({"protocol":"vnc","password":"abc"})", R"({"protocol":"vnc","password":[redacted])"},
      {R"(body={\"user_data\": \"abc\"})", R"(body={\"user_data\":[redacted])"},
      {"SHAKENFIST_KEY=abc", "SHAKENFIST_KEY=[redacted]"},
      {"sf --key abc status", "sf --key [redacted]"},
      {"wsrep_sst_auth = sf:abc", "wsrep_sst_auth =[redacted]"},
      {"Authorization: Basic abc", "Authorization:[redacted]"},
      {"failed. Query: 'UPDATE cluster SET value = 'abc''", "failed. Query:[redacted]"},
      {"victim: SQL: UPDATE cluster SET value = 'abc'", "victim: SQL:[redacted]"},
      {"ALTER USER sf IDENTIFIED BY 'abc'", "ALTER USER sf IDENTIFIED BY [redacted]"},
      {"-----BEGIN PRIVATE KEY-----\\x0aabc", "-----BEGIN [redacted]"},
      {"join 0123456789abcdef0123456789abcdef@192.0.2.1:13000", "join [redacted]@192.0.2.1:13000"},
      {"Unsupported proxy syntax in 'http://bob:a b@host:9'", "Unsupported proxy [redacted]"},
      {"denied for correct horse.", "denied for [redacted]."},
  };
  for (const auto& [text, expected] : cases) CHECK(Redacted(text, {"correct horse"}) == expected);
}

TEST_CASE("Redacted: removes the logins of an environment's proxies") {
  using namespace std::string_literals;
  const auto secrets = ProxySecretsIn(
      "MAIL=ops@example.org\0http_proxy=http://bob:a b@host:9\0ftp_proxy=open:9\0"
      "ALL_PROXY=ann:two words/@=@host\0"s);
  CHECK(Redacted("in http://bob:a b@host:9, and two words/@=", secrets) ==
        "in [redacted], and [redacted]");
  CHECK(Redacted("ops@example.org, open:9", secrets) == "ops@example.org, open:9");
}

TEST_CASE("Redacted: keeps what a diagnosis needs") {
  const char* const text = GENERATE(
      "2027-01-04T15:39:52.120+0000 warning instance failed error=no space left on device\n\n",
      "/srv/shakenfist/instances/a97e8ebf-4447-49c5-84bf-e5f734d0d15e/vda.qcow2",
      "LIBVIRT_URI qemu:///system default", "API_TLS_KEY    /srv/node.pem    node.conf:3",
      "https://192.0.2.11:13000 is down", "key ring changed keys=2",
      "dpkg-query: no packages found", "MySQL: cannot connect; to fix it: set SQL_URL",
      "qemuMonitorJSONCheckErrorFull: 0.6.0+20270104153952.560.g1a2b3c4~debian12");
  CHECK(Redacted(text, {"sf"}) == text);
}

TEST_CASE("Redacted: removes random keys in hexadecimal and in base64") {
  std::mt19937 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp): the test must be repeatable
  for (int round = 0; round < 1000; ++round) {
    std::string key(32, '\0');
    std::ranges::generate(key, [&] { return static_cast<char>(random()); });
    CHECK(Redacted("peer " + EncodeBase64(key)) == "peer [redacted]=");
    CHECK(Redacted("/streams/" + HexDigest(key, 16)) == "/streams/[redacted]");
  }
}

}  // namespace
}  // namespace sf
