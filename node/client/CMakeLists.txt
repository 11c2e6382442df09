# SPDX-License-Identifier: Apache-2.0
# Calls the HTTP API by its declared endpoints: with login and failover. It prints nothing.
sf_library(sf_client
  api_client.cc
  local.cc
  login_file.cc
  settings.cc
  wait.cc)
target_link_libraries(sf_client PUBLIC sf_common sf_protocols sf_types PRIVATE sf_sodium)
