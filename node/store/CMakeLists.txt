# SPDX-License-Identifier: Apache-2.0
# The schema is compiled in: sf-node can migrate a database with no other file at hand.
file(GLOB schema_sql CONFIGURE_DEPENDS schema/*.sql)
set(SF_SCHEMA_SQL ${schema_sql} PARENT_SCOPE)
sf_compile_schema(${CMAKE_CURRENT_BINARY_DIR}/generated ${schema_sql})

sf_library(sf_store
  access/apply_lock_store.cc
  access/budgets.cc
  access/default_quota.cc
  access/grant_store.cc
  access/lab_deadline_store.cc
  access/leftovers.cc
  access/namespace_keys.cc
  access/namespace_limits.cc
  access/namespace_store.cc
  access/people_store.cc
  cache/current_picture.cc
  cache/node_use.cc
  cache/picture.cc
  cache/picture_file.cc
  cache/picture_reader.cc
  cache/picture_text.cc
  cache/urgent_change.cc
  database_move.cc
  dump.cc
  event_feed.cc
  event_store.cc
  expiry_pause.cc
  key_ranges.cc
  lab_expiry.cc
  groups/group_store.cc
  images/artifact_access.cc
  images/artifact_publish.cc
  images/artifact_store.cc
  images/blob_copy_store.cc
  images/blob_store.cc
  images/deleted_blobs.cc
  images/image_source_store.cc
  images/named_snapshot_store.cc
  images/snapshot_series.cc
  images/snapshot_store.cc
  images/uncleaned_disks.cc
  images/upload_store.cc
  instances/agent_operation_store.cc
  instances/device_claims.cc
  instances/instance_create.cc
  instances/instance_names.cc
  instances/instance_states.cc
  instances/instance_store.cc
  instances/kept_disks_store.cc
  instances/lab_deadlines.cc
  instances/lineage_store.cc
  instances/snapshot_schedules.cc
  instances/ssh_keys.cc
  instances/stop_times.cc
  instances/wanted_power.cc
  metadata.cc
  networks/address_pool.cc
  networks/interface_ports.cc
  networks/interface_store.cc
  networks/network_store.cc
  nodes/cluster_store.cc
  nodes/node_store.cc
  nodes/node_subnets.cc
  nodes/role_store.cc
  nodes/upgrade.cc
  nodes/work_store.cc
  reap.cc
  schema.cc
  schema_change.cc
  schema_lock.cc
  sql/connection.cc
  sql/database.cc
  sql/server_gate.cc
  sql/server_settings.cc
  store.cc
  tombstones.cc
  revival.cc
  nodes/shared_secrets.cc
  access/machine_keys.cc
  backup_schedule.cc
  networks/lan_rules.cc
  instances/restart_store.cc)
target_include_directories(sf_store PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(sf_store PUBLIC sf_model sf_base PRIVATE mysqlcppconn PkgConfig::SODIUM OpenSSL::Crypto)

add_custom_target(schema
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/print-schema > ${CMAKE_CURRENT_SOURCE_DIR}/schema.sql
  VERBATIM)
