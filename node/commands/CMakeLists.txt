# SPDX-License-Identifier: Apache-2.0
sf_library(sf_commands
  clear_host.cc
  database/database_copies.cc
  database/local_copy.cc
  database/move_database.cc
  database/close_database.cc
  database/own_database.cc
  database/position.cc
  database/run_database.cc
  encrypt.cc
  firewall_check.cc
  host_check.cc
  join_token.cc
  lost_found.cc
  members.cc
  public_ports.cc
  setup.cc
  systemd_unit.cc
  user_settings.cc
  backup/checked_copy.cc
  backup/contents.cc
  backup/folder.cc
  backup/node_files.cc
  backup/restore.cc
  backup/revive.cc
  backup/save.cc)
target_link_libraries(sf_commands PUBLIC sf_daemon PRIVATE PkgConfig::SODIUM)
