# SPDX-License-Identifier: Apache-2.0
# Names the commit of the sources:
#   SF_RELEASE          0.6.0+g1a2b3c4, which the programs print
#   SF_PACKAGE_VERSION  0.6.0+20261225031244.560.g1a2b3c4~debian12
#   SF_PACKAGE_DATE     the time of the commit, as a Debian changelog has it
#   SF_BUILT_ON         Debian 12, the system of the build
# The time of the commit orders packages, because archives and shallow clones cannot count commits. The count
# orders commits of the same second. Sources without any commit give plain 0.6.0, which sorts lowest.

function(sf_git variable)
  # Root may build in a user's checkout.
  execute_process(COMMAND git -c safe.directory=* ${ARGN} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
                  OUTPUT_VARIABLE ${variable} OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
  return(PROPAGATE ${variable})
endfunction()

block(PROPAGATE SF_RELEASE SF_PACKAGE_VERSION SF_PACKAGE_DATE SF_BUILT_ON)
  if(EXISTS ${PROJECT_SOURCE_DIR}/.git)
    sf_git(commit log -1 --no-show-signature "--format=%ct %H")
    sf_git(count rev-list --count HEAD)
    sf_git(reflog rev-parse --path-format=absolute --git-path logs/HEAD)
    if(EXISTS "${reflog}")
      set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${reflog})
    endif()
  else()
    file(READ ${CMAKE_CURRENT_LIST_DIR}/archived_commit commit) # filled in by git archive
    set(count 0)
  endif()

  set(SF_RELEASE ${PROJECT_VERSION})
  set(SF_PACKAGE_VERSION ${PROJECT_VERSION})
  if(commit MATCHES "^([0-9]+) (.......)")
    set(ENV{SOURCE_DATE_EPOCH} ${CMAKE_MATCH_1}) # the time that string(TIMESTAMP) prints
    string(TIMESTAMP time %Y%m%d%H%M%S UTC)
    string(APPEND SF_RELEASE +g${CMAKE_MATCH_2})
    string(APPEND SF_PACKAGE_VERSION +${time}.${count}.g${CMAKE_MATCH_2})
  endif()
  string(TIMESTAMP SF_PACKAGE_DATE "%a, %d %b %Y %H:%M:%S +0000" UTC)

  # A package needs the libraries of the system that built it.
  cmake_host_system_information(RESULT system QUERY DISTRIB_ID DISTRIB_VERSION_ID)
  string(APPEND SF_PACKAGE_VERSION ~ ${system})

  cmake_host_system_information(RESULT name QUERY DISTRIB_NAME)
  cmake_host_system_information(RESULT version QUERY DISTRIB_VERSION_ID)
  if(NOT version) # Debian's testing and sid have no number.
    cmake_host_system_information(RESULT version QUERY DISTRIB_VERSION_CODENAME)
  endif()
  string(REPLACE " GNU/Linux" "" SF_BUILT_ON "${name} ${version}")
endblock()
