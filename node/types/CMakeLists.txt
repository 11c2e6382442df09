# SPDX-License-Identifier: Apache-2.0
# Defines the endpoints, requests, answers and errors of the HTTP API. The daemon and sf use them.
sf_library(sf_types
  action.cc
  console_signs.cc
  error.cc image_name.cc
  instance.cc
  json_fields.cc
  login.cc
  open_ports.cc
  reach.cc
  snapshot_files.cc
  sources.cc
  tags.cc
  time_of_day.cc)
target_link_libraries(sf_types PUBLIC sf_common)
