# SPDX-License-Identifier: Apache-2.0
# The frozen schemas are compiled in.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi/frozen_schemas.json)
file(READ openapi/frozen_schemas.json SF_FROZEN_SCHEMAS)
configure_file(openapi/frozen_schemas.h.in ${CMAKE_CURRENT_BINARY_DIR}/generated/node/api/openapi/frozen_schemas.h @ONLY)

sf_library(sf_api
  api.cc
  body.cc
  resources.cc
  router.cc
  units.cc
  views.cc
  auth/auth.cc
  auth/key_uses.cc
  auth/login_limit.cc
  auth/node_token.cc
  auth/sealed_claims.cc
  auth/ticket.cc
  forwarding/delegation.cc
  forwarding/forward.cc
  forwarding/local.cc
  forwarding/peer_blobs.cc
  forwarding/peer_health.cc
  forwarding/streams.cc
  openapi/openapi.cc
  openapi/schemas.cc
  openapi/unknown_fields.cc
  routes/addresses.cc
  routes/agent_operations.cc
  routes/apply_lock.cc
  routes/artifacts.cc
  routes/blobs.cc
  routes/dashboard.cc
  routes/devices.cc
  routes/dry_run.cc
  routes/events.cc
  routes/groups.cc
  routes/images.cc
  routes/instances.cc
  routes/interfaces.cc
  routes/joins.cc
  routes/labels.cc
  routes/namespaces.cc
  routes/networks.cc
  routes/nodes.cc
  routes/pages.cc
  routes/ports.cc
  routes/restore.cc
  routes/snapshots.cc
  routes/status.cc
  routes/uploads.cc
  routes/usage.cc
  routes/client.cc
  routes/client_file.cc
  auth/key_watch.cc
  query_options.cc
  waits.cc)
target_include_directories(sf_api PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(sf_api
  PUBLIC sf_control sf_health sf_http sf_model sf_store sf_cluster_view sf_compute sf_images sf_base
  PRIVATE sf_config sf_templates PkgConfig::SODIUM)
