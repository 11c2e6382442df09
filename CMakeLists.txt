# SPDX-License-Identifier: Apache-2.0
cmake_minimum_required(VERSION 4.4)
set(CMAKE_CXX_FLAGS_RELEASE -O2 CACHE STRING "As Debian builds its packages")
project(shakenfist VERSION 0.9.0 LANGUAGES CXX
        DESCRIPTION "A deliberately minimal cloud: one daemon, libvirt, VXLAN and MySQL")
include(node/package/version.cmake)
include(node/package/compiler.cmake)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # There are none, and the scan would read each file twice.
set(CMAKE_CXX_EXTENSIONS ON) # TRY in node/base/result.h is a GNU statement expression.
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()

set(SF_SANITIZE "" CACHE STRING "Sanitizers for every target: empty, or as in the presets asan and tsan")
if(SF_SANITIZE)
  # With a sanitizer, g++ reports uninitialised variables in libstdc++'s own <regex>.
  add_compile_options(-fsanitize=${SF_SANITIZE} -fno-omit-frame-pointer -fno-sanitize-recover=all
                      $<$<CXX_COMPILER_ID:GNU>:-Wno-maybe-uninitialized>)
  add_link_options(-fsanitize=${SF_SANITIZE})
endif()

# The flags of Debian 13's dpkg-buildflags with hardening=+all. The compiler makes PIE by default.
if(CMAKE_BUILD_TYPE MATCHES "Rel")
  add_compile_options(-U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 -fstack-protector-strong -Wformat -Werror=format-security
                      $<$<NOT:$<PLATFORM_ID:Darwin>>:-fstack-clash-protection>
                      $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},aarch64>:-mbranch-protection=standard>
                      $<$<STREQUAL:${CMAKE_SYSTEM_PROCESSOR},x86_64>:-fcf-protection>)
  add_link_options($<$<NOT:$<PLATFORM_ID:Darwin>>:LINKER:-z,relro,-z,now>)
endif()

find_program(SF_CCACHE ccache)
if(SF_CCACHE)
  # Without the sloppiness, ccache ignores files with a precompiled header. The depend mode saves preprocessing.
  set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=1 ${SF_CCACHE})
endif()

find_package(CLI11 REQUIRED)
find_package(Iconv REQUIRED)
find_package(Threads REQUIRED)
find_package(PkgConfig REQUIRED)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
if(NOT APPLE) # macOS has its own SHA-1.
  pkg_check_modules(MD REQUIRED IMPORTED_TARGET libmd)
endif()
pkg_check_modules(SODIUM REQUIRED IMPORTED_TARGET libsodium)
pkg_check_modules(CURL REQUIRED IMPORTED_TARGET libcurl)
pkg_check_modules(ARCHIVE REQUIRED IMPORTED_TARGET libarchive)
pkg_check_modules(UTF8PROC REQUIRED IMPORTED_TARGET libutf8proc)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
option(BUILD_TESTING "Build the tests, which need Catch2" ON)
option(SF_CLIENT_ONLY "Build only sf, which needs none of the libraries of a node")
if(NOT SF_CLIENT_ONLY)
  find_package(OpenSSL REQUIRED)
  find_package(spdlog REQUIRED)
  find_package(ZLIB REQUIRED)
  find_package(prometheus-cpp REQUIRED COMPONENTS core)
  pkg_check_modules(CRYPT REQUIRED IMPORTED_TARGET libcrypt)
  pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv)
  pkg_check_modules(LIBVIRT REQUIRED IMPORTED_TARGET libvirt)
  pkg_check_modules(XML REQUIRED IMPORTED_TARGET libxml-2.0)
  pkg_check_modules(NETLINK REQUIRED IMPORTED_TARGET libnl-3.0 libnl-nf-3.0)
  pkg_check_modules(NFTABLES REQUIRED IMPORTED_TARGET libnftables)
  pkg_check_modules(HTTPLIB REQUIRED IMPORTED_TARGET cpp-httplib)
  pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
endif()

# Options of all our targets. Paths of includes begin at the top of the source tree.
add_library(sf_options INTERFACE)
target_include_directories(sf_options INTERFACE ${CMAKE_SOURCE_DIR})
# Warnings are errors only in the presets for developers and in CI, because a newer compiler has new warnings.
target_compile_options(sf_options INTERFACE -pthread -Wall -Wextra -Wpedantic -Wshadow -Wconversion)
# Parsers compare characters as signed numbers. On arm64, char has no sign by default.
target_compile_options(sf_options INTERFACE -fsigned-char)
target_compile_options(sf_options INTERFACE $<$<CXX_COMPILER_ID:Clang>:-Wno-c2y-extensions>) # TRY uses __COUNTER__.
# clang 22 rejects the code with which fmt 10 checks a format at compile time. GCC still does that check.
if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND fmt_VERSION_MAJOR EQUAL 10)
  target_compile_definitions(sf_options INTERFACE FMT_CONSTEVAL=)
endif()

# Precompiled headers pay only with clang: g++ needs a second to load them. CMake's own have paths of the checkout in
# them, so a compiler cache would find nothing in another one. These consist of system headers only.
option(SF_PRECOMPILE "Precompile the headers of libraries; needs clang and -O0")

# sf_precompile(NAME HEADER...): precompiles the common headers and these.
function(sf_precompile name)
  if(NOT SF_PRECOMPILE)
    return()
  endif()
  find_file(path features.h NO_CACHE REQUIRED) # The source may be any header of the system.
  set_source_files_properties(${path} PROPERTIES LANGUAGE CXX COMPILE_OPTIONS -xc++-header)
  add_library(${name} OBJECT EXCLUDE_FROM_ALL ${path})
  target_link_libraries(${name} PRIVATE sf_options fmt::fmt)
  target_compile_options(${name} PRIVATE -w -fpch-instantiate-templates "SHELL:-Xclang -fno-pch-timestamp")
  foreach(common algorithm chrono condition_variable deque expected filesystem fstream future set sstream thread
                 variant fmt/format.h nlohmann/json.hpp ${ARGN})
    target_compile_options(${name} PRIVATE "SHELL:-include ${common}")
  endforeach()
  add_custom_target(${name}_ready DEPENDS ${name}) # Ninja would not wait for the library itself.
endfunction()

function(sf_use_precompiled target name)
  if(SF_PRECOMPILE AND NOT target MATCHES "gossip|sim") # These always have the optimiser.
    target_compile_options(${target} PRIVATE "SHELL:-include-pch $<TARGET_OBJECTS:${name}>")
    add_dependencies(${target} ${name}_ready)
  endif()
endfunction()
sf_precompile(sf_headers)

# sf_batches(RESULT NAME SIZE SOURCE...): sets RESULT to sources that each include up to SIZE files, so that common
# headers are read only once. SIZE may be ALL. If SF_BATCH is 1, every file is compiled alone.
# CMake's own unity build uses absolute paths, so a compiler cache would find nothing in another checkout.
# A file is compiled alone if some program replaces it, or if its headers or short names conflict with those of others.
set(SF_BATCH 8 CACHE STRING "Files compiled as one: more is quicker from nothing, and slower after a small change")
set(SF_STANDS_ALONE gossip/advert_codec.cc net/services_image.cc node/api/openapi/openapi.cc
  node/api/openapi/schemas.cc node/base/release.cc node/base/test_point.cc node/base/worker_pool.cc
  node/http/local_server.cc node/options/command_line.cc node/store/schema.cc)
function(sf_batches result name size)
  set(alone "")
  set(batch "")
  set(count 0)
  set(number 0)
  while(ARGN)
    list(POP_FRONT ARGN source)
    cmake_path(ABSOLUTE_PATH source OUTPUT_VARIABLE path)
    cmake_path(IS_PREFIX PROJECT_BINARY_DIR ${path} is_generated)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${PROJECT_SOURCE_DIR})
    if(SF_BATCH EQUAL 1 OR path IN_LIST SF_STANDS_ALONE OR is_generated)
      list(APPEND alone ${source})
    else()
      string(APPEND batch "#include \"${path}\"\n")
      math(EXPR count "${count} + 1")
    endif()
    if(count STREQUAL size OR (NOT ARGN AND batch))
      file(CONFIGURE OUTPUT batch/${name}_${number}.cc CONTENT "${batch}" @ONLY)
      list(APPEND alone ${CMAKE_CURRENT_BINARY_DIR}/batch/${name}_${number}.cc)
      math(EXPR number "${number} + 1")
      set(batch "")
      set(count 0)
    endif()
  endwhile()
  set(${result} ${alone} PARENT_SCOPE)
endfunction()

# sf_library(NAME SOURCE...): a static library.
function(sf_library name)
  sf_batches(sources ${name} ${SF_BATCH} ${ARGN})
  add_library(${name} STATIC ${sources})
  if(name MATCHES "^sf_(common|help|protocols|types|client|cli)$")
    sf_part_of_client(${name})
  else()
    sf_use_precompiled(${name} sf_headers)
  endif()
endfunction()

# sf_embed(FUNCTION OUTPUT FILE...): makes the source OUTPUT, in which FUNCTION returns these files.
function(sf_embed function output)
  add_custom_command(
    OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} "-DTEXTS=${ARGN}" -DFUNCTION=${function} -DOUTPUT=${output}
            -P ${PROJECT_SOURCE_DIR}/templates/embed.cmake
    DEPENDS ${ARGN} ${PROJECT_SOURCE_DIR}/templates/embed.cmake
    VERBATIM)
endfunction()

include(node/cli/one_file.cmake)

# In the order of dependencies: a target may only link targets that are listed above it.
add_subdirectory(node/base)
add_subdirectory(node/help)
add_subdirectory(node/protocols)
add_subdirectory(node/types)
add_subdirectory(node/client)
add_subdirectory(node/cli)
if(NOT SF_CLIENT_ONLY)
  add_subdirectory(node/process)
  add_subdirectory(templates)
  add_subdirectory(gossip)
  add_subdirectory(compute)
  add_subdirectory(images)
  add_subdirectory(net)
  add_subdirectory(node)
  if(BUILD_TESTING)
    enable_testing()
    add_subdirectory(tests)
  endif()
endif()
add_subdirectory(node/package)
