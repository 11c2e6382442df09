# SPDX-License-Identifier: Apache-2.0
sf_library(sf_notify
  channels.cc
  ledger.cc
  message.cc
  notifier.cc
  sender_state.cc
  webhook.cc)
target_link_libraries(sf_notify PUBLIC sf_health sf_protocols sf_store sf_base)
