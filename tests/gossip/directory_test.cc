// SPDX-License-Identifier: Apache-2.0
#include "gossip/directory.h"

#include "gossip/advert_codec.h"
#include "gossip/gossip.h"
#include "tests/catch.h"

namespace sf::gossip {
namespace {

const NodeId kAdvertiser("peer");

Event Advertised(std::uint32_t key, std::string payload, BootId boot = 1) {
  return {.kind = Event::Kind::kAnnounced,
          .said = {.name = kAdvertiser, .address = {}, .boot = boot},
          .item = {.key = key, .version = 1, .payload = std::move(payload)}};
}
Event Of(Event::Kind kind, BootId boot = 1) {
  return {.kind = kind, .said = {.name = kAdvertiser, .address = {}, .boot = boot}};
}

/// A node that announces `advert` to a directory.
struct Author {
  AdvertWriter writer;
  bool Say(const Advert& advert, Directory& directory) {
    bool changed = false;
    for (const AdvertWriter::Change& change : writer.Update(advert)) {
      changed |= directory.On(Advertised(change.key, change.payload));
    }
    return changed;
  }
};

Advert Some() {
  Advert advert;
  advert.identity = {.version = "1", .api_port = 13000, .mesh_ip = 5, .zone = "z"};
  advert.role = {.highest = {.term = 2, .holder = kAdvertiser}, .ready = true};
  advert.capacity.instances = 2;
  advert.images = {7, 0xffffffff};
  return advert;
}

TEST_CASE("Directory: shows the latest advert of each node") {
  Directory directory;
  Author author;
  CHECK(directory.Find(kAdvertiser) == nullptr);
  Advert advert = Some();
  CHECK(author.Say(advert, directory));
  CHECK(*directory.Find(kAdvertiser) == advert);

  advert.images = {8};
  advert.capacity.instances = 3;
  advert.role.highest.term = 9;
  CHECK(author.Say(advert, directory));
  CHECK(*directory.Find(kAdvertiser) == advert);

  CHECK(author.Say({}, directory));
  CHECK(*directory.Find(kAdvertiser) == Advert{});
}

TEST_CASE("Directory: a restarted node has announced nothing") {
  Directory directory;
  Author author;
  (void)author.Say(Some(), directory);
  CHECK_FALSE(directory.On(Of(Event::Kind::kSuspected)));
  CHECK_FALSE(directory.On(Of(Event::Kind::kRecovered)));
  CHECK_FALSE(directory.On(Of(Event::Kind::kLeft)));
  CHECK(directory.Find(kAdvertiser) != nullptr);
  CHECK(directory.On(Of(Event::Kind::kRestarted, 2)));
  CHECK(directory.Find(kAdvertiser) == nullptr);

  // Even if its first news in that life is an item.
  (void)directory.On(
      Advertised(kRoleKey, EncodeItem(Role{.highest = {.term = 3, .holder = {}}}), 2));
  (void)directory.On(Advertised(kIdentityKey, EncodeItem(Some().identity), 3));
  CHECK(directory.Find(kAdvertiser)->role == Role{});
  CHECK(directory.On(Of(Event::Kind::kForgotten, 3)));
  CHECK(directory.adverts().empty());
}

TEST_CASE("Directory: malformed items are counted, and unknown ones are ignored") {
  Directory directory;
  Author author;
  (void)author.Say(Some(), directory);
  CHECK_FALSE(directory.On(Advertised(kRoleKey, "rubbish")));
  CHECK_FALSE(directory.On(Advertised(kImagesKey, "\x91\xa1x")));
  CHECK(directory.malformed() == 2);
  CHECK_FALSE(directory.On(Advertised(0xffffffff, "rubbish")));
  CHECK(directory.malformed() == 2);
  CHECK(*directory.Find(kAdvertiser) == Some());
}

}  // namespace
}  // namespace sf::gossip
