# SPDX-License-Identifier: Apache-2.0
# The things that all parts need.

# The part that sf uses, too.
sf_library(sf_common
  address_block.cc
  file.cc
  fingerprint.cc
  host_name.cc
  json_text.cc
  netblock.cc
  open_port.cc
  port_ranges.cc
  option_text.cc
  release.cc
  request_scope.cc
  terminal_text.cc
  text.cc
  text_encoding.cc
  typed_value.cc
  uuid.cc
  ipv6.cc
  table.cc
  terminal.cc)
set_source_files_properties(release.cc PROPERTIES COMPILE_DEFINITIONS SF_RELEASE="${SF_RELEASE}")
target_link_libraries(sf_common
  PUBLIC sf_options Threads::Threads sf_fmt nlohmann_json::nlohmann_json
  PRIVATE sf_sodium sf_utf8proc Iconv::Iconv)
if(SF_CLIENT_ONLY)
  return()
endif()

# The event loop is separate, so that a process with only gossip loads no other library.
sf_library(sf_loop event_loop.cc)
target_link_libraries(sf_loop PUBLIC sf_options Threads::Threads PRIVATE PkgConfig::UV)

sf_library(sf_base
  log.cc
  metrics.cc
  pci_device.cc
  periodic_job.cc
  reserved_netblocks.cc
  test_point.cc
  worker_pool.cc)
target_link_libraries(sf_base PUBLIC sf_common sf_loop PRIVATE spdlog::spdlog prometheus-cpp::core)
