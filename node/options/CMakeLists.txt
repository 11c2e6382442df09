# SPDX-License-Identifier: Apache-2.0
sf_library(sf_config
  command_line.cc
  config.cc
  config_file.cc
  config_options.cc
  host_facts.cc
  late_network.cc
  option_names.cc
  option_values.cc
  sql_url.cc)
target_link_libraries(sf_config PUBLIC sf_base sf_images PRIVATE sf_help sf_net CLI11::CLI11)
