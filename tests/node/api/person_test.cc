// SPDX-License-Identifier: Apache-2.0
#include "node/model/person.h"

#include "node/types/sso.h"
#include "tests/catch.h"

namespace sf {

TEST_CASE("ReadEmail: an address is read as people paste it") {
  for (const char* typed :
       {"ann@example.edu", " Ann@Example.EDU\r\n", "\uFEFFann@example.edu\u00A0"}) {
    CAPTURE(typed);
    CHECK(ReadEmail(typed).value() == "ann@example.edu");
  }
  CHECK(ReadEmail("O'Brien+lab@example.edu").value() == "o'brien+lab@example.edu");
}

TEST_CASE("ReadEmail: no other text becomes the name of a person") {
  for (const char* typed : {"", "ann", "@example.edu", "ann@", "a@b@c", "ann @example.edu", "a/b@c",
                            "Ann <ann@example.edu>", "\u212Aim@example.edu"}) {
    CAPTURE(typed);
    CHECK(ReadEmail(typed).error().code == Code::kInvalid);
  }
  CHECK(ReadEmail(std::string(61, 'a') + "@b").has_value());
  CHECK(ReadEmail(std::string(62, 'a') + "@b").error().message.ends_with("than 63 characters"));
}

TEST_CASE("SsoProvider: a link fits one account of one issuer") {
  const SsoProvider one{.issuer = "https://one.example"};
  const SsoProvider other{.issuer = "https://other.example"};
  CHECK(one.LinkTo("ann") != one.LinkTo("Ann"));
  CHECK(one.HasLinked(one.LinkTo("ann")));
  CHECK_FALSE(other.HasLinked(one.LinkTo("ann")));
  CHECK_FALSE(one.HasLinked(""));
  CHECK(one.LinkTo(std::string(255, 'x')).size() <= 128);  // the column of a key's hash
}

TEST_CASE("NamespaceOfLoginToken: a key is no login token") {
  CHECK(NamespaceOfLoginToken("sso:net101.ann:eyJhbGciOi.x.y") == "net101.ann");
  for (const char* key : {"", "sso:", "sso:my long secret", "sso::eyJ", "team:eyJhbGciOi"}) {
    CAPTURE(key);
    CHECK(NamespaceOfLoginToken(key).empty());
  }
}

}  // namespace sf
