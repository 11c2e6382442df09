// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "node/base/published.h"
#include "node/base/result.h"

struct ssl_ctx_st;
struct ssl_st;

namespace sf::http {

/// The result of an operation on a non-blocking connection.
struct Progress {
  enum class State { kDone, kWaitsToRead, kWaitsToWrite, kEnded, kFailed };
  State state = State::kDone;
  std::size_t bytes = 0;   ///< of kDone
  std::string cause = {};  ///< of kFailed
};

/// The server's side of TLS on one non-blocking connection. It never waits: the caller learns what
/// to wait for, and calls again.
///
/// Thread: one at a time.
class TlsSession {
 public:
  Progress Handshake();
  Progress Read(char* bytes, std::size_t size);
  Progress Write(std::string_view bytes);

  /// Whether there is decrypted data that was not read yet. The socket does not show it.
  bool HasBuffered() const;

  /// Announces the end of the data (close_notify), if that is possible without waiting. Otherwise a
  /// peer cannot tell the end from an interruption.
  void End();

 private:
  friend class TlsServer;
  struct Free {
    void operator()(ssl_st* session) const;
  };
  explicit TlsSession(ssl_st* session) : session_(session) {}

  Progress Outcome(int result, std::size_t bytes);

  std::unique_ptr<ssl_st, Free> session_;
  bool broken_ = false;  // nothing more may be sent
};

/// A text in PEM, and its name in errors.
struct Pem {
  std::string name;
  std::string text;
};

/// When a certificate expires.
struct CertificateEnd {
  std::chrono::system_clock::time_point time = {};
  std::string authority = {};  ///< its name, if it is not the server's own certificate
};

/// The server's identity for HTTPS: its certificate, those of the authorities between it and one
/// that clients know, and its key.
///
/// Thread: any; Use() one at a time.
class TlsServer {
 public:
  /// For new connections; existing ones keep the old identity. kInvalid, without a change: the
  /// certificate or the key is not valid, or they do not belong together.
  Result<void> Use(const Pem& chain, const Pem& key);

  /// The same for a second identity. Only clients that ask for one of its names (SNI) get it.
  Result<void> UsePublic(const Pem& chain, const Pem& key);
  bool IsPublicName(const std::string& name) const;
  /// The first of these names that is no wildcard, or an empty text.
  std::string public_name() const { return public_.Read()->name; }

  /// Only after Use().
  std::unique_ptr<TlsSession> Accept(int descriptor) const;

  std::chrono::system_clock::time_point expires() const { return context_.Read()->expires; }
  /// In the format of HttpTrust.
  std::string public_key() const { return context_.Read()->public_key; }
  /// Whether the certificate is valid for this address.
  bool IsFor(const std::string& ip) const;

 private:
  struct Free {
    void operator()(ssl_ctx_st* context) const;
  };
  struct Context {
    std::unique_ptr<ssl_ctx_st, Free> context;
    std::chrono::system_clock::time_point expires;
    std::string public_key;
    std::string name;
  };
  static Result<Context> Make(const Pem& chain, const Pem& key);
  static int ChooseIdentity(ssl_st* session, int* alert, void* server);

  Published<Context> context_;
  Published<Context> public_;
};

/// kInvalid if it contains no certificates.
Result<void> CheckAuthorities(const Pem& authorities);

/// The earliest end among the certificates in `chain`, and their issuers in `authorities`.
Result<CertificateEnd> FirstEnd(const Pem& chain, const std::string& authorities = {});

/// The keys of all certificates in `pem`, in the format of HttpTrust, which then accepts each.
Result<std::string> PublicKeysIn(const Pem& pem);

}  // namespace sf::http
