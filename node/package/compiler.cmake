# SPDX-License-Identifier: Apache-2.0
# Checks the compiler, and finds the C++ library of GCC, which may be newer than that of the system.

function(sf_require_compiler name least version)
  if(version VERSION_LESS least)
    message(FATAL_ERROR "This needs ${name} ${least} or later, not ${version}. Install it as docs/installation.md says, "
                        "and then run: cmake --fresh --preset release")
  endif()
endfunction()

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU")
  set(SF_GCC ${CMAKE_CXX_COMPILER})
elseif(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  sf_require_compiler(clang 22 ${CMAKE_CXX_COMPILER_VERSION})
endif()
if(NOT LINUX OR CMAKE_CXX_FLAGS MATCHES "-stdlib=libc")
  return()
endif()

find_program(SF_GCC g++ DOC "The GCC whose C++ library clang uses" REQUIRED)

function(sf_ask_gcc result option)
  execute_process(COMMAND ${SF_GCC} ${option} OUTPUT_VARIABLE ${result} OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  return(PROPAGATE ${result})
endfunction()

sf_ask_gcc(version -dumpfullversion)
sf_require_compiler(GCC 16 ${version})

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang") # By itself, it would look only below /usr.
  sf_ask_gcc(libgcc -print-libgcc-file-name)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  add_compile_options(--gcc-install-dir=${gcc_directory})
  add_link_options(--gcc-install-dir=${gcc_directory})
endif()

sf_ask_gcc(library -print-file-name=libstdc++.so)
file(REAL_PATH ${library} SF_CXX_LIBRARY)
cmake_path(GET SF_CXX_LIBRARY PARENT_PATH CMAKE_BUILD_RPATH)
