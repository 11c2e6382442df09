# SPDX-License-Identifier: Apache-2.0
# The schema is compiled in: sf-node can migrate a database with no other file at hand.
file(GLOB schema_sql CONFIGURE_DEPENDS schema/*.sql)
set(SF_SCHEMA_SQL ${schema_sql} PARENT_SCOPE)
sf_compile_schema(${CMAKE_CURRENT_BINARY_DIR}/generated ${schema_sql})

sf_library(sf_store
  address_pool.cc
  agent_operation_store.cc
  apply_lock_store.cc
  artifact_publish.cc
  artifact_store.cc
  blob_copy_store.cc
  blob_store.cc
  cluster_store.cc
  sql/connection.cc
  cache/current_picture.cc
  sql/database.cc
  database_move.cc
  device_claims.cc
  dump.cc
  event_store.cc
  group_store.cc
  image_source_store.cc
  instance_create.cc
  instance_states.cc
  instance_store.cc
  interface_ports.cc
  interface_store.cc
  leftovers.cc
  metadata.cc
  namespace_limits.cc
  namespace_store.cc
  network_store.cc
  node_store.cc
  cache/picture.cc
  cache/picture_reader.cc
  cache/picture_text.cc
  reap.cc
  role_store.cc
  schema.cc
  schema_change.cc
  schema_lock.cc
  sql/server_gate.cc
  sql/server_settings.cc
  snapshot_store.cc
  store.cc
  tombstones.cc
  upload_store.cc
  work_store.cc)
target_include_directories(sf_store PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(sf_store PUBLIC sf_model sf_base PRIVATE mysqlcppconn PkgConfig::SODIUM OpenSSL::Crypto)
