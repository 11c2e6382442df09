# SPDX-License-Identifier: Apache-2.0
# The view of the cluster is a library of its own, because the API and the reconciler may use only that.
sf_library(sf_cluster_view cluster_view.cc)
target_link_libraries(sf_cluster_view PUBLIC sf_model)

sf_library(sf_cluster
  backup.cc
  backup_file.cc
  cluster.cc
  cluster_metrics.cc
  cluster_secrets.cc
  database_hosts.cc
  key_ring.cc
  key_rotation.cc
  one_architecture.cc
  own_backups.cc
  replica_directory.cc
  role_keeper.cc
  storage_id.cc)
target_link_libraries(sf_cluster
  PUBLIC sf_cluster_view sf_gossip_transport sf_gossip sf_config sf_store sf_base
  PRIVATE PkgConfig::SODIUM)
