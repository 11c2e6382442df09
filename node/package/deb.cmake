# SPDX-License-Identifier: Apache-2.0
# The Debian packages shakenfist and shakenfist-client:
#   cmake --preset release && cmake --build --preset release --target deb

# Unlike CPack's own target, package, this one does not build the tests. It leaves no packages of other commits.
add_custom_target(deb COMMAND find . -maxdepth 1 -name "shakenfist*.deb" -delete
                  COMMAND ${CMAKE_CPACK_COMMAND} -G DEB WORKING_DIRECTORY ${CMAKE_BINARY_DIR}
                  DEPENDS package_files VERBATIM)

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
list(APPEND recommended openssh-client) # for sf ssh and sf-smoke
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
