# SPDX-License-Identifier: Apache-2.0
# The files that `cmake --install` installs. deb.cmake makes packages of them.
include(GNUInstallDirs)
find_program(HELP2MAN help2man)
if(NOT HELP2MAN)
  message(STATUS "help2man is missing, so there will be no manual pages of the scripts and no target deb")
endif()
set(SF_MADE ${CMAKE_CURRENT_BINARY_DIR}/made)
set(CPACK_PACKAGE_CONTACT "Shaken Fist maintainers <shakenfist@localhost>")

add_custom_target(package_files ALL)

# made(FILE SOURCE COMMAND...): writes the output of COMMAND to FILE, again when SOURCE has changed.
function(made file source)
  add_custom_command(OUTPUT ${SF_MADE}/${file} COMMAND ${ARGN} > ${SF_MADE}/${file} DEPENDS ${source} VERBATIM)
  target_sources(package_files PRIVATE ${SF_MADE}/${file})
endfunction()

function(compressed file)
  made(${file}.gz ${SF_MADE}/${file} gzip -9nc ${SF_MADE}/${file})
endfunction()

function(manual_page program section)
  made(${program}.${section} ${program} $<TARGET_FILE:${program}> --help-man)
  compressed(${program}.${section})
endfunction()

# install_script(NAME SUMMARY): a command for administrators, with a manual page made from its --help.
function(install_script name summary)
  install(PROGRAMS ${name} DESTINATION ${CMAKE_INSTALL_BINDIR})
  if(HELP2MAN)
    made(${name}.8 ${name} ${HELP2MAN} --no-info --no-discard-stderr --section 8 --version-string ${PROJECT_VERSION}
         --name ${summary} ${CMAKE_CURRENT_SOURCE_DIR}/${name})
    compressed(${name}.8)
    install(FILES ${SF_MADE}/${name}.8.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 OPTIONAL)
  endif()
endfunction()

# install_for_systemd(FILE NAME): the file names our programs below /usr. The prefix is known only when installing.
function(install_for_systemd file name)
  set(path lib/systemd/system/${name})
  cmake_path(GET path PARENT_PATH directory)
  cmake_path(GET path FILENAME filename)
  install(FILES ${file} DESTINATION ${directory} RENAME ${filename})
  string(CONFIGURE [[
    get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
    file(READ "@file@" text)
    string(REGEX REPLACE "/usr/(bin/sf|libexec/shakenfist)" "${prefix}/\\1" text "${text}")
    file(WRITE "$ENV{DESTDIR}${prefix}/@path@" "${text}")]] code @ONLY)
  install(CODE "${code}")
endfunction()

# Both packages have sf, so that one file installs or upgrades a node.
function(install_sf package overrides)
  install(TARGETS sf RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES ${SF_MADE}/sf.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1 OPTIONAL)
  install(FILES ${SF_MADE}/sf DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES ${SF_MADE}/_sf DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
  install(FILES copyright ${SF_MADE}/changelog.gz DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package})
  # sf contains code of these packages, so their notices go with it. Other systems than Debian have no such files.
  foreach(library libacl1 libarchive libcli11 libfmt libmd libsodium libutf8proc libyaml nlohmann-json3)
    file(REAL_PATH /usr/share/doc/${library}-dev/copyright notice)
    install(FILES ${notice} DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}/linked RENAME ${library} OPTIONAL)
  endforeach()
  install(PROGRAMS ci/nightly ci/github ci/forgejo ci/gitlab
          DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}/examples/ci)
  install(FILES ci/README.md DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}/examples/ci)
  install(DIRECTORY examples DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package} FILES_MATCHING PATTERN *.tf)
  install(PROGRAMS examples/sandbox.py DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}/examples)
  install(FILES ${overrides} DESTINATION ${CMAKE_INSTALL_DATADIR}/lintian/overrides RENAME ${package})
endfunction()

configure_file(changelog.in ${SF_MADE}/changelog @ONLY)
compressed(changelog)
made(sf sf $<TARGET_FILE:sf> completion bash)
made(_sf sf $<TARGET_FILE:sf> completion zsh)
manual_page(sf 1)

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME client)
install_sf(shakenfist-client lintian-overrides-client)

if(NOT SF_CLIENT_ONLY)
  set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME node)
  install_sf(shakenfist lintian-overrides)
  manual_page(sf-node 8)
  install(TARGETS sf-node RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install_script(sf-smoke "test a cluster of the Shaken Fist cloud with real guests")
  install_script(sf-upgrade "upgrade a cluster of the Shaken Fist cloud")
  # The daemon looks for these beside its own directory: see node/process/own_programs.h.
  install(TARGETS sf-services RUNTIME DESTINATION libexec/shakenfist)
  # Debian 12 and 13 have an older C++ library. A static copy would not do, because shared libraries use it too.
  add_custom_command(OUTPUT ${SF_MADE}/libstdc++.so.6 DEPENDS ${SF_CXX_LIBRARY} VERBATIM
                     COMMAND ${CMAKE_STRIP} -o ${SF_MADE}/libstdc++.so.6 ${SF_CXX_LIBRARY})
  target_sources(package_files PRIVATE ${SF_MADE}/libstdc++.so.6)
  install(FILES ${SF_MADE}/libstdc++.so.6 DESTINATION libexec/shakenfist)
  set_target_properties(sf-node PROPERTIES INSTALL_RPATH $ORIGIN/../libexec/shakenfist)
  set_target_properties(sf-services PROPERTIES INSTALL_RPATH $ORIGIN)
  install(PROGRAMS libexec/wsrep_sst_shakenfist libexec/stop-guests libexec/forget-broken-starts
          libexec/load-database-profile libexec/in-database-profile libexec/offsite-restic
          DESTINATION libexec/shakenfist)
  file(GLOB units CONFIGURE_DEPENDS units/*)
  foreach(unit IN LISTS units)
    cmake_path(GET unit FILENAME name)
    install_for_systemd(${unit} ${name})
  endforeach()
  install_for_systemd(${CMAKE_CURRENT_SOURCE_DIR}/libvirtd.conf libvirtd.service.d/shakenfist.conf)
  install(FILES sysctl.conf DESTINATION lib/sysctl.d RENAME 60-shakenfist.conf)
  install(FILES modules-load.conf DESTINATION lib/modules-load.d RENAME shakenfist.conf)
  # As in GNUInstallDirs, only the prefix /usr has its settings in /etc.
  install(CODE [[string(REGEX REPLACE "^/usr$" "" etc_prefix "${CMAKE_INSTALL_PREFIX}")]])
  install(CODE "file(INSTALL \"${CMAKE_CURRENT_SOURCE_DIR}/needrestart.conf\" TYPE FILE RENAME shakenfist.conf
                     DESTINATION \"\${etc_prefix}/etc/needrestart/conf.d\")")
  install(FILES ${SF_MADE}/sf-node.8.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man8 OPTIONAL)
  install(FILES ${CMAKE_SOURCE_DIR}/README.md DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/shakenfist)
  install(DIRECTORY ${CMAKE_SOURCE_DIR}/docs DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/shakenfist)
  install(FILES monitoring/alerts.yml monitoring/grafana.json
          DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/shakenfist/examples)
endif()

find_program(DPKG dpkg)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND DPKG AND HELP2MAN)
  include(deb.cmake)
endif()
