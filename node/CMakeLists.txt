# SPDX-License-Identifier: Apache-2.0
# The daemon. A folder may only link folders that are listed above it.

# sf_compile_schema(FOLDER FILE...): makes FOLDER/node/store/schema_files.h of these steps, in order.
function(sf_compile_schema folder)
  set(SF_SCHEMA_FILES "")
  set(number 0)
  foreach(file IN LISTS ARGN)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
    file(READ ${file} text)
    math(EXPR number "${number} + 1")
    string(APPEND SF_SCHEMA_FILES "    {${number}, R\"~~~(${text})~~~\"},\n")
  endforeach()
  configure_file(${PROJECT_SOURCE_DIR}/node/store/schema_files.h.in ${folder}/node/store/schema_files.h @ONLY)
endfunction()

add_subdirectory(model)
add_subdirectory(store)
add_subdirectory(http)
add_subdirectory(options)
add_subdirectory(cluster)
add_subdirectory(control)
add_subdirectory(health)
add_subdirectory(notify)
add_subdirectory(api)
add_subdirectory(reconcile)

sf_library(sf_daemon
  daemon/certificates.cc
  daemon/daemon.cc
  daemon/database_guard.cc
  daemon/database_uptimes.cc
  daemon/host_hardware.cc
  daemon/host_metrics.cc
  daemon/jobs.cc
  daemon/parts.cc
  daemon/settings.cc
  daemon/storage_checks.cc
  daemon/storage_lock.cc
  daemon/unclean_starts.cc
  daemon/database_identity.cc
  daemon/new_secrets.cc
  daemon/disk_probe.cc
  daemon/health_values.cc
  daemon/reach_notices.cc
  daemon/job_scheduler.cc
  daemon/schedule.cc
  daemon/pending_updates.cc)
target_link_libraries(sf_daemon
  PUBLIC sf_cluster sf_api sf_http sf_config sf_notify sf_reconcile sf_store sf_compute sf_net sf_images sf_templates sf_base
  PRIVATE PkgConfig::SYSTEMD)

add_subdirectory(commands)

add_library(sf_main OBJECT main.cc)
target_link_libraries(sf_main PUBLIC sf_commands)
add_executable(sf-node)
target_link_libraries(sf-node PRIVATE sf_main)
# Runs beside the daemon, in a container.
add_dependencies(sf-node sf-services)

# The same daemon for tests that kill it between two steps of its work.
add_executable(sf-node-crashable EXCLUDE_FROM_ALL base/armed_test_point.cc)
target_link_libraries(sf-node-crashable PRIVATE sf_main)
add_dependencies(sf-node-crashable sf-services)

# For the tests of upgrades: a daemon that looks like the next release to the nodes beside it. The files that differ
# are compiled again, and the linker finds them before those in the libraries.
add_executable(sf-node-next EXCLUDE_FROM_ALL base/release.cc store/schema.cc ../gossip/advert_codec.cc)
file(GLOB next_steps ${PROJECT_SOURCE_DIR}/tests/functional/releases/next_release/*.sql)
sf_compile_schema(${CMAKE_CURRENT_BINARY_DIR}/next ${SF_SCHEMA_SQL} ${next_steps})
target_include_directories(sf-node-next PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/next)
target_compile_definitions(sf-node-next PRIVATE SF_NEXT_RELEASE SF_RELEASE="${PROJECT_VERSION}-next")
target_link_libraries(sf-node-next PRIVATE sf_main)
add_dependencies(sf-node-next sf-services)
