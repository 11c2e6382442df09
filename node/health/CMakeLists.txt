# SPDX-License-Identifier: Apache-2.0
sf_library(sf_health
  alerts.cc
  call_totals.cc
  conditions.cc
  judge_clocks.cc
  judge_cluster.cc
  judge_node.cc
  judge_rows.cc
  monitor.cc
  restart_counter.cc
  reference.cc)
target_link_libraries(sf_health PUBLIC sf_cluster_view sf_store sf_model sf_types sf_base)
