// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_file.h"

#include <fmt/ranges.h>

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/netblock.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/typed_value.h"
#include "node/cli/args/verb.h"
#include "node/cli/verbs/instance_request.h"
#include "node/cli/verbs/ports.h"
#include "node/types/group.h"
#include "node/types/instance.h"
#include "node/types/lab_owner.h"
#include "node/types/network.h"
#include "node/types/reach.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using Pointer = Document::Pointer;

json ListOf(json schema) { return {{"type", "array"}, {"items", std::move(schema)}}; }

/// A file consists of the requests that create objects.
json LabSchema(const json& api) {
  const json& schemas = api.at("components").at("schemas");
  const auto list = [&](std::string_view name) {
    json schema = schemas.at(std::string(name));
    for (const char* const other : {"namespace", "dry_run", "lease", "password"})
      schema["properties"].erase(other);
    return ListOf(schema);
  };
  return json{{"type", "object"},
              {"required", {"name"}},
              {"properties",
               {{"name", {{"type", "string"}}},
                {"delete_after", {{"type", "integer"}, {"minimum", 0}}},
                {"networks", list(NetworkCreate::kSchema)},
                {"instances", list(InstanceCreate::kSchema)},
                {"groups", list(GroupCreate::kSchema)}}}};
}

/// A bare number is no time, because `delete_after: 90` may mean days. Only 0 needs no unit.
Result<std::int64_t> ToInteger(const std::string& field, const std::string& text, bool in_video) {
  if (text == "0") return 0;
  if (field == "memory" && !in_video) return Size(field, text, kMegabyte);
  if (field == "size" || field == "spare_disk") return Size(field, text, kGigabyte);
  if (field == "delete_after" || field == "every") return LifetimeOrNever(field, text);
  return WholeNumber(field, text);
}

/// Returns "disk[0]" for the first entry of the list `disk`.
std::string NameOf(const Pointer& at) {
  if (at.empty()) return "the file";
  if (!ToNumber<std::size_t>(at.back())) return at.back();
  const Pointer list = at.parent_pointer();
  return fmt::format("{}[{}]", list.empty() ? "the file" : list.back(), at.back());
}

bool LooksLikePath(const std::string& text) {
  const bool is_word = text.find_first_of(" \n#{<") == std::string::npos;
  return Exists(text) ||
         (is_word && text.find_first_of("./") != std::string::npos && !DecodeBase64(text));
}

Result<json> ToScalar(const json& value, const json& schema, const Pointer& at) {
  const std::string field = NameOf(at);
  if (value.is_object() && field == "user_data")
    return Fail(Code::kInvalid, "user_data must be a string; start it with 'user_data: |'");
  if (value.is_structured()) return Fail(Code::kInvalid, "{} must be a single value", field);
  const std::string text = value.is_string() ? value.get<std::string>() : value.dump();
  if (schema["type"] == "boolean") {
    if (const auto flag = ToFlag(text)) return *flag;
    return Fail(Code::kInvalid, "{} must be true or false, not '{}'", field, text);
  }
  if (schema["type"] == "integer") {
    const std::int64_t number = TRY(ToInteger(field, text, NameOf(at.parent_pointer()) == "video"));
    if (number >= schema.value("minimum", number)) return number;
    return Fail(Code::kInvalid, "{} must be at least {}", field, schema["minimum"].dump());
  }
  if (field == "user_data" && LooksLikePath(text)) {
    return Fail(Code::kInvalid,
                "user_data cannot name the file '{}'; put its contents below 'user_data: |'", text);
  }
  return field == "user_data" && !DecodeBase64(text) ? EncodeBase64(text) : text;
}

/// Such fields hold anchors, as in a file of Docker Compose.
bool IsExtension(const std::string& field) { return field.starts_with("x-"); }

std::string_view AdviceForEmpty(const std::string& field) {
  static const std::map<std::string, std::string_view> advice = {
      {"address", "for no address, write none"},
      {"delete_after", "write a time like 2h, or never"},
      {"from", "to admit anybody, specify all"},
      {"reach", "to allow nothing, write none, and to allow everything, all"},
      {"snapshots", "to end the schedule, write never"}};
  return advice.contains(field) ? advice.at(field) : "give it a value, or remove it";
}

/// The API takes an empty value for the default, which may open a network or delete a disk. But in
/// a file, it is what an unset variable leaves, or a comment sign before the last entry of a list.
Result<void> CheckNothingIsEmpty(const Document& file, const json& value, const Pointer& at) {
  if (IsEmptyValue(value))
    return file.Mistake(at, fmt::format("{} is empty; {}", NameOf(at), AdviceForEmpty(NameOf(at))));
  if (!value.is_structured()) return {};
  for (const auto& [key, part] : value.items()) {
    if (key != "metadata" && !IsExtension(key)) TRY(CheckNothingIsEmpty(file, part, at / key));
  }
  return {};
}

/// Replaces the short forms that only files have by the fields of the API. Checker reports values
/// that have neither form.
struct ShortForms {
  Document& file;

  /// Returns the places of the entries of the list at `at`. A single word stands for a list of it.
  std::vector<Pointer> EntriesOf(const Pointer& at) const {
    std::vector<Pointer> entries;
    if (!file.root.contains(at)) return entries;
    if (IsWord(file.root[at])) file.root[at] = json::array({file.root[at]});
    if (!file.root[at].is_array()) return entries;
    for (std::size_t i = 0; i < file.root[at].size(); ++i) entries.push_back(at / i);
    return entries;
  }

  static bool IsWord(const json& value) { return value.is_string() || value.is_number(); }

  Result<void> Rename(const Pointer& at, const std::string& from, const std::string& to) const {
    if (!file.root.contains(at / from)) return {};
    if (file.root.contains(at / to))
      return file.Mistake(at / from,
                          fmt::format("{} and {} are the same field; keep one", from, to));
    file.RenameField(at, from, to);
    return {};
  }

  /// Replaces each word in the `list` by the result of `read`, which also reads it in a flag.
  Result<void> ExpandWords(const Pointer& list,
                           const std::function<Result<json>(const std::string&)>& read) const {
    for (const Pointer& at : EntriesOf(list)) {
      json& entry = file.root[at];
      if (!IsWord(entry)) continue;
      const auto fields = read(entry.is_string() ? entry.get<std::string>() : entry.dump());
      if (!fields) return file.Mistake(at, fields.error().message);
      entry = *fields;
    }
    return {};
  }

  Result<void> ExpandMachine(const Pointer& machine) const {
    (void)EntriesOf(machine / "devices");
    // "disk: 20G" is left to Checker, because its author may mean the size of the first disk.
    if (file.root.contains(machine / "disk") && file.root[machine / "disk"].is_array())
      TRY(ExpandWords(machine / "disk", &DiskOfWord));
    TRY(Rename(machine, "networks", "network"));
    TRY(ExpandWords(machine / "network", &InterfaceOfWord));
    for (const Pointer& at : EntriesOf(machine / "network")) {
      TRY(Rename(at, "name", "network_uuid"));
      (void)EntriesOf(at / "open_ports");
      (void)EntriesOf(at / "from");
    }
    return {};
  }

  /// Reads the `port` of {port: 53/udp, from: …} as that word by itself would be read.
  Result<void> ExpandPortWord(const Pointer& at) const {
    json& entry = file.root[at];
    const std::string word = TextAt(entry, "port");
    if (word.empty()) return {};
    const auto fields = PortRequest(word);
    if (!fields) return file.Mistake(at / "port", fields.error().message);
    entry.erase("port");
    for (const auto& [key, value] : fields->items()) {
      if (entry.emplace(key, value).second) continue;
      return file.Mistake(at / key, fmt::format("{} is already given in port; keep one", key));
    }
    return {};
  }

  Result<void> ExpandPorts(const Pointer& ports) const {
    TRY(ExpandWords(ports, &PortRequest));
    for (const Pointer& at : EntriesOf(ports)) {
      TRY(ExpandPortWord(at));
      (void)EntriesOf(at / "from");
    }
    return {};
  }

  Result<void> Expand() const {
    for (const Pointer& at : EntriesOf(Pointer("/networks"))) {
      json& network = file.root[at];
      if (IsWord(network)) network = {{"name", network}};
      if (network.is_object() && !network.contains("netblock")) network["netblock"] = kAnyNetblock;
      if (!TextAt(network, "reach").empty()) network["reach"] = ReachOfWords(network["reach"]);
    }
    for (const Pointer& at : EntriesOf(Pointer("/instances"))) {
      TRY(ExpandMachine(at));
      if (TextAt(file.root[at], "snapshots") == "never")
        file.root[at]["snapshots"] = {{"every", 0}};
      TRY(ExpandPorts(at / "ports"));
    }
    for (const Pointer& at : EntriesOf(Pointer("/groups"))) {
      TRY(ExpandMachine(at / "instance"));
      TRY(ExpandPorts(at / "ports"));
    }
    return {};
  }
};

std::string UnknownField(const std::string& field, const json& known) {
  std::vector<std::string> names;
  for (const auto& each : known.items()) names.push_back(each.key());
  const std::string near = NearestWord(names, Lowered(field));
  if (!near.empty()) return fmt::format("unknown field '{}'; did you mean {}?", field, near);
  return fmt::format("unknown field '{}'; expected one of: {}", field, fmt::join(names, ", "));
}

struct Checker {
  Document& file;
  const json& api;

  Result<void> Check(json& value, const json& schema, const Pointer& at) const {
    if (schema.contains("anyOf")) return Check(value, schema["anyOf"][0], at);
    if (schema.contains("$ref"))
      return Check(value, api.at(Pointer(TextAt(schema, "$ref").substr(1))), at);
    const std::string type = TextAt(schema, "type");
    if (type == "object") return CheckFields(value, schema, at);
    if (type == "array") {
      if (!value.is_array())
        return file.Mistake(at, NameOf(at) + " must be a list, as in [one, two]");
      for (std::size_t i = 0; i < value.size(); ++i) TRY(Check(value[i], schema["items"], at / i));
      return {};
    }
    const auto scalar = ToScalar(value, schema, at);
    if (!scalar) return file.Mistake(at, scalar.error().message);
    value = *scalar;
    return {};
  }

  Result<void> CheckFields(json& value, const json& schema, const Pointer& at) const {
    if (!value.is_object())
      return file.Mistake(at, NameOf(at) + " must be a mapping, as in 'name: value'");
    if (!schema.contains("properties")) return {};
    const json& known = schema["properties"];
    std::erase_if(value.get_ref<json::object_t&>(),
                  [](const auto& field) { return IsExtension(field.first); });
    for (const auto& [field, part] : value.items()) {
      if (!known.contains(field)) return file.Mistake(at / field, UnknownField(field, known));
      if (!part.is_null()) TRY(Check(part, known[field], at / field));
    }
    for (const std::string field : schema.value("required", json::array())) {
      if (value.value(field, json()).empty())
        return file.Mistake(at, fmt::format("{} is missing in {}", field, NameOf(at)));
    }
    return {};
  }
};

/// Finds mistakes that a node would not refuse: duplicates, and wrong addresses of a group, which a
/// node checks only later.
struct References {
  Document& file;
  std::map<std::string, Netblock> netblocks = {};
  std::set<std::string> seen = {};

  Result<void> Once(const Pointer& at, const std::string& what) {
    if (seen.insert(what).second) return {};
    return file.Mistake(at, what + " appears twice");
  }

  Result<void> CheckNetwork(json& network, const Pointer& at) {
    const std::string name = network["name"] = Trimmed(TextAt(network, "name"));
    TRY(Once(at, "network " + name));
    const auto netblock = Netblock::Parse(TextAt(network, "netblock"));
    // On a LAN, the first address need not be the router's.
    if (netblock && TextAt(network, "bridge").empty()) netblocks[name] = *netblock;
    return {};
  }

  Result<void> CheckMachine(const json& machine, const Pointer& at) {
    const json interfaces = machine.value("network", json());
    for (std::size_t i = 0; i < interfaces.size(); ++i) {
      const std::string network = TextAt(interfaces[i], "network_uuid"),
                        text = TextAt(interfaces[i], "address");
      if (text.empty() || text == kNoAddress) continue;
      const Pointer place = at / "network" / i / "address";
      const auto address = IpAddress::Parse(text);
      if (!address || (netblocks.contains(network) && !netblocks[network].IsForInstances(*address)))
        return file.Mistake(place,
                            fmt::format("{} is not a valid instance address in {}", text, network));
      TRY(Once(place, fmt::format("the address {} in {}", text, network)));
    }
    return {};
  }
};

/// The dry run does not try the file's deadline, so this checks what a node would refuse there.
Result<void> CheckNameAndLifetime(const Document& file) {
  if (TextAt(file.root, "name").size() > kMaxLabNameBytes) {
    return file.Mistake(Pointer("/name"),
                        fmt::format("name must have at most {} bytes", kMaxLabNameBytes));
  }
  const std::int64_t lifetime = LifetimeIn(file);
  if (lifetime == 0 || (lifetime >= kShortestNoticeS && lifetime <= kLongestLifetimeS)) return {};
  return file.Mistake(Pointer("/delete_after"),
                      "delete_after of a file must be at least a minute, and at most ten years");
}

}  // namespace

bool IsEmptyValue(const json& value) {
  return value.is_null() ||
         (value.is_string() && Trimmed(value.get_ref<const std::string&>()).empty());
}

std::int64_t LifetimeIn(const Document& file) {
  const json lifetime = file.root.value("delete_after", json());
  return lifetime.is_null() ? 0 : lifetime.get<std::int64_t>();
}

Result<void> CheckLab(Document& file, const json& api) {
  json& root = file.root;
  if (root.is_null()) return file.Mistake(Pointer(), "the file is empty");
  TRY(CheckNothingIsEmpty(file, root, Pointer()));
  TRY(ShortForms{file}.Expand());
  TRY((Checker{file, api}.Check(root, LabSchema(api), Pointer())));
  TRY(CheckNameAndLifetime(file));
  References references{file};
  for (std::size_t i = 0; i < root["networks"].size(); ++i)
    TRY(references.CheckNetwork(root["networks"][i], Pointer("/networks") / i));
  for (const std::string kind : {"instances", "groups"}) {
    for (std::size_t i = 0; i < root[kind].size(); ++i) {
      json& entry = root[kind][i];
      const Pointer at = Pointer() / kind / i;
      TRY(references.Once(at, fmt::format("{} {}", kind == "groups" ? "group" : "instance",
                                          TextAt(entry, "name"))));
      TRY(kind == "groups" ? references.CheckMachine(entry["instance"], at / "instance")
                           : references.CheckMachine(entry, at));
    }
  }
  return {};
}

}  // namespace sf::cli
