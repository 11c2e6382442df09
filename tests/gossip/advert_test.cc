// SPDX-License-Identifier: Apache-2.0
#include "gossip/advert.h"

#include "gossip/advert_codec.h"
#include "gossip/codec.h"
#include "tests/catch.h"

namespace sf::gossip {
namespace {

Advert Busy() {
  Advert advert;
  advert.identity = {.version = "0.1.0",
                     .api_port = 13000,
                     .mesh_ip = 0x0a000001,
                     .zone = "east",
                     .api_tls = true};
  advert.capacity = {.limit = {64, 262144, 4000}, .used = {50, 102400, 1000}, .instances = 23};
  advert.role = {.highest = {.term = 7, .holder = NodeId("node-12.example")}, .ready = true};
  return advert;
}

TEST_CASE("AdvertWriter: unchanged items are not announced again") {
  AdvertWriter writer;
  CHECK_FALSE(writer.Update(Busy()).empty());
  CHECK(writer.Update(Busy()).empty());
}

TEST_CASE("AdvertWriter: one change is announced by one item") {
  AdvertWriter writer;
  Advert advert = Busy();
  (void)writer.Update(advert);

  advert.role.ready = false;
  CHECK(writer.Update(advert).size() == 1);
  ++advert.capacity.instances;
  CHECK(writer.Update(advert).size() == 1);
  advert.images.insert(ImageMark("http://images.example/a.qcow2"));
  CHECK(writer.Update(advert).size() == 1);
}

TEST_CASE("AdvertWriter: anything over the limits is left out, and every item fits") {
  Advert advert = Busy();
  advert.identity.zone = std::string(3000, 'z') + "\n";
  advert.identity.version = "\x1b[2J";
  for (std::uint32_t i = 0; i < 2 * kMaxImages; ++i) advert.images.insert(0xff000000 + i);
  AdvertWriter writer;
  const auto changes = writer.Update(advert);
  CHECK(changes.size() == 4);
  for (const AdvertWriter::Change& change : changes) {
    REQUIRE(change.payload.size() <= kMaxPayload);
  }
  Identity identity;
  REQUIRE(DecodeItem(changes[1].payload, identity));
  CHECK(identity.zone == std::string(kMaxText, 'z'));
  CHECK(identity.version == "?[2J");
}

TEST_CASE("Advert items: each one decodes to what was encoded") {
  const Advert advert = Busy();
  Identity identity;
  Capacity capacity;
  Role role;
  MarkItem marks;
  CHECK(DecodeItem(EncodeItem(advert.identity), identity));
  CHECK(DecodeItem(EncodeItem(advert.capacity), capacity));
  CHECK(DecodeItem(EncodeItem(advert.role), role));
  CHECK(DecodeItem(EncodeItem(MarkItem{1, 70000, 0xffffffff}), marks));
  CHECK(identity == advert.identity);
  CHECK(capacity == advert.capacity);
  CHECK(role == advert.role);
  CHECK(marks == MarkItem{1, 70000, 0xffffffff});
}

TEST_CASE("ImageMark: URLs with the same checksum have the same mark") {
  CHECK(ImageMark("http://a.example/x") != ImageMark("http://a.example/y"));
  CHECK(ImageMark("http://a.example/x#sha256=00ff") == ImageMark("https://b.example/#sha256=00ff"));
  CHECK(ImageMark("http://a.example/x#sha256=00ff") != ImageMark("http://a.example/x"));
  STATIC_REQUIRE(ImageMark("http://a.example/x") == 0x3a5fa3f1);  // the same in all releases
}

TEST_CASE("Advert items: negative and extreme amounts are preserved") {
  const Capacity extreme = {.limit = {-1, INT64_MAX, INT64_MIN}, .used = {-200, -40000, 0}};
  Capacity read;
  REQUIRE(DecodeItem(EncodeItem(extreme), read));
  CHECK(read == extreme);
}

TEST_CASE("Advert items: fields added by a newer node are ignored") {
  // ["1.0", 13000, 1, "", true, {"new": [1]}]
  const std::string newer = {
      "\x96\xa3"
      "1.0\xcd\x32\xc8\x01\xa0\xc3\x81\xa3new\x91\x01"};
  Identity identity;
  REQUIRE(DecodeItem(newer, identity));
  CHECK(identity.version == "1.0");
  CHECK(identity.api_port == 13000);
  CHECK(identity.api_tls);
}

TEST_CASE("Advert items: a node announces that it cannot build") {
  Capacity read;
  REQUIRE(DecodeItem(EncodeItem(Capacity{.limit = {}, .used = {}, .can_build = false}), read));
  CHECK_FALSE(read.can_build);
}

TEST_CASE("Advert items: malformed ones are refused and change nothing") {
  Role role = {.highest = {.term = 3, .holder = NodeId("a")}, .ready = true};
  const Role before = role;
  const std::string good = EncodeItem(before);
  for (std::size_t length = 0; length < good.size(); ++length) {
    CHECK_FALSE(DecodeItem(std::string_view(good).substr(0, length), role));
  }
  CHECK_FALSE(DecodeItem(good + "x", role));
  CHECK_FALSE(DecodeItem("\x94\x01\xa1n\x01\x01", role));     // 1 is not a boolean
  CHECK_FALSE(DecodeItem("\x94\xff\xa1n\xc3\x01", role));     // a negative term
  CHECK_FALSE(DecodeItem("\x94\x01\xa1\x1b\xc3\x01", role));  // a name with an escape character
  CHECK_FALSE(DecodeItem("\x93\x01\xa1n\xc3", role));         // a field is missing
  CHECK_FALSE(DecodeItem("\xdd\xff\xff\xff\xff", role));      // 4 billion fields
  // a term above the maximum
  CHECK_FALSE(DecodeItem("\x94\xcf\xff\xff\xff\xff\xff\xff\xff\xff\xa1n\xc3\x01", role));
  CHECK_FALSE(DecodeItem(std::string(900, '\x91'), role));  // nested too deeply
  CHECK(role == before);
  Identity identity;
  using std::string_view_literals::operator""sv;
  CHECK(DecodeItem("\x95\xa1v\xce\x00\x00\xff\xff\x01\xa0\xc3"sv, identity));
  CHECK_FALSE(DecodeItem("\x95\xa1v\xce\x00\x01\x00\x00\x01\xa0\xc3"sv, identity));  // port 65536
}

}  // namespace
}  // namespace sf::gossip
