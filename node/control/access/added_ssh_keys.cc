// SPDX-License-Identifier: Apache-2.0
#include "node/control/access/added_ssh_keys.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "images/ssh_keys.h"
#include "images/user_data.h"
#include "node/base/json_text.h"
#include "node/base/request_scope.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"

namespace sf::control {
namespace {

using store::AddedSshKey;

/// Each job of `sf run` has a key of its own, so a person's list must be pruned.
constexpr std::size_t kPruneAbove = 200;

std::vector<AddedSshKey> KeysIn(std::string text, const InstanceId& lineage = {}) {
  constexpr std::size_t kDigestBytes = 16;
  // A shell or YAML may quote a key.
  std::ranges::replace_if(text, [](char c) { return c == '\'' || c == '"' || c == '\r'; }, '\n');
  std::vector<AddedSshKey> keys;
  for (const images::NamedSshKey& key : images::FindSshKeys(text))
    keys.push_back({HexDigest(key.data, kDigestBytes), lineage, key.name, key.data});
  return keys;
}

std::vector<AddedSshKey> KeysInSettings(const std::string& ssh_key, const std::string& user_data) {
  return KeysIn(images::DecodeStoredText(ssh_key) + '\n' +
                images::DecodeStoredText(DecodeBase64(user_data).value_or("")));
}

std::vector<AddedSshKey> KeysInSettings(const nlohmann::json& object) {
  return KeysInSettings(TextAt(object, "ssh_key"), TextAt(object, "user_data"));
}

/// Holds instances and groups, by the digest of each key in their settings and by their lineage.
using Places = std::multimap<std::string, GrantedSshKeyView>;

Places IndexPlaces(const store::Picture& rows) {
  Places places;
  for (const auto& [id, instance] : rows.instances) {
    if (IsEnding(instance->state)) continue;
    const InstanceSpec& spec = instance->spec;
    const GrantedSshKeyView place = {"", "instance", spec.name_space.value, spec.name};
    places.emplace(LineageOf(*instance).value, place);
    for (const auto& key : KeysInSettings(spec.ssh_key.value_or(""), spec.user_data.value_or("")))
      places.emplace(key.digest, place);
  }
  for (const Group& group : rows.groups) {
    for (const auto& key : KeysInSettings(group.wanted))
      places.emplace(key.digest,
                     GrantedSshKeyView{"", "group", group.name_space.value, group.name});
  }
  return places;
}

const std::string& IndexOf(const AddedSshKey& key) {
  return key.lineage.empty() ? key.digest : key.lineage.value;
}

Result<void> Record(Context& context, const std::vector<AddedSshKey>& keys) {
  if (keys.empty()) return {};
  const std::string& email = ActorScope::Current().key;
  store::PeopleStore& people = context.store.people;
  for (const AddedSshKey& key : keys) TRY(people.AddSshKey(email, key));
  auto old = TRY(people.ListSshKeys(email));
  std::erase_if(old, [](const AddedSshKey& key) { return key.is_recent; });
  if (old.size() <= kPruneAbove) return {};
  const Places places = IndexPlaces(*TRY(context.rows.Fresh()));
  for (const AddedSshKey& key : old) {
    if (!places.contains(IndexOf(key))) TRY(people.DeleteSshKey(email, key));
  }
  return {};
}

}  // namespace

Result<void> NoteSshKeysInRequest(Context& context, const nlohmann::json& body) {
  if (!IsPerson(ActorScope::Current().key)) return {};
  TRY(Record(context, KeysInSettings(body)));
  // A group has the settings of its members in a field.
  for (const nlohmann::json& field : body) TRY(Record(context, KeysInSettings(field)));
  return {};
}

Result<void> NoteSshKeysInCommand(Context& context, const Instance& instance, std::string command) {
  if (!IsPerson(ActorScope::Current().key)) return {};
  return Record(context, KeysIn(std::move(command), LineageOf(instance)));
}

std::vector<std::string> DigestsOfSshKeys(std::string text) {
  std::vector<std::string> digests;
  for (const AddedSshKey& key : KeysIn(std::move(text))) digests.push_back(key.digest);
  return digests;
}

Result<std::vector<GrantedSshKeyView>> FindAddedSshKeys(Context& context, const Caller& reader,
                                                        const std::string& email) {
  const auto keys = TRY(context.store.people.ListSshKeys(email));
  std::vector<GrantedSshKeyView> found;
  if (keys.empty()) return found;
  const Places places = IndexPlaces(*TRY(context.rows.Fresh()));
  std::set<std::tuple<std::string, std::string, std::string, std::string>> listed;
  for (const AddedSshKey& key : keys) {
    for (auto [at, end] = places.equal_range(IndexOf(key)); at != end; ++at) {
      GrantedSshKeyView place = at->second;
      place.name = key.name;
      place.public_key = fmt::format("{} {}", key.name.substr(0, key.name.find(' ')), key.data);
      if (reader.Owns(NamespaceId(place.name_space)) &&
          listed.emplace(key.digest, place.object_type, place.name_space, place.object).second)
        found.push_back(std::move(place));
    }
  }
  return found;
}

}  // namespace sf::control
