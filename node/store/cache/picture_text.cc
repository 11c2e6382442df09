// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/picture_text.h"

#include <nlohmann/json.hpp>
#include <optional>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/store/cache/node_use.h"
#include "node/store/records.h"

namespace sf::store {

using nlohmann::json;

namespace {

constexpr std::string_view kFormat = "shakenfist-picture 4 ";
constexpr std::size_t kHashBytes = 32;

json RecordToJson(const Instance& instance) { return Encoded(instance); }

json RecordToJson(const Network& network) {
  json text = Encoded(network);
  json& records = text["dns_records"] = json::object();
  for (const DnsRecord& record : network.dns_records)
    records[record.name] = Encoded(record.address);
  return text;
}

Result<Network> ParseNetwork(const json& text) {
  Network network = TRY(Decoded<Network>(text, "a network"));
  const json records = text.value("dns_records", json::object());
  for (const auto& [name, value] : records.items()) {
    const IpAddress address = TRY(Decoded<IpAddress>(value, name));
    network.dns_records.push_back({name, address});
  }
  return network;
}

using Relation = std::map<NamespaceId, std::set<NamespaceId>>;

json RelationToJson(const Relation& relation) {
  json text = json::object();
  for (const auto& [name, others] : relation)
    text[name.value] = Encoded(std::vector(others.begin(), others.end()));
  return text;
}

Relation ParseRelation(const json& text) {
  Relation relation;
  for (const auto& [name, others] : text.items()) {
    auto& related = relation[NamespaceId(name)];
    for (const json& other : others) related.emplace(other.get<std::string>());
  }
  return relation;
}

Result<void> ParseSections(const json& text, Picture& picture) {
  picture.as_of = text.at("as_of");
  for (const Setting& setting : kSettings) {
    if (setting.caching.is_saved)
      picture.cluster.*setting.caching.member = text.value(std::string(setting.name), "");
  }
  TRY(DecodeInto(text.at("nodes"), picture.nodes, "nodes"));
  TRY(DecodeInto(text.value("groups", json::array()), picture.groups, "groups"));
  TRY(DecodeInto(text.value("shared", json()), picture.shared, "shared"));
  picture.trusted_by = ParseRelation(text.at("trusted_by"));
  picture.children = ParseRelation(text.value("children", json::object()));
  for (const auto& [name, keys] : text.at("keys").items()) {
    TRY(DecodeInto(keys, picture.keys[NamespaceId(name)], "keys"));
  }
  for (const json& lesser : text.value("lesser_keys", json::array())) {
    NamespaceKey key = TRY(Decoded<NamespaceKey>(lesser.at("key"), "a key"));
    key.read_only = lesser.at("read_only");
    key.expires_at = lesser.at("expires_at");
    picture.keys[NamespaceId(lesser.at("namespace").get<std::string>())].push_back(std::move(key));
  }
  return {};
}

Result<void> AddInstance(const json& text, Picture& picture) {
  const auto kept =
      std::make_shared<const Kept<Instance>>(TRY(Decoded<Instance>(text, "an instance")));
  picture.instances[kept->uuid] = kept;
  return {};
}

Result<void> AddNetwork(const json& text, Picture& picture) {
  const auto kept = std::make_shared<const Kept<Network>>(TRY(ParseNetwork(text)));
  picture.networks[kept->uuid] = kept;
  return {};
}

/// Applies the instances and networks of `line` to `picture`, and returns its other sections. The
/// parser drops each record at once, because a JSON tree of all would double the node's memory.
Result<json> ApplyRecords(std::string_view line, Picture& picture) {
  std::string section;
  Result<void> added;
  json sections = json::parse(line, [&](int depth, json::parse_event_t event, const json& value) {
    if (depth == 1 && event == json::parse_event_t::key) section = value.get<std::string>();
    const bool ends_object = depth == 2 && event == json::parse_event_t::object_end;
    if (!ends_object || (section != "instances" && section != "networks")) return true;
    if (added)
      added = section == "instances" ? AddInstance(value, picture) : AddNetwork(value, picture);
    return false;
  });
  TRY(added);
  for (const json& uuid : sections.value("removed_instances", json::array()))
    picture.instances.erase(InstanceId(uuid.get<std::string>()));
  for (const json& uuid : sections.value("removed_networks", json::array()))
    picture.networks.erase(NetworkId(uuid.get<std::string>()));
  return sections;
}

/// Removes a hash, `separator` and a line from `text`. Returns the line if it fits the hash.
std::optional<std::string_view> TakeCheckedLine(std::string_view& text, char separator) {
  constexpr std::size_t kDigits = 2 * kHashBytes;
  const std::size_t end = text.find('\n', kDigits + 1);
  const std::string_view entry = text.substr(0, end);
  text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  if (end == std::string_view::npos || entry[kDigits] != separator) return std::nullopt;
  const std::string_view line = entry.substr(kDigits + 1);
  if (!entry.starts_with(HexDigest(line, kHashBytes))) return std::nullopt;
  return line;
}

std::string ToCheckedLine(const std::string& line, char separator) {
  return HexDigest(line, kHashBytes) + separator + line + "\n";
}

Result<Picture> ParseLines(std::string_view text) {
  const auto whole = TakeCheckedLine(text, '\n');
  if (!whole) return Fail(Code::kCorrupt, "its hash does not fit");
  Picture picture;
  json sections = TRY(ApplyRecords(*whole, picture));
  while (const auto line = TakeCheckedLine(text, ' ')) {
    const json changed = TRY(ApplyRecords(*line, picture));
    sections.update(changed);
  }
  if (!text.empty()) return Fail(Code::kCorrupt, "the hash of a change does not fit");
  TRY(ParseSections(sections, picture));
  CountUse(picture);
  return picture;
}

/// Everything except instances and networks. A change replaces its whole section.
json SectionsOf(const Picture& picture) {
  json keys = json::object();
  // Lesser keys are stored apart, because older releases know only full keys.
  json lesser_keys = json::array();
  for (const auto& [name, of_it] : picture.keys) {
    keys[name.value] = json::array();
    for (const NamespaceKey& key : of_it) {
      if (!key.IsLesser()) {
        keys[name.value].push_back(Encoded(key));
        continue;
      }
      lesser_keys.push_back({{"namespace", name.value},
                             {"key", Encoded(key)},
                             {"read_only", key.read_only},
                             {"expires_at", key.expires_at}});
    }
  }
  json sections = {{"as_of", picture.as_of},
                   {"nodes", Encoded(picture.nodes)},
                   {"groups", Encoded(picture.groups)},
                   {"shared", Encoded(picture.shared)},
                   {"keys", std::move(keys)},
                   {"lesser_keys", std::move(lesser_keys)},
                   {"trusted_by", RelationToJson(picture.trusted_by)},
                   {"children", RelationToJson(picture.children)}};
  for (const Setting& setting : kSettings) {
    if (setting.caching.is_saved)
      sections[std::string(setting.name)] = picture.cluster.*setting.caching.member;
  }
  return sections;
}

/// Heartbeats and use change all the time, and would make the nodes most of each appended change.
/// A saved heartbeat only has to tell whether its node was silent, and ParseLines() counts the use.
json LastingFactsOf(std::vector<NodeRecord> nodes) {
  for (NodeRecord& node : nodes) {
    node.used = {};
    node.last_seen = 0;
    node.silent_for = node.silent_for > kMaxNodeSilence ? 1 : 0;
  }
  return Encoded(nodes);
}

/// Returns the JSON members for the new, changed and removed records of one kind. It converts one
/// record at a time, for the same reason as ApplyRecords().
template <class Map>
std::string ChangedRecordsToText(const Map& before, const Map& after, std::string_view kind) {
  std::string records;
  json removed = json::array();
  for (const auto& id : after.ChangedSince(before)) {
    if (after.contains(id)) {
      records += (records.empty() ? "" : ",") + JsonText(RecordToJson(*after.at(id)));
    } else {
      removed.push_back(id.value);
    }
  }
  std::string text = fmt::format(R"("{}":[{}])", kind, records);
  if (!removed.empty()) text += fmt::format(R"(,"removed_{}":{})", kind, JsonText(removed));
  return text;
}

/// Returns a JSON object with `sections` and the records that differ.
std::string WithChangedRecords(const json& sections, const Picture& before, const Picture& after) {
  std::string members;
  for (const auto& [name, section] : sections.items())
    members += fmt::format("{}:{},", JsonText(name), JsonText(section));
  return fmt::format("{{{}{},{}}}", members,
                     ChangedRecordsToText(before.instances, after.instances, "instances"),
                     ChangedRecordsToText(before.networks, after.networks, "networks"));
}

}  // namespace

std::string ToText(const Picture& picture) {
  return std::string(kFormat) +
         ToCheckedLine(WithChangedRecords(SectionsOf(picture), {}, picture), '\n');
}

std::string ChangesToText(const Picture& before, const Picture& after) {
  json sections = SectionsOf(after);
  const json old = SectionsOf(before);
  for (const auto& [name, section] : old.items()) {
    if (sections.at(name) == section) sections.erase(name);
  }
  if (LastingFactsOf(before.nodes) == LastingFactsOf(after.nodes)) sections.erase("nodes");
  return ToCheckedLine(WithChangedRecords(sections, before, after), ' ');
}

Result<Picture> ParsePicture(std::string_view text) {
  if (!text.starts_with(kFormat))
    return Fail(Code::kCorrupt, "not a picture, or of another release");
  try {
    return ParseLines(text.substr(kFormat.size()));
  } catch (const json::exception& error) {
    return Fail(Code::kCorrupt, "{}", error.what());
  }
}

}  // namespace sf::store
