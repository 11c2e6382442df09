# SPDX-License-Identifier: Apache-2.0
# Decides and stores each change. The HTTP API and the keeper of groups call it.
sf_library(sf_control
  access/apply_lock.cc
  access/cleaning.cc
  access/keys.cc
  access/namespaces.cc
  context.cc
  differences.cc
  dry_run.cc
  groups/group_members.cc
  groups/groups.cc
  groups/take.cc
  images/add_image.cc
  images/artifacts.cc
  images/disk_bases.cc
  images/image_names.cc
  images/uploads.cc
  instances/affinity.cc
  instances/agent_operations.cc
  instances/architecture_fit.cc
  instances/disk_snapshots.cc
  instances/instance_change.cc
  instances/instance_create.cc
  instances/instance_request.cc
  instances/instance_restore.cc
  instances/lifetime.cc
  instances/named_snapshots.cc
  instances/key_removal.cc
  instances/password.cc
  instances/scheduler.cc
  instances/successor.cc
  instances/upgrade_check.cc
  metadata.cc
  networks/interfaces.cc
  networks/network_edits.cc
  networks/network_request.cc
  networks/networks.cc
  nodes/nodes.cc
  networks/lans.cc
  instances/earlier_guest.cc
  instances/instance_from_snapshot.cc
  instances/ranking.cc
  instances/former_addresses.cc
  instances/new_instance.cc
  instances/replacement.cc)
target_link_libraries(sf_control PUBLIC sf_machine sf_model sf_store sf_cluster_view sf_compute sf_images
  PRIVATE PkgConfig::CRYPT PkgConfig::SODIUM)
