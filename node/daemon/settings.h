// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <filesystem>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "compute/domain_spec.h"
#include "compute/kvm_probe.h"
#include "gossip/advert.h"
#include "images/image_cache.h"
#include "images/upload_files.h"
#include "net/mesh.h"
#include "node/cluster/cluster_secrets.h"
#include "node/cluster/cluster_view.h"
#include "node/cluster/database_hosts.h"
#include "node/cluster/key_ring.h"
#include "node/http/server.h"
#include "node/model/instance.h"
#include "node/model/node_record.h"
#include "node/options/config.h"
#include "node/reconcile/agents/agents.h"
#include "node/reconcile/images/blob_shelf.h"
#include "node/reconcile/networks/network_services.h"
#include "node/store/store.h"

namespace sf {

// Turns the options into the settings of each part of the daemon.

/// Creates the folders for instances, images and services below STORAGE_PATH.
Result<void> MakeFolders(const std::filesystem::path& storage);
/// The database of `config`, with this node as the author of events.
std::unique_ptr<store::Store> OpenStore(const Config& config);
/// Includes the check of image URLs, which must not lead to `node_addresses`.
images::ImageLimits ToImageLimits(const Config& config,
                                  std::function<std::set<std::string>()> node_addresses,
                                  images::EnsureRoom room);
http::Options ToHttpOptions(const Config& config, const http::TlsServer* tls,
                            std::function<bool(const http::Request&)> streams_body,
                            Tunnels& tunnels);
net::MeshSettings ToMeshSettings(const Config& config, const std::string& cluster_id);
reconcile::AgentOperationJob::Settings ToAgentSettings(const Config& config);
reconcile::ShelfSettings ToShelfSettings(const Config& config);
reconcile::ServicesSettings ToServicesSettings(const Config& config, const ClusterSecrets& secrets);
/// While the option is being changed, nodes may have different values.
Result<void> EnsureFloatingNetwork(const Config& config, store::Store& store);
/// The type that the operator chose. For auto, KVM only if it could run a guest.
Result<std::unique_ptr<compute::Accelerator>> ChooseAccelerator(const Config& config);
/// The content of this node's row.
/// `reclaimable`: bytes on the disk that the node deletes when it needs room.
NodeRecord DescribeNode(const Config& config, const std::string& egress_nic, const KeyRing& keys,
                        std::uint64_t reclaimable, compute::VirtType virt_type, double ram_ratio);

/// RAM_OVERCOMMIT_RATIO, or that of the cluster, which its first node decides. 0: the node promises
/// no more memory than it has.
Result<double> RamRatio(const Config& config, store::Store& store);
gossip::Amounts ToAmounts(const Capacity& room);
/// The address for viewers of the screens of this node's instances.
std::string ScreenHost(const Config& config);
/// The URL of the API for commands on this host.
std::string LocalUrl(const Config& config);

}  // namespace sf
