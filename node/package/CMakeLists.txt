# SPDX-License-Identifier: Apache-2.0
# The files that `cmake --install` installs, and the Debian packages shakenfist and shakenfist-client:
#   cmake --preset release && cmake --build --preset release --target deb
if(NOT CMAKE_BUILD_TYPE STREQUAL "Release")
  return()
endif()
include(GNUInstallDirs)
find_program(HELP2MAN help2man REQUIRED)
set(SF_MADE ${CMAKE_CURRENT_BINARY_DIR}/made)
set(CPACK_PACKAGE_CONTACT "Shaken Fist maintainers <shakenfist@localhost>")

add_custom_target(package_files ALL)
# Unlike CPack's own target, package, this one does not build the tests. It leaves no packages of other commits.
add_custom_target(deb COMMAND find . -maxdepth 1 -name "shakenfist*.deb" -delete
                  COMMAND ${CMAKE_CPACK_COMMAND} -G DEB WORKING_DIRECTORY ${CMAKE_BINARY_DIR}
                  DEPENDS package_files VERBATIM)

# made(FILE SOURCE COMMAND...): writes the output of COMMAND to FILE, again when SOURCE has changed.
function(made file source)
  add_custom_command(OUTPUT ${SF_MADE}/${file} COMMAND ${ARGN} > ${SF_MADE}/${file} DEPENDS ${source} VERBATIM)
  target_sources(package_files PRIVATE ${SF_MADE}/${file})
endfunction()

function(compressed file)
  made(${file}.gz ${SF_MADE}/${file} gzip -9nc ${SF_MADE}/${file})
endfunction()

# Programs print their own descriptions.
function(manual_page program section what)
  made(${program}.${section} ${program} ${HELP2MAN} --no-info --no-discard-stderr --section ${section}
       --name "${what} of the Shaken Fist cloud" $<TARGET_FILE:${program}>)
  compressed(${program}.${section})
endfunction()

# Both packages have sf, so that one file installs or upgrades a node.
function(install_sf package overrides)
  install(TARGETS sf RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(FILES ${SF_MADE}/sf.1.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
  install(FILES ${SF_MADE}/sf DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
  install(FILES ${SF_MADE}/_sf DESTINATION ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions)
  install(FILES copyright ${SF_MADE}/changelog.gz DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package})
  # sf contains code of these packages, so their notices go with it. Other systems than Debian have no such files.
  foreach(library libacl1 libarchive libcli11 libexpected libfmt libmd libsodium libyaml nlohmann-json3)
    file(REAL_PATH /usr/share/doc/${library}-dev/copyright notice)
    install(FILES ${notice} DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}/linked RENAME ${library} OPTIONAL)
  endforeach()
  install(PROGRAMS ci/nightly ci/github ci/forgejo ci/gitlab
          DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/${package}/examples/ci)
  install(FILES ${overrides} DESTINATION ${CMAKE_INSTALL_DATADIR}/lintian/overrides RENAME ${package})
endfunction()

configure_file(changelog.in ${SF_MADE}/changelog @ONLY)
compressed(changelog)
made(sf sf $<TARGET_FILE:sf> completion bash)
made(_sf sf $<TARGET_FILE:sf> completion zsh)
manual_page(sf 1 "command line")

set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME client)
install_sf(shakenfist-client lintian-overrides-client)

if(NOT SF_CLIENT_ONLY)
  set(CMAKE_INSTALL_DEFAULT_COMPONENT_NAME node)
  install_sf(shakenfist lintian-overrides)
  manual_page(sf-node 8 daemon)
  install(TARGETS sf-node RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
  install(PROGRAMS sf-upgrade DESTINATION ${CMAKE_INSTALL_BINDIR})
  made(sf-upgrade.8 sf-upgrade ${HELP2MAN} --no-info --section 8 --version-string ${PROJECT_VERSION}
       --name "upgrade a cluster of the Shaken Fist cloud" ${CMAKE_CURRENT_SOURCE_DIR}/sf-upgrade)
  compressed(sf-upgrade.8)
  install(TARGETS sf-services RUNTIME DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/shakenfist)
  install(PROGRAMS libexec/wsrep_sst_shakenfist libexec/stop-guests libexec/forget-broken-starts
          libexec/load-database-profile libexec/in-database-profile
          DESTINATION ${CMAKE_INSTALL_LIBEXECDIR}/shakenfist)
  install(FILES units/sf-node.service units/sf-database.service units/sf-guests.service units/sf-ports.service DESTINATION lib/systemd/system)
  install(FILES units/shakenfist.slice DESTINATION lib/systemd/system)
  install(FILES libvirtd.conf DESTINATION lib/systemd/system/libvirtd.service.d RENAME shakenfist.conf)
  install(FILES sysctl.conf DESTINATION lib/sysctl.d RENAME 60-shakenfist.conf)
  install(FILES modules-load.conf DESTINATION lib/modules-load.d RENAME shakenfist.conf)
  install(FILES needrestart.conf DESTINATION /etc/needrestart/conf.d RENAME shakenfist.conf)
  install(FILES ${SF_MADE}/sf-node.8.gz ${SF_MADE}/sf-upgrade.8.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man8)
  install(FILES ${CMAKE_SOURCE_DIR}/README.md DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/shakenfist)
  install(DIRECTORY ${CMAKE_SOURCE_DIR}/docs DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/shakenfist)
  install(FILES monitoring/alerts.yml monitoring/grafana.json
          DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/shakenfist/examples)
endif()

# A node's dependencies are in the one list of packages. The first three machines carry the database, which
# needs only the core of MariaDB, and Galera for the copies.
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/vagrant/provision.sh packages run
                OUTPUT_VARIABLE packages COMMAND_ERROR_IS_FATAL ANY)
string(STRIP "${packages}" packages)
string(REPLACE "\n" ";" packages "${packages}")
set(recommended ${packages})
list(FILTER recommended INCLUDE REGEX "^(mariadb-.*-core|galera-4|socat|wireguard-tools|swtpm.*|pci.ids)$")
# The web page shows consoles and screens with these. noVNC's package needs Node.js, which not every node should get.
execute_process(COMMAND ${CMAKE_SOURCE_DIR}/vagrant/provision.sh packages page
                OUTPUT_VARIABLE page_packages COMMAND_ERROR_IS_FATAL ANY)
string(STRIP "${page_packages}" page_packages)
string(REPLACE "\n" ";" page_packages "${page_packages}")
list(REMOVE_ITEM page_packages novnc)
list(APPEND recommended ${page_packages})
# Earlier versions recommended the whole of MariaDB. Without this, apt would call it unused.
set(suggested mariadb-server mariadb-client novnc)
list(FILTER packages EXCLUDE REGEX "^(mariadb-.*|galera-4|socat|wireguard-tools|swtpm.*|pci.ids)$")
list(TRANSFORM packages REPLACE "^docker.io$" "docker.io | docker-ce")
list(JOIN packages ", " CPACK_DEBIAN_NODE_PACKAGE_DEPENDS)
list(JOIN recommended ", " CPACK_DEBIAN_NODE_PACKAGE_RECOMMENDS)
list(JOIN suggested ", " CPACK_DEBIAN_NODE_PACKAGE_SUGGESTS)

set(CPACK_DEBIAN_NODE_PACKAGE_NAME shakenfist)
# Without Conflicts, for which apt would remove a node when somebody installs the client there.
set(CPACK_DEBIAN_NODE_PACKAGE_REPLACES shakenfist-client)
set(CPACK_DEBIAN_NODE_PACKAGE_CONTROL_EXTRA
    ${CMAKE_CURRENT_SOURCE_DIR}/postinst ${CMAKE_CURRENT_SOURCE_DIR}/prerm
    ${CMAKE_CURRENT_SOURCE_DIR}/postrm ${CMAKE_CURRENT_SOURCE_DIR}/conffiles)
set(CPACK_DEBIAN_NODE_DESCRIPTION
"One daemon, sf-node, turns Linux machines into a place to run virtual
machines, through a small HTTP API: libvirt for the machines, VXLAN for their
networks, MySQL for what lasts. All nodes are alike, and find each other. The
package also has sf, the command line.")

set(CPACK_DEBIAN_CLIENT_PACKAGE_RECOMMENDS "ca-certificates, openssh-client")
set(CPACK_DEBIAN_CLIENT_DESCRIPTION
"This package has only sf, the command line, for machines that use a cluster
and are no nodes of it. The package shakenfist makes a machine a node.")

set(CPACK_GENERATOR DEB)
set(CPACK_DEB_COMPONENT_INSTALL ON)
get_cmake_property(CPACK_COMPONENTS_ALL COMPONENTS) # Otherwise a single one would get the name of the whole.
set(CPACK_PACKAGE_NAME shakenfist)
set(CPACK_PACKAGE_VERSION ${SF_PACKAGE_VERSION})
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "minimal cloud of virtual machines")
set(CPACK_DEBIAN_CLIENT_PACKAGE_SOURCE shakenfist)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_COMPRESSION_TYPE xz CACHE STRING "How packages are compressed")
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
include(CPack)
