// SPDX-License-Identifier: Apache-2.0
#include "node/commands/user_settings.h"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "node/base/file.h"
#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/base/uuid.h"
#include "node/control/access/keys.h"
#include "node/daemon/certificates.h"

namespace sf {
namespace {

constexpr std::size_t kKeyBytes = 24;
constexpr std::size_t kMaxKeyName = 63;

/// While this object exists, the process creates files as that user. Not thread-safe.
class ActingAs {
 public:
  explicit ActingAs(const passwd& user)
      : done_(::setegid(user.pw_gid) == 0 && ::seteuid(user.pw_uid) == 0) {}
  ~ActingAs() {
    if (::seteuid(0) != 0 || ::setegid(0) != 0) std::abort();
  }
  ActingAs(const ActingAs&) = delete;
  ActingAs& operator=(const ActingAs&) = delete;
  explicit operator bool() const { return done_; }

 private:
  const bool done_;
};

const passwd* FindCaller() {
  const char* const sudo = std::getenv("SUDO_UID");
  return ::getpwuid(ToNumber<uid_t>(sudo == nullptr ? "" : sudo).value_or(::getuid()));
}

/// Unique for each user and node, so that no key replaces another.
std::string KeyName(std::string_view user, std::string_view node) {
  std::string name = fmt::format("{}-{}", user, node);
  const auto is_foreign = [](unsigned char c) {
    return std::isalnum(c) == 0 && c != '.' && c != '-' && c != '_';
  };
  std::ranges::replace_if(name, is_foreign, '-');
  return name.substr(0, kMaxKeyName);
}

nlohmann::json ReadSettings(const std::filesystem::path& path) {
  return nlohmann::json::parse(ReadWhole(path).value_or(""), nullptr, /*allow_exceptions=*/false);
}

bool IsOfCluster(const nlohmann::json& settings, const Config& config) {
  return TextAt(settings, "apiurl") == ApiUrl(config);
}

/// Whether the file has this address, and the key of an earlier cluster.
bool IsOutdated(const std::filesystem::path& path, const Config& config, store::Store& store) {
  const auto settings = ReadSettings(path);
  const std::string url = TextAt(settings, "apiurl");
  const auto is_at = [&](std::string_view host) {
    return (url + "/").contains(fmt::format("://{}:{}/", host, config.api_port));
  };
  if (!is_at(config.node_ip) && !is_at(config.node_name) && !is_at("127.0.0.1") &&
      !is_at("localhost"))
    return false;
  const auto keys = store.namespaces.Keys(NamespaceId(TextAt(settings, "namespace")));
  return (keys || keys.error().code == Code::kNotFound) &&
         std::ranges::none_of(keys.value_or(std::vector<NamespaceKey>()), [&](const auto& key) {
           return control::HasSecret(key, TextAt(settings, "key"));
         });
}

std::filesystem::path PathOf(const passwd& user) {
  return std::filesystem::path(user.pw_dir) / ".shakenfist";
}

}  // namespace

std::string ApiUrl(const Config& config) {
  return fmt::format("{}://{}:{}", config.api_tls_cert.empty() ? "http" : "https", config.node_ip,
                     config.api_port);
}

Result<std::string> WriteUserSettings(const Config& config, store::Store& store) {
  const passwd* const user = FindCaller();
  if (user == nullptr) return Fail(Code::kNotFound, "cannot determine which user ran sudo");
  const std::filesystem::path path = PathOf(*user);
  if (std::filesystem::exists(path) && !IsOutdated(path, config, store)) {
    return fmt::format("{} already exists and was not changed{}", path.string(),
                       IsOfCluster(ReadSettings(path), config)
                           ? ""
                           : ". It points to a different address: to use this node, remove the "
                             "file and rerun setup");
  }
  const std::string key = RandomHex(kKeyBytes);
  const std::string name = KeyName(user->pw_name, config.node_name);
  TRY(store.namespaces.PutKey(kSystemNamespace, TRY(control::MakeKey(name, key))));
  TRY(store::MarkMachineKey(store.database, name, NodeId(config.node_name)));
  nlohmann::json settings = {
      {"apiurl", ApiUrl(config)}, {"namespace", kSystemNamespace.value}, {"key", key}};
  if (!config.api_tls_cert.empty()) settings["cacert"] = config.api_tls_ca;
  const ActingAs acting(*user);
  if (!acting) return Fail(Code::kInternal, "cannot switch to user {}", user->pw_name);
  TRY(WriteWhole(path, settings.dump(2) + "\n", Readable::kByOwner, Durability::kLasting));
  return fmt::format("Saved the API address and a key for sf in {}", path.string());
}

NodeId NodeOfKey(const std::string& key_name, const std::vector<NodeId>& nodes) {
  for (std::size_t dash = 0; (dash = key_name.find('-', dash + 1)) != std::string::npos;) {
    for (const NodeId& node : nodes) {
      if (KeyName(key_name.substr(0, dash), node.value) == key_name) return node;
    }
  }
  return {};
}

Result<store::MachineKeys> KeysOfDeletedMachines(store::Store& store) {
  std::vector<NodeId> present;
  for (const NodeRecord& node : TRY(store.nodes.List())) present.push_back(node.name);
  std::vector<NodeId> machines = present;
  for (const NodeId& deleted : TRY(store.nodes.ListDeleted())) machines.push_back(deleted);
  store::MachineKeys keys = TRY(store::ReadMachineKeys(store.database));
  std::erase_if(keys.unknown, [&](const std::string& key) {
    const NodeId machine = NodeOfKey(key, machines);
    return machine.empty() || std::ranges::contains(present, machine);
  });
  return keys;
}

Result<void> RevokeMachineKeys(store::Store& store, const store::MachineKeys& keys) {
  for (const auto* const names : {&keys.orphaned, &keys.unknown}) {
    for (const std::string& key : *names) {
      TRY(store.namespaces.DeleteKey(kSystemNamespace, key));
      fmt::print("Revoked key {} of a deleted machine.\n", key);
      std::fflush(stdout);
    }
  }
  return {};
}

void RemoveUserSettings(const Config& config) {
  const passwd* const user = FindCaller();
  if (user == nullptr) return;
  if (!IsOfCluster(ReadSettings(PathOf(*user)), config)) return;
  std::error_code ignored;
  std::filesystem::remove(PathOf(*user), ignored);
}

Result<void> MoveUserSettings(const Config& config, const std::string& old_ip) {
  const passwd* const user = FindCaller();
  if (user == nullptr) return {};
  const ActingAs acting(*user);
  if (!acting) return Fail(Code::kInternal, "cannot switch to user {}", user->pw_name);
  Config before = config;
  before.node_ip = old_ip;
  nlohmann::json settings = ReadSettings(PathOf(*user));
  if (!IsOfCluster(settings, before)) return {};
  settings["apiurl"] = ApiUrl(config);
  return WriteWhole(PathOf(*user), settings.dump(2) + "\n", Readable::kByOwner,
                    Durability::kLasting);
}

}  // namespace sf
