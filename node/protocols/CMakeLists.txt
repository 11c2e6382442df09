# SPDX-License-Identifier: Apache-2.0
# The HTTP client, WebSocket, and tunnels between streams of bytes. The daemon and sf use them.
sf_library(sf_protocols
  bell.cc
  curl_handle.cc
  host_lookup.cc
  http_client.cc
  http_tunnel.cc
  local_api.cc
  poll_watcher.cc
  socket_stream.cc
  tunnels.cc
  unix_address.cc
  web_socket.cc
  web_socket_frame.cc)
if(NOT SF_CLIENT_ONLY)
  # These need Linux, or serve only the daemon. They are in no batch, so that the linker leaves them out of sf.
  target_sources(sf_protocols PRIVATE delivery.cc epoll_watcher.cc tcp_port.cc)
endif()
target_link_libraries(sf_protocols PUBLIC sf_common PRIVATE PkgConfig::CURL sf_md sf_sodium)
