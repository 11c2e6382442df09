# SPDX-License-Identifier: Apache-2.0
# Each folder has a program of unit tests, which only links the libraries of that folder. Unit tests need neither root
# nor a network. host_tests need a host of tests/hosts.
# Tests are found by name, so a new one needs no line here. Test cases are in files that end in _test.cc. The other .cc
# files help them, for example with servers that misbehave.
# Builds with batches compile all files of a folder as one, so their names must differ, also in unnamed namespaces.
# Batches of a fixed size would shift with each new file, and make unrelated files collide.
pkg_check_modules(CATCH2 REQUIRED IMPORTED_TARGET catch2)
find_package(Catch2 REQUIRED)
include(${Catch2_DIR}/Catch.cmake)

# Catch2's main is compiled once for all programs, because it takes longer than most of our tests.
add_library(sf_test_main OBJECT unit_main.cc paths.cc)
set_property(SOURCE paths.cc PROPERTY
  COMPILE_DEFINITIONS SF_SOURCES="${PROJECT_SOURCE_DIR}" SF_SERVICES="$<TARGET_FILE:sf-services>")
target_link_libraries(sf_test_main PUBLIC sf_options PkgConfig::CATCH2)

if(CATCH2_VERSION VERSION_LESS 3)
  sf_precompile(sf_test_headers catch2/catch.hpp)
else()
  sf_precompile(sf_test_headers catch2/catch_test_macros.hpp)
endif()

# sf_add_cases(NAME LABEL): makes each case of NAME_tests a test of CTest.
function(sf_add_cases name label)
  if(SF_SANITIZE) # The build runs the program to list its cases, and sanitizers need fixed addresses.
    set_target_properties(${name}_tests PROPERTIES CROSSCOMPILING_EMULATOR "setarch;--addr-no-randomize")
  endif()
  # Catch2 2 succeeds if it finds no case, as it does for a name with a semicolon.
  catch_discover_tests(${name}_tests TEST_PREFIX ${name}.
    PROPERTIES LABELS ${label} TIMEOUT 1800 FAIL_REGULAR_EXPRESSION "No test cases matched|Invalid Filter")
endfunction()

# These take longest to compile, and Ninja begins with the first target.
# Files that use a database have their own batch, because rows and the kernel's objects share names such as Network.
file(GLOB SF_HOST_SOURCES CONFIGURE_DEPENDS host/*.cc)
foreach(source IN LISTS SF_HOST_SOURCES)
  file(STRINGS ${source} uses_database REGEX "^#include .*(counters|private_mariadb|test_networks|test_store)\\.h")
  if(uses_database)
    list(APPEND SF_HOST_DATABASE ${source})
  else()
    list(APPEND SF_HOST_OTHERS ${source})
  endif()
endforeach()
sf_batches(SF_HOST_DATABASE host_database ALL ${SF_HOST_DATABASE})
sf_batches(SF_HOST_OTHERS host_others ALL ${SF_HOST_OTHERS})
add_executable(host_tests EXCLUDE_FROM_ALL ${SF_HOST_DATABASE} ${SF_HOST_OTHERS})
target_link_libraries(host_tests PRIVATE sf_test_main sf_commands)
target_link_options(host_tests PRIVATE LINKER:--wrap=nft_run_cmd_from_buffer) # for host/nftables_calls.cc
target_compile_options(host_tests PRIVATE -O0)
sf_use_precompiled(host_tests sf_test_headers)
add_dependencies(host_tests sf-services)

add_custom_target(unit_tests)

# sf_unit_tests(FOLDER LIBRARY [SOURCE...]): makes unit/<last part of FOLDER>_tests, and a target of this name.
function(sf_unit_tests folder library)
  file(GLOB sources CONFIGURE_DEPENDS ${folder}/*.cc)
  cmake_path(GET folder FILENAME name)
  sf_batches(sources ${name}_tests ALL ${sources} ${ARGN})
  add_executable(${name}_tests ${sources})
  set_target_properties(${name}_tests PROPERTIES RUNTIME_OUTPUT_DIRECTORY unit)
  target_link_libraries(${name}_tests PRIVATE sf_test_main ${library})
  target_compile_options(${name}_tests PRIVATE -O0) # They take longer to compile than to run.
  sf_use_precompiled(${name}_tests sf_test_headers)
  sf_add_cases(${name} unit)
  add_dependencies(unit_tests ${name}_tests)
endfunction()

sf_unit_tests(gossip sf_gossip_transport)
# They run in real time, and each inline function exists only once in a program.
target_compile_options(gossip_tests PRIVATE -O2)
sf_unit_tests(templates sf_templates)
sf_unit_tests(compute sf_compute)
sf_unit_tests(images sf_images)
sf_unit_tests(net sf_net images/bad_server.cc)
sf_unit_tests(node/base sf_base)
sf_unit_tests(node/help sf_help)
sf_unit_tests(node/protocols "sf_protocols;sf_base" images/bad_server.cc)
sf_unit_tests(node/process sf_process)
sf_unit_tests(node/types sf_types)
sf_unit_tests(node/store sf_store)
sf_unit_tests(node/http sf_http)
sf_unit_tests(node/options sf_commands) # They read the options with the real commands.
sf_unit_tests(node/cluster sf_cluster)
sf_unit_tests(node/control sf_api) # They also check how the API shows the results.
sf_unit_tests(node/health sf_health)
sf_unit_tests(node/notify sf_notify)
sf_unit_tests(node/api sf_api)
sf_unit_tests(node/reconcile sf_reconcile)
sf_unit_tests(node/commands sf_commands)
sf_unit_tests(node/client sf_client images/bad_server.cc)
sf_unit_tests(node/cli sf_cli images/bad_server.cc)
sf_unit_tests(node sf_daemon node/http/test_certificates.cc)

# The gossip core in virtual time. These are separate programs, because their seeds take minutes.
file(GLOB SF_SIM_SOURCES CONFIGURE_DEPENDS sim/*.cc)
set(SF_SIM_TESTS ${SF_SIM_SOURCES})
list(FILTER SF_SIM_TESTS INCLUDE REGEX "_test\\.cc$")
list(FILTER SF_SIM_SOURCES EXCLUDE REGEX "(_test|_main)\\.cc$")
sf_library(sf_sim ${SF_SIM_SOURCES})
target_link_libraries(sf_sim PUBLIC sf_options sf_gossip)
target_compile_options(sf_sim PRIVATE -O2)
sf_batches(SF_SIM_TESTS sim_tests ALL ${SF_SIM_TESTS})
add_executable(sim_tests ${SF_SIM_TESTS})
target_link_libraries(sim_tests PRIVATE sf_test_main sf_sim)
target_compile_options(sim_tests PRIVATE -O2)
add_executable(sim_seeds sim/seeds_main.cc)
target_link_libraries(sim_seeds PRIVATE sf_sim)
sf_add_cases(sim sim)
add_test(NAME sim_seeds COMMAND sim_seeds --short)
set_tests_properties(sim_seeds PROPERTIES LABELS sim)

# Three nodes in one process: see world/README.md. Its files define functions of the product again, and the linker takes the
# first definition. That works for callers in other batches, which is why SF_STANDS_ALONE has worker_pool.cc.
file(GLOB SF_WORLD_SOURCES CONFIGURE_DEPENDS world/*.cc)
set(SF_WORLD_TESTS world/runs.cc world/world_test.cc host/private_mariadb.cc)
list(FILTER SF_WORLD_SOURCES EXCLUDE REGEX "/(runs|world_test)\\.cc$")
sf_batches(SF_WORLD_SOURCES world ALL ${SF_WORLD_SOURCES})
sf_batches(SF_WORLD_TESTS world_tests ALL ${SF_WORLD_TESTS})
add_executable(world_tests EXCLUDE_FROM_ALL ${SF_WORLD_SOURCES} ${SF_WORLD_TESTS})
target_link_libraries(world_tests PRIVATE sf_test_main sf_commands sf_command_line sf_sodium)
target_link_options(world_tests PRIVATE LINKER:--allow-multiple-definition)
set(load_templates _ZN2sf9Templates4LoadERKNSt10filesystem7__cxx114pathE)
target_compile_definitions(world_tests PRIVATE SF_LOAD_TEMPLATES="${load_templates}")
foreach(function adjtimex clock_gettime crypto_pwhash_str nanosleep pthread_cond_clockwait pthread_cond_timedwait time
    ${load_templates})
  target_link_options(world_tests PRIVATE LINKER:--wrap=${function})
endforeach()
sf_use_precompiled(world_tests sf_test_headers)

# These stages change the machine that they run on, so only tests/run starts them, on test hosts that it makes.
foreach(stage host world functional package)
  add_test(NAME ${stage} COMMAND ${CMAKE_COMMAND} -E echo "needs a test host: run sudo tests/run --only ${stage}")
  set_tests_properties(${stage} PROPERTIES SKIP_REGULAR_EXPRESSION "needs a test host")
endforeach()

add_executable(read_yaml EXCLUDE_FROM_ALL functional/support/read_yaml.cc)
target_link_libraries(read_yaml PRIVATE sf_cli)
sf_part_of_client(read_yaml)

# The agent of the tiny guest, for test_guest_agent.
add_executable(tiny_agent EXCLUDE_FROM_ALL guests/agent.cc)
target_link_libraries(tiny_agent PRIVATE nlohmann_json::nlohmann_json)

# The programs that tests/functional and tests/chaos start.
add_custom_target(functional_programs DEPENDS sf-node sf-node-crashable sf-node-next sf read_yaml tiny_agent)

add_subdirectory(bench)
if(SF_SANITIZE MATCHES fuzzer)
  add_subdirectory(fuzz)
endif()
