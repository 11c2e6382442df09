# SPDX-License-Identifier: Apache-2.0
sf_library(sf_net
  services/dnsmasq_client.cc
  arp_probe.cc
  checksums.cc
  docker.cc
  docker_chain.cc
  egress.cc
  guest_door.cc
  guest_nics.cc
  host_guard.cc
  lan_guard.cc
  listening_ports.cc
  mesh.cc
  nat_rules.cc
  netlink.cc
  netlink_flows.cc
  netlink_message.cc
  services/network_namespace.cc
  nftables.cc
  node_link.cc
  packet_filter.cc
  probe_socket.cc
  public_ports.cc
  services/served_network.cc
  services/services.cc
  services_folder.cc
  services_image.cc
  services_spec.cc
  source_rules.cc
  tap.cc
  term_notice.cc
  vxlan_mesh.cc
  wireguard.cc
  guest_connections.cc
  host_ipv6.cc
  ipv6_forwarding.cc
  services/ipv6_gateway.cc
  sysctl.cc
  services/dnsmasq_check.cc
  services/leases.cc
  services/dnsmasq_process.cc
  services/dnsmasq_user.cc
  lan_bridges.cc)
target_link_libraries(sf_net
  PUBLIC sf_base sf_process sf_protocols PkgConfig::SODIUM
  PRIVATE sf_templates PkgConfig::NETLINK PkgConfig::NFTABLES PkgConfig::ARCHIVE)

# Runs in a container that has only the libraries that it links, so it must not link those of unused
# parts of node/base.
add_executable(sf-services services/main.cc)
target_link_libraries(sf-services PRIVATE sf_net)
target_link_options(sf-services PRIVATE -Wl,--as-needed)
