# SPDX-License-Identifier: Apache-2.0
# sf, the command line: a client of the HTTP API. It shares only base, protocols and types with the daemon.

set(scripts ${CMAKE_CURRENT_BINARY_DIR}/script_texts.cc)
file(GLOB script_paths CONFIGURE_DEPENDS scripts/*sh)
sf_embed(ScriptTexts ${scripts} ${script_paths})

sf_library(sf_cli
  args/completion.cc
  args/confirmation.cc
  args/flag_errors.cc
  args/global_flags.cc
  args/moment.cc
  args/secret_file.cc
  args/typed_words.cc
  args/verb.cc
  files/copy_rules.cc
  files/copy_to_guest.cc
  files/download.cc
  files/file_tree.cc
  files/guest_files.cc
  files/pack.cc
  files/pending_file.cc
  files/replaced_files.cc
  files/stored_images.cc
  files/transfer.cc
  files/tree_writer.cc
  files/unpack.cc
  files/upload.cc
  lab/applied_files.cc
  lab/document.cc
  lab/json_reader.cc
  lab/lab_deadline.cc
  lab/lab_export.cc
  lab/lab_file.cc
  lab/lab_lock.cc
  lab/lab_objects.cc
  lab/lab_plan.cc
  lab/lab_report.cc
  lab/lab_restores.cc
  lab/lab_run.cc
  lab/lab_trial.cc
  lab/yaml_reader.cc
  lab/yaml_writer.cc
  output/boot_verdict.cc
  output/exit_status.cc
  output/output.cc
  output/present.cc
  output/progress.cc
  output/terminal.cc
  output/terminal_views.cc
  output/namespace_views.cc
  output/view_parts.cc
  runner.cc
  run/build_input.cc
  run/build_recipe.cc
  run/environment.cc
  run/fresh_machine.cc
  run/job.cc
  run/leased_machine.cc
  run/output_relay.cc
  run/take_member.cc
  ssh/guest_login.cc
  ssh/guest_shell.cc
  ssh/program.cc
  ssh/ssh_command.cc
  ssh/ssh_hosts.cc
  ssh/ssh_keys.cc
  ssh/ssh_log.cc
  ssh/ssh_session.cc
  tunnels/guest_stream.cc
  tunnels/local_port.cc
  tunnels/standard_streams.cc
  verbs/agent.cc
  verbs/agent_execute.cc
  verbs/agent_files.cc
  verbs/agent_wait.cc
  verbs/apply.cc
  verbs/build.cc
  verbs/copy.cc
  verbs/export.cc
  verbs/group.cc
  verbs/image.cc
  verbs/image_add.cc
  verbs/image_download.cc
  verbs/image_save.cc
  verbs/instance.cc
  verbs/instance_request.cc
  verbs/instance_set.cc
  verbs/instance_waits.cc
  verbs/interface.cc
  verbs/inventory.cc
  verbs/invitation.cc
  verbs/kept_disks.cc
  verbs/keys.cc
  verbs/login.cc
  verbs/named_snapshots.cc
  verbs/namespace.cc
  verbs/network.cc
  verbs/node.cc
  verbs/node_evacuation.cc
  verbs/ports.cc
  verbs/power.cc
  verbs/quota_flags.cc
  verbs/rebuild.cc
  verbs/remove_key.cc
  verbs/run.cc
  verbs/ssh_config.cc
  verbs/sso.cc
  verbs/status.cc
  verbs/streams.cc
  verbs/tag_selection.cc
  verbs/tags.cc
  verbs/node_removal.cc
  run/guest_spool.cc
  run/outage.cc
  run/spare_session.cc
  run/spooled_run.cc
  ssh/dialogue.cc
  scripts/scripts.cc
  run/waiter.cc
  ssh/shared_connection.cc
  verbs/restore.cc
  verbs/snapshot.cc
  verbs/snapshot_schedule.cc
  verbs/snapshot_series.cc
  verbs/snapshot_waits.cc
  ${scripts})
target_link_libraries(sf_cli PUBLIC sf_client PRIVATE sf_archive sf_sodium sf_yaml)

# tests/world runs sf's commands, too.
add_library(sf_command_line OBJECT command_line.cc)
target_link_libraries(sf_command_line PUBLIC sf_cli sf_help PRIVATE CLI11::CLI11)

add_executable(sf main.cc stamp.cc)
set_source_files_properties(stamp.cc PROPERTIES COMPILE_DEFINITIONS SF_BUILT_ON="${SF_BUILT_ON}")
target_link_libraries(sf PRIVATE sf_command_line)
if(SF_ONE_FILE)
  set_target_properties(sf PROPERTIES SF_LINKS_IN ON)
  target_link_options(sf PRIVATE -static-libstdc++ -static-libgcc)
endif()
