# SPDX-License-Identifier: Apache-2.0
# The programs that the suites measure, also for comparison. The target bench is built on demand.
add_executable(bench_floor EXCLUDE_FROM_ALL floor.cc)
target_link_libraries(bench_floor
  PRIVATE sf_options fmt::fmt PkgConfig::LIBVIRT PkgConfig::ARCHIVE)

add_executable(bench_idle EXCLUDE_FROM_ALL idle.cc)
target_link_libraries(bench_idle PRIVATE sf_options fmt::fmt PkgConfig::LIBVIRT mysqlcppconn)

# Linked statically, like the programs with which it is compared.
find_library(SF_STATIC_UV libuv_a.a)
add_executable(gossip_adapter EXCLUDE_FROM_ALL gossip_adapter.cc)
if(SF_STATIC_UV AND NOT SF_SANITIZE)
  target_sources(gossip_adapter PRIVATE $<TARGET_OBJECTS:sf_gossip>
    $<TARGET_OBJECTS:sf_gossip_transport> $<TARGET_OBJECTS:sf_loop>)
  target_compile_definitions(gossip_adapter PRIVATE FMT_HEADER_ONLY)
  target_link_options(gossip_adapter PRIVATE -static)
  target_link_libraries(gossip_adapter PRIVATE sf_options ${SF_STATIC_UV} sodium)
else()
  target_link_libraries(gossip_adapter PRIVATE sf_gossip_transport PkgConfig::UV)
endif()

add_custom_target(bench DEPENDS sf-node bench_floor bench_idle gossip_adapter)
