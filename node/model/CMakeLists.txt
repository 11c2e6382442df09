# SPDX-License-Identifier: Apache-2.0
sf_library(sf_model
  agent_operation.cc
  group.cc
  hardware.cc
  instance.cc
  interface.cc
  network_advice.cc
  node_record.cc
  person.cc
  snapshot.cc
  snapshot_schedule.cc
  lan.cc
  lineage.cc)
target_link_libraries(sf_model PUBLIC sf_base sf_types)

# This is a library of its own, so that the database's code does not depend on libvirt.
sf_library(sf_machine machine.cc)
target_link_libraries(sf_machine PUBLIC sf_model sf_compute)
