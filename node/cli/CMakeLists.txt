# SPDX-License-Identifier: Apache-2.0
# sf, the command line: a client of the HTTP API. It shares only base, protocols and types with the daemon.

sf_library(sf_cli
  agent.cc
  api_client.cc
  apply.cc
  artifact.cc
  blob.cc
  build.cc
  build_input.cc
  build_recipe.cc
  completion.cc
  copy.cc
  copy_rules.cc
  copy_to_guest.cc
  document.cc
  download.cc
  environment.cc
  export.cc
  file_tree.cc
  fresh_machine.cc
  group.cc
  guest_files.cc
  guest_login.cc
  guest_shell.cc
  image.cc
  instance.cc
  instance_request.cc
  interface.cc
  inventory.cc
  job.cc
  json_reader.cc
  lab_export.cc
  lab_file.cc
  lab_lock.cc
  lab_objects.cc
  lab_plan.cc
  lab_report.cc
  lab_run.cc
  lab_trial.cc
  label.cc
  leased_machine.cc
  local.cc
  invitation.cc
  login.cc
  login_file.cc
  moment.cc
  namespace.cc
  network.cc
  node.cc
  older_nodes.cc
  output.cc
  output_relay.cc
  pack.cc
  pending_file.cc
  perform.cc
  ports.cc
  program.cc
  progress.cc
  replaced_files.cc
  run.cc
  secret_file.cc
  settings.cc
  ssh.cc
  ssh_command.cc
  ssh_config.cc
  ssh_hosts.cc
  ssh_keys.cc
  status.cc
  stored_images.cc
  streams.cc
  take_member.cc
  terminal.cc
  terminal_views.cc
  transfer.cc
  tree_writer.cc
  typed_words.cc
  unpack.cc
  upload.cc
  verb.cc
  yaml_reader.cc
  yaml_writer.cc)
target_link_libraries(sf_cli PUBLIC sf_common sf_protocols sf_types PRIVATE sf_archive sf_sodium sf_yaml)

add_executable(sf main.cc stamp.cc)
set_source_files_properties(stamp.cc PROPERTIES COMPILE_DEFINITIONS SF_BUILT_ON="${SF_BUILT_ON}")
target_link_libraries(sf PRIVATE sf_cli CLI11::CLI11)
if(SF_ONE_FILE)
  set_target_properties(sf PROPERTIES SF_LINKS_IN ON)
  target_link_options(sf PRIVATE -static-libstdc++ -static-libgcc)
endif()
