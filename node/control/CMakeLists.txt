# SPDX-License-Identifier: Apache-2.0
# Places, creates and changes instances. The HTTP API and the keeper of groups call it.
sf_library(sf_control
  affinity.cc
  scheduler.cc
  upgrade_check.cc)
target_link_libraries(sf_control PUBLIC sf_model sf_store sf_cluster_view sf_compute sf_images)
