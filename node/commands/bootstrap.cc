// SPDX-License-Identifier: Apache-2.0
#include "node/commands/bootstrap.h"

#include <cerrno>
#include <cstring>
#include <fstream>
#include <memory>
#include <set>

#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cluster/own_backups.h"
#include "node/commands/encrypt.h"
#include "node/control/access/keys.h"
#include "node/daemon/settings.h"

namespace sf {
namespace {

constexpr std::string_view kSystemKeyVariable = "SHAKENFIST_SYSTEM_KEY";
constexpr std::size_t kSystemKeyBytes = 24;

struct BootstrapFlags {
  bool allow_plain_mesh = false;
  bool plain = false;
  std::string key_name = "bootstrap";
  std::string key_file;
  std::optional<std::string> key;  ///< unset: make one, and print it
};

Result<void> Bootstrap(const Config& config, const BootstrapFlags& flags) {
  const auto store = OpenStore(config);
  TRY(BackUpAndMigrate(config, store->database));
  if (!flags.plain) TRY(EncryptNewCluster(config, *store, flags.allow_plain_mesh));
  const std::string secret = flags.key.value_or(RandomHex(kSystemKeyBytes));
  std::set<std::string> misses;
  TRY(control::CheckSecretIsUnused(store->namespaces, kSystemNamespace, flags.key_name, secret,
                                   misses));
  TRY(store->namespaces.PutKey(kSystemNamespace, TRY(control::MakeKey(flags.key_name, secret))));
  if (flags.key) {
    fmt::print("Added key {} to namespace system.\n", flags.key_name);
  } else {
    fmt::print("{}\n", secret);
  }
  return {};
}

}  // namespace

Command BootstrapCommand() {
  const auto flags = std::make_shared<BootstrapFlags>();
  return {
      .name = "bootstrap-system-key",
      .description =
          "Add an administrator's key to the namespace system. In a new cluster, this also sets up "
          "HTTPS and an encrypted mesh.",
      .parameters =
          {PlainMeshFlag(flags->allow_plain_mesh),
           {"--plain", &flags->plain,
            "leave a new cluster with plain HTTP and an unencrypted mesh"},
           {"--key-name", &flags->key_name, "name of the key (default: bootstrap)"},
           {"--key-file", &flags->key_file,
            "file with the key (default: SHAKENFIST_SYSTEM_KEY, or a new key, which is printed)"}},
      .prepare = [flags](const Environment& environment) -> Result<Needs> {
        flags->key = TRY(ReadSystemKey(flags->key_file, environment));
        return Needs::kDatabase;
      },
      .run =
          [flags](const Invocation& invocation) { return Bootstrap(invocation.config, *flags); }};
}

Result<std::optional<std::string>> ReadSystemKey(const std::string& file,
                                                 const Environment& environment) {
  const auto variable = environment.find(std::string(kSystemKeyVariable));
  const bool in_environment = variable != environment.end();
  if (file.empty() && !in_environment) return std::nullopt;
  if (!file.empty() && in_environment) {
    return Fail(Code::kInvalid, "--key-file and {} both specify a key: use only one of them",
                kSystemKeyVariable);
  }
  std::string key = in_environment ? variable->second : "";
  if (!in_environment) {
    std::ifstream stream(file);
    if (!stream) return Fail(Code::kInvalid, "cannot read {}: {}", file, std::strerror(errno));
    std::getline(stream, key);
  }
  key = Trimmed(key);
  if (key.empty()) {
    return Fail(Code::kInvalid, "the key in {} is empty",
                in_environment ? std::string(kSystemKeyVariable) : file);
  }
  return key;
}

}  // namespace sf
