# SPDX-License-Identifier: Apache-2.0
# One program for each *_fuzz.cc: see target.h.
add_library(sf_fuzz_target OBJECT target.cc)
target_link_libraries(sf_fuzz_target PUBLIC sf_api sf_cli sf_cluster sf_compute sf_config sf_gossip_transport sf_http
  sf_images sf_net)

file(GLOB SF_FUZZ_SOURCES CONFIGURE_DEPENDS *_fuzz.cc)
add_custom_target(fuzz_targets)
foreach(source IN LISTS SF_FUZZ_SOURCES)
  cmake_path(GET source STEM name)
  add_executable(${name} ${source})
  target_link_libraries(${name} PRIVATE sf_fuzz_target)
  target_link_options(${name} PRIVATE -fsanitize=fuzzer)
  add_dependencies(fuzz_targets ${name})
endforeach()
