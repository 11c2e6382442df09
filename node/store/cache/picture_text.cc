// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/picture_text.h"

#include <nlohmann/json.hpp>

#include "node/base/file.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/store/records.h"

namespace sf::store {

using nlohmann::json;

namespace {

constexpr std::string_view kFormat = "shakenfist-picture 4 ";

std::string Hash(std::string_view text) {
  constexpr std::size_t kBytes = 32;
  return HexDigest(text, kBytes);
}

json ToJson(const Network& network) {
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

Result<Picture> ParseBody(std::string_view body) {
  const json text = json::parse(body);
  Picture picture;
  picture.as_of = text.at("as_of");
  picture.cluster.mesh_encryption = text.value("mesh_encryption", "");
  picture.cluster.public_ports = text.value("public_ports", "");
  picture.cluster.saved_at = text.value("saved_at", "");
  picture.cluster.backup_schedule = text.value("backup_schedule", "");
  picture.cluster.notifications = text.value("notifications", "");
  picture.cluster.database_clients = text.value("database_clients", "");
  TRY(DecodeInto(text.at("nodes"), picture.nodes, "nodes"));
  TRY(DecodeInto(text.value("groups", json::array()), picture.groups, "groups"));
  for (const auto& [name, by] : text.at("trusted_by").items()) {
    for (const json& other : by)
      picture.trusted_by[NamespaceId(name)].emplace(other.get<std::string>());
  }
  for (const auto& [name, keys] : text.at("keys").items()) {
    TRY(DecodeInto(keys, picture.keys[NamespaceId(name)], "keys"));
  }
  for (const json& lesser : text.value("lesser_keys", json::array())) {
    NamespaceKey key = TRY(Decoded<NamespaceKey>(lesser.at("key"), "a key"));
    key.read_only = lesser.at("read_only");
    key.expires_at = lesser.at("expires_at");
    picture.keys[NamespaceId(lesser.at("namespace").get<std::string>())].push_back(std::move(key));
  }
  for (const json& one : text.at("instances")) {
    const auto kept =
        std::make_shared<const Kept<Instance>>(TRY(Decoded<Instance>(one, "an instance")));
    picture.instances[kept->uuid] = kept;
  }
  for (const json& one : text.at("networks")) {
    const auto kept = std::make_shared<const Kept<Network>>(TRY(ParseNetwork(one)));
    picture.networks[kept->uuid] = kept;
  }
  return picture;
}

constexpr std::size_t kMaxBytes = 256 << 20;

std::filesystem::path PathOf(const std::filesystem::path& folder) {
  return folder / "picture.json";
}

Result<Picture> Recall(const std::filesystem::path& path) {
  return ParsePicture(TRY(ReadWhole(path, kMaxBytes)));
}

}  // namespace

std::string ToText(const Picture& picture) {
  json keys = json::object();
  // Lesser keys are stored apart, because older releases know only full keys.
  json lesser_keys = json::array();
  json trusted_by = json::object();
  json instances = json::array();
  json networks = json::array();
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
  for (const auto& [name, by] : picture.trusted_by)
    trusted_by[name.value] = Encoded(std::vector(by.begin(), by.end()));
  for (const auto& [uuid, instance] : picture.instances)
    instances.push_back(Encoded<Instance>(*instance));
  for (const auto& [uuid, network] : picture.networks) networks.push_back(ToJson(*network));
  const json all = {{"as_of", picture.as_of},
                    {"mesh_encryption", picture.cluster.mesh_encryption},
                    {"public_ports", picture.cluster.public_ports},
                    {"saved_at", picture.cluster.saved_at},
                    {"backup_schedule", picture.cluster.backup_schedule},
                    {"notifications", picture.cluster.notifications},
                    {"database_clients", picture.cluster.database_clients},
                    {"nodes", Encoded(picture.nodes)},
                    {"groups", Encoded(picture.groups)},
                    {"keys", std::move(keys)},
                    {"lesser_keys", std::move(lesser_keys)},
                    {"trusted_by", std::move(trusted_by)},
                    {"instances", std::move(instances)},
                    {"networks", std::move(networks)}};
  const std::string body = all.dump(-1, ' ', false, json::error_handler_t::replace);
  return std::string(kFormat) + Hash(body) + "\n" + body + "\n";
}

Result<Picture> ParsePicture(std::string_view text) {
  const std::size_t line = text.find('\n');
  if (!text.starts_with(kFormat) || line == std::string_view::npos || !text.ends_with('\n')) {
    return Fail(Code::kCorrupt, "not a picture, or of another release");
  }
  const std::string_view body = text.substr(line + 1, text.size() - line - 2);
  if (text.substr(kFormat.size(), line - kFormat.size()) != Hash(body)) {
    return Fail(Code::kCorrupt, "its hash does not fit");
  }
  try {
    return ParseBody(body);
  } catch (const json::exception& error) {
    return Fail(Code::kCorrupt, "{}", error.what());
  }
}

Result<void> RememberPicture(const std::filesystem::path& folder, const Picture& picture) {
  return WriteWhole(PathOf(folder), ToText(picture), Readable::kByOwner, Durability::kLasting);
}

Picture RecallPicture(const std::filesystem::path& folder) {
  auto picture = Recall(PathOf(folder));
  if (picture) return *std::move(picture);
  if (picture.error().code != Code::kNotFound) {
    log::Warn("the last picture of the rows is ignored file={} error={}", PathOf(folder).string(),
              picture.error().message);
  }
  return {};
}

}  // namespace sf::store
