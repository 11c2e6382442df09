# SPDX-License-Identifier: Apache-2.0
sf_library(sf_http
  authority.cc
  begun_stream.cc
  connection.cc
  exchange.cc
  figures.cc
  gzip.cc
  local_server.cc
  message.cc
  range.cc
  request_head.cc
  request_reader.cc
  response_head.cc
  server.cc
  socket.cc
  source.cc
  tls.cc)
target_link_libraries(sf_http
  PUBLIC sf_base sf_protocols sf_types
  PRIVATE PkgConfig::HTTPLIB OpenSSL::SSL OpenSSL::Crypto ZLIB::ZLIB)
