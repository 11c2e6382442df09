// SPDX-License-Identifier: Apache-2.0
#include "node/commands/clear_host.h"

#include <filesystem>

#include "compute/hypervisor.h"
#include "net/docker.h"
#include "net/guest_nics.h"
#include "net/host_guard.h"
#include "net/vxlan_mesh.h"
#include "node/base/storage_lock.h"
#include "node/cluster/cluster_secrets.h"
#include "node/daemon_settings.h"
#include "node/reconcile/network_services.h"
#include "templates/render.h"

namespace sf {
namespace {

Result<void> CheckEmpty(const Config& config, const std::string& cluster_id) {
  const auto domains = TRY(compute::Hypervisor(config.libvirt_uri, cluster_id).List());
  if (domains.empty()) return {};
  return Fail(
      Code::kConflict,
      "{} instances are on this host, {} among them: delete them first (sf instance delete)",
      domains.size(), domains.begin()->first);
}

/// Stopped first, because sf-services would restore its links.
Result<void> StopServices(net::Docker& docker, std::vector<std::string>& done) {
  for (const std::string& name : TRY(docker.List())) {
    TRY(docker.Remove(name));
    done.push_back("container " + name);
  }
  for (const std::string& name : TRY(docker.RemoveImages())) done.push_back("image " + name);
  return {};
}

Result<void> LeaveMeshes(const Config& config, const std::string& cluster_id,
                         std::vector<std::string>& done) {
  const Templates templates = TRY(Templates::Load(config.template_path));
  net::GuestNics nics(cluster_id, templates);
  const auto present = TRY(nics.Read());
  TRY(nics.Keep({}, present));
  for (const auto& [name, link] : present.taps) done.push_back("NIC " + name);

  net::MeshSettings settings = ToMeshSettings(config, cluster_id);
  settings.nic = "lo";  // Any link will do, because none is created. The meshes' own may be gone.
  const net::VxlanMesh mesh(settings);
  const net::Kernel kernel = TRY(mesh.Read());
  const auto found = net::FindMeshes(mesh.settings(), kernel);
  const auto outcome = TRY(mesh.Keep({}, kernel));
  if (!outcome.errors.empty()) return tl::unexpected(outcome.errors.begin()->second);
  TRY(net::HostGuard(cluster_id, templates).Keep());
  for (const auto& [vni, network] : found) {
    done.push_back(fmt::format("mesh {} of network {}", vni, network));
  }
  return {};
}

}  // namespace

Result<void> CheckNoInstances(const Config& config) {
  const auto secrets = RecallSecrets(config);
  if (secrets) return CheckEmpty(config, secrets->cluster_id);
  if (secrets.error().code == Code::kNotFound) return {};
  return tl::unexpected(secrets.error());
}

Result<std::vector<std::string>> ClearHost(const Config& config) {
  std::vector<std::string> done;
  const auto secrets = RecallSecrets(config);
  // This host was never a node.
  if (!secrets && secrets.error().code == Code::kNotFound) return done;
  if (!secrets) return tl::unexpected(secrets.error());
  const StorageLock lock = TRY(StorageLock::Take(config.storage_path));
  TRY(CheckEmpty(config, secrets->cluster_id));
  const auto settings = ToServicesSettings(config, *secrets);
  // Without Docker, there are no containers to stop.
  if (std::filesystem::exists(settings.docker_socket)) {
    net::Docker docker(settings.docker_socket, secrets->cluster_id);
    TRY(StopServices(docker, done));
  }
  TRY(reconcile::ClearEgress(settings));
  TRY(LeaveMeshes(config, secrets->cluster_id, done));
  return done;
}

}  // namespace sf
