// SPDX-License-Identifier: Apache-2.0
#include "node/commands/encrypt.h"

#include <array>
#include <chrono>
#include <thread>

#include "net/wireguard.h"
#include "node/base/fingerprint.h"
#include "node/base/number.h"
#include "node/commands/database/database_copies.h"
#include "node/daemon/certificates.h"
#include "node/daemon/settings.h"

namespace sf {
namespace {

using namespace std::chrono_literals;
using net::Encryption;

constexpr int kLast = static_cast<int>(Encryption::kOnly);

/// A node reads the stage within 10 s, and reports within 10 s more.
Result<void> AwaitNodes(store::Store& store, int stage, bool heeds_problems) {
  for (const auto deadline = std::chrono::steady_clock::now() + 45s;;
       std::this_thread::sleep_for(500ms)) {
    std::string late;
    for (const NodeRecord& node : TRY(store.nodes.List())) {
      if (heeds_problems && !node.mesh_problem.empty()) {
        late += fmt::format("\n  {}: {}", node.name, node.mesh_problem);
      } else if (node.mesh_stage != stage) {
        late += fmt::format("\n  {}: has not applied the change; start or delete it", node.name);
      }
    }
    if (late.empty()) return {};
    if (std::chrono::steady_clock::now() > deadline)
      return Fail(Code::kConflict, "not all nodes are ready:{}", late);
  }
}

Result<void> EncryptMesh(store::Store& store, bool off) {
  constexpr std::array kDone = {
      "Mesh traffic is not encrypted.",
      "All nodes send unencrypted traffic and have WireGuard ready.",
      "All nodes send through WireGuard and still accept unencrypted traffic.",
      "The mesh is encrypted: no unencrypted traffic is sent or accepted."};
  int stage = 0;  // A restored database may lack the row, while the nodes still encrypt.
  for (const NodeRecord& node : TRY(store.nodes.List())) stage = std::max(stage, node.mesh_stage);
  std::string now = TRY(store.cluster.GetOrMake(store::kMeshEncryption, std::to_string(stage)));
  stage = std::clamp(ToNumber<int>(now).value_or(0), 0, kLast);
  const auto go_to = [&](int next) {
    stage = next;
    const std::string before = std::exchange(now, std::to_string(next));
    return store.cluster.Replace(store::kMeshEncryption, before, now);
  };
  for (;;) {
    const auto reached = AwaitNodes(store, stage, !off && stage > 0);
    if (!reached && !off && stage == static_cast<int>(Encryption::kPrepared)) TRY(go_to(0));
    TRY(reached);
    fmt::print("{}\n", kDone.at(static_cast<std::size_t>(stage)));
    std::fflush(stdout);
    if (stage == (off ? 0 : kLast)) return {};
    TRY(go_to(stage + (off ? -1 : 1)));
  }
}

Result<void> TryWireGuard(const Config& config) {
  TRY(MakeFolders(config.storage_path));  // for its key
  return net::WireGuard(ToMeshSettings(config, "")).Try();
}

struct EncryptFlags {
  std::string what;
  bool off = false;
};

Result<void> Encrypt(const Config& config, const EncryptFlags& flags) {
  if (flags.what == "mesh") return EncryptMesh(*OpenStore(config), flags.off);
  if (flags.off) return Fail(Code::kInvalid, "--off applies only to the mesh");
  return EncryptDatabase(config);
}

}  // namespace

Command EncryptCommand() {
  const auto flags = std::make_shared<EncryptFlags>();
  return {
      .name = "encrypt",
      .description = "Encrypt the traffic between nodes. Guests keep running.",
      .parameters = {{"WHAT",
                      &flags->what,
                      "mesh: WireGuard for the traffic of guests. database: TLS; run it on each "
                      "machine with a replica",
                      {.required = true, .one_of = {"mesh", "database"}}},
                     {"--off", &flags->off, "stop encrypting the mesh"}},
      .run = [flags](const Invocation& invocation) { return Encrypt(invocation.config, *flags); }};
}

CommandParameter PlainMeshFlag(bool& allow_plain_mesh) {
  return {"--allow-plain-mesh", &allow_plain_mesh,
          "if WireGuard does not work on this host, send the guests' traffic between nodes "
          "unencrypted"};
}

Result<void> CheckCanEncryptMesh(const Config& config) {
  const auto can = TryWireGuard(config);
  if (can) return {};
  return Fail(Code::kUnavailable,
              "cannot encrypt the guests' traffic between nodes: {}. That needs WireGuard in the "
              "kernel, and wireguard-tools. To go on without encryption, add --allow-plain-mesh",
              can.error().message);
}

Result<void> EncryptNewMesh(const Config& config, store::Store& store, bool allow_plain) {
  auto can = allow_plain ? TryWireGuard(config) : CheckCanEncryptMesh(config);
  if (can) TRY(store.cluster.GetOrMake(store::kMeshEncryption, std::to_string(kLast)));
  if (can || !allow_plain) return can;
  fmt::print(stderr,
             "Guest traffic between nodes is not encrypted: {}. To encrypt it later: sudo sf-node "
             "encrypt mesh\n",
             can.error().message);
  return {};
}

Result<void> EncryptNewCluster(const Config& config, store::Store& store, bool allow_plain_mesh) {
  if (!TRY(store.nodes.List()).empty() || !TRY(store.namespaces.Keys(kSystemNamespace)).empty())
    return {};
  TRY(EncryptNewMesh(config, store, allow_plain_mesh));
  if (!config.api_tls_cert.empty()) return {};
  TRY(CreateAuthority(config, store));
  const store::SharedSecret authority = TRY(store::ReadSharedSecrets(store.database)).authority;
  TRY(TrustAuthority(config, authority));
  // Standard output may get the key.
  fmt::print(stderr,
             "The API will speak HTTPS. When the daemon runs, log in with:\n"
             "  sf login https://{}:{} --fingerprint {}\n",
             config.node_ip, config.api_port, FingerprintOf(store::CertificatesOf(authority)));
  return {};
}

}  // namespace sf
