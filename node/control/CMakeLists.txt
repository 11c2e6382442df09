# SPDX-License-Identifier: Apache-2.0
# Places, creates and changes instances. The HTTP API and the keeper of groups call it.
sf_library(sf_control
  context.cc
  differences.cc
  dry_run.cc
  groups/group_members.cc
  groups/groups.cc
  images/disk_bases.cc
  images/image_names.cc
  instances/affinity.cc
  instances/architecture_fit.cc
  instances/instance_change.cc
  instances/instance_create.cc
  instances/instance_request.cc
  instances/password.cc
  instances/scheduler.cc
  instances/successor.cc
  instances/upgrade_check.cc
  metadata.cc
  networks/network_request.cc
  networks/networks.cc)
target_link_libraries(sf_control PUBLIC sf_machine sf_model sf_store sf_cluster_view sf_compute sf_images
  PRIVATE PkgConfig::CRYPT PkgConfig::SODIUM)
