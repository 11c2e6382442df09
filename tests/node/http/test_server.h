// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "node/http/server.h"
#include "tests/node/http/raw_client.h"
#include "tests/node/http/test_certificates.h"

namespace sf::http {

/// The authority that signs the certificates of the servers in these tests.
const TestCertificate& Authority();
/// A TLS server at 127.0.0.1.
const TlsServer& TestTls();

/// A test that begins with one of these runs twice: over TCP and over TLS. Others only use TCP.
class EachTransport {
 public:
  EachTransport();
  ~EachTransport();
  static const TlsServer* tls();  ///< null over TCP
};

/// Loopback, a free port, small limits, no timeouts, and the current transport.
Options TestOptions();

/// A running server.
struct TestServer {
  explicit TestServer(Options options, Handler handler);
  RawClient Connect() const { return RawClient(server.port(), tls); }

  const bool tls;
  Server server;
};

std::string WithBody(const std::string& method, const std::string& path, const std::string& body);

}  // namespace sf::http
