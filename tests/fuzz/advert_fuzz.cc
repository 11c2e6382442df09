// SPDX-License-Identifier: Apache-2.0
// Items of other nodes' adverts. A refused item changes nothing, an accepted one is the same after
// encoding and decoding it again, and the directory handles any item under any key.
#include "gossip/advert.h"

#include <iterator>

#include "gossip/advert_codec.h"
#include "gossip/codec.h"
#include "gossip/directory.h"
#include "node/base/check.h"
#include "tests/fuzz/target.h"

namespace sf::fuzz {
namespace {

using namespace gossip;

template <class T>
void TryAs(std::string_view payload) {
  T read;
  if (!DecodeItem(payload, read)) {
    SF_CHECK(read == T());
    return;
  }
  T again;
  SF_CHECK(DecodeItem(EncodeItem(read), again) && again == read);
}

/// Announces pieces of `input` under the known keys, and under unknown ones.
void TryDirectory(std::string_view input) {
  constexpr std::uint32_t kKeys[] = {kIdentityKey, kCapacityKey,   kRoleKey,
                                     kImagesKey,   kImagesKey + 1, ~0u};
  Directory directory;
  std::uint64_t version = 0;
  for (Cutter cut(input); !cut.empty();) {
    Event event = {.kind = Event::Kind::kAnnounced, .said = {}, .item = {}};
    event.said.name = NodeId(cut.Flag() ? "n1" : "n2");
    event.said.boot = 1 + cut.Byte() % 8 / 7;
    if (cut.Byte() % 32 == 0) event.kind = Event::Kind::kForgotten;
    event.item.key = kKeys[cut.Byte() % std::size(kKeys)];
    event.item.version = ++version;
    event.item.payload = cut.Take(cut.Number(2) % (kMaxPayload + 1));
    (void)directory.On(event);
    SF_CHECK(directory.adverts().size() <= 2 && directory.malformed() <= version);
    for (const auto& [node, advert] : directory.adverts()) {
      SF_CHECK(advert.role.highest.term <= directory.highest().term);
      SF_CHECK(advert.capacity.instances >= 0);
    }
  }
}

}  // namespace

void Try(std::string_view input) {
  TryDirectory(input);
  input = input.substr(0, kMaxPayload);
  TryAs<Identity>(input);
  TryAs<Capacity>(input);
  TryAs<Role>(input);
  TryAs<MarkItem>(input);
}

std::vector<std::string> Seeds() {
  const Identity identity = {
      .version = "0.1.0", .api_port = 13000, .mesh_ip = 0x0a000001, .zone = "east"};
  const Capacity capacity = {
      .limit = {64, 262144, 4000}, .used = {50, 102400, -1}, .instances = 23};
  const Role role = {.highest = {.term = 7, .holder = NodeId("n1")}, .ready = true};
  const MarkItem marks = {1, 70000, 16777215};
  std::vector<std::string> seeds = {EncodeItem(identity), EncodeItem(capacity), EncodeItem(role),
                                    EncodeItem(marks)};
  // All of them for the directory: name, boot, kind of event, key, length, payload.
  std::string announced;
  const char keys[] = {0, 1, 2, 3};
  for (std::size_t i = 0; i < std::size(keys); ++i) {
    announced += {1, 0, 1, keys[i], 0, static_cast<char>(seeds[i].size())};
    announced += seeds[i];
  }
  seeds.push_back(announced);
  return seeds;
}

}  // namespace sf::fuzz
