# SPDX-License-Identifier: Apache-2.0
# The HTTP client, WebSocket, and tunnels between streams of bytes. The daemon and sf use them.
sf_library(sf_protocols
  curl_handle.cc
  http_client.cc
  http_tunnel.cc
  local_api.cc
  socket_stream.cc
  tcp_port.cc
  tunnels.cc
  unix_address.cc
  web_socket.cc)
target_link_libraries(sf_protocols PUBLIC sf_common PRIVATE PkgConfig::CURL PkgConfig::SODIUM OpenSSL::Crypto wslay)
