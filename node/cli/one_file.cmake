# SPDX-License-Identifier: Apache-2.0
# sf is one file that people can copy: it loads only the C library and libcurl. The daemon links the same parts of
# ours with shared libraries. node/package/copyright names all that is linked in.
include(CMakeDependentOption)
cmake_dependent_option(SF_ONE_FILE "Link all libraries except libcurl and the C library into sf" ON
                       "LINUX;NOT SF_SANITIZE" OFF)

# sf_linked_in(NAME SHARED LIBRARY...): makes the target NAME. It stands for the static LIBRARY in a program that has
# the property SF_LINKS_IN, and for the target SHARED in all others.
function(sf_linked_in name shared)
  add_library(${name} INTERFACE)
  if(NOT SF_ONE_FILE)
    target_link_libraries(${name} INTERFACE ${shared})
    return()
  endif()
  set(links_in $<BOOL:$<TARGET_PROPERTY:SF_LINKS_IN>>)
  target_link_libraries(${name} INTERFACE $<$<NOT:${links_in}>:${shared}>)
  foreach(library IN LISTS ARGN)
    find_library(SF_STATIC_${library} lib${library}.a)
    if(NOT SF_STATIC_${library})
      message(FATAL_ERROR "lib${library}.a is missing: run vagrant/provision.sh install client, or set -DSF_ONE_FILE=OFF")
    endif()
    target_link_libraries(${name} INTERFACE $<${links_in}:${SF_STATIC_${library}}>)
  endforeach()
endfunction()

sf_linked_in(sf_md $<TARGET_NAME_IF_EXISTS:PkgConfig::MD> md)
sf_linked_in(sf_sodium PkgConfig::SODIUM sodium)
sf_linked_in(sf_utf8proc PkgConfig::UTF8PROC utf8proc)
sf_linked_in(sf_yaml PkgConfig::YAML yaml)
# sf uses only plain tar. The linker must drop the other code of libarchive, which would need all its compressors.
sf_linked_in(sf_archive PkgConfig::ARCHIVE archive acl)
# Without the second flag, GNU ld finds zlib behind libcurl, and demands it for that dropped code.
target_link_options(sf_archive INTERFACE
  "$<$<BOOL:$<TARGET_PROPERTY:SF_LINKS_IN>>:LINKER:--gc-sections;LINKER:--allow-shlib-undefined>")

# Debian has no static fmt, so the parts of sf take all of it from its headers.
add_library(sf_fmt INTERFACE)
target_link_libraries(sf_fmt INTERFACE $<IF:$<BOOL:$<TARGET_PROPERTY:SF_LINKS_IN>>,fmt::fmt-header-only,fmt::fmt>)
sf_precompile(sf_client_headers)
if(SF_PRECOMPILE)
  target_link_libraries(sf_client_headers PRIVATE fmt::fmt-header-only)
endif()

function(sf_part_of_client target)
  target_compile_definitions(${target} PRIVATE FMT_HEADER_ONLY=1)
  sf_use_precompiled(${target} sf_client_headers)
endfunction()
