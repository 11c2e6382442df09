# SPDX-License-Identifier: Apache-2.0
sf_library(sf_compute
  agent_channel.cc
  agent_packets.cc
  apparmor.cc
  bounded_calls.cc
  capacity.cc
  console.cc
  cpu_shares.cc
  device_names.cc
  domain_spec.cc
  domain_xml.cc
  hypervisor.cc
  hypervisor_copy.cc
  hypervisor_usage.cc
  host_usage.cc
  kvm_probe.cc
  libvirt_link.cc
  memory_kills.cc
  native_io.cc
  pci_host.cc
  platform.cc
  probe_guest.cc
  process_usage.cc
  screen.cc
  secure_boot.cc
  tpm.cc
  usage_history.cc
  xml_document.cc
  domain_logs.cc
  btrfs.cc
  zfs.cc
  self_test.cc
  system_disks.cc)
target_link_libraries(sf_compute
  PUBLIC sf_base sf_templates
  PRIVATE PkgConfig::LIBVIRT PkgConfig::XML)
