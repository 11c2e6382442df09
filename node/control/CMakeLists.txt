# SPDX-License-Identifier: Apache-2.0
# Places, creates and changes instances. The HTTP API and the keeper of groups call it.
sf_library(sf_control
  affinity.cc
  architecture_fit.cc
  context.cc
  differences.cc
  disk_bases.cc
  dry_run.cc
  group_members.cc
  groups.cc
  image_names.cc
  instance_change.cc
  instance_create.cc
  instance_request.cc
  metadata.cc
  network_request.cc
  networks.cc
  password.cc
  scheduler.cc
  successor.cc
  upgrade_check.cc)
target_link_libraries(sf_control PUBLIC sf_machine sf_model sf_store sf_cluster_view sf_compute sf_images
  PRIVATE PkgConfig::CRYPT PkgConfig::SODIUM)
