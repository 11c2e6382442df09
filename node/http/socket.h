// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "node/base/file_descriptor.h"
#include "node/base/result.h"
#include "node/http/tls.h"

namespace sf::http {

using Deadline = std::chrono::steady_clock::time_point;

/// An accepted, non-blocking TCP connection, with TLS after Greet(). It is closed with this object.
/// Only calls with a deadline wait, and return kTimeout after it. kUnavailable: the peer has gone.
///
/// Thread: one at a time; StopReading() from any while the object lives.
class Socket {
 public:
  explicit Socket(int descriptor);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  int descriptor() const { return descriptor_; }
  const std::string& remote_address() const { return remote_address_; }

  /// Continues the TLS handshake with the data that has arrived, without waiting. True when it is
  /// complete, false if more data is needed. kInvalid: the peer does not use TLS, and can get an
  /// error in plain text. After any other error, nothing can be sent.
  Result<bool> Greet(const TlsServer& tls, Deadline deadline);

  /// Appends some of the received data to `buffer`. False if there is none.
  Result<bool> Read(std::string& buffer);
  /// Waits until Read() finds data.
  Result<void> AwaitInput(Deadline deadline);
  /// Returns how many of `bytes` were sent. Continue with the rest, at the same place in memory.
  Result<std::size_t> Write(std::string_view bytes);
  Result<void> WriteAll(std::string_view bytes, Deadline deadline);

  /// Ends sending. What the peer sends can still be read.
  void EndWriting();

  /// Whether there is received data that the descriptor does not show.
  bool HasBuffered() const { return tls_ && tls_->HasBuffered(); }

  /// Waiting calls and every later Read() see the end of the stream.
  void StopReading();

 private:
  static Result<void> Ended(const Progress& progress, const char* operation);
  Result<void> Wait(const Progress& progress, const char* operation, Deadline deadline);

  const int descriptor_;
  std::string remote_address_;
  std::unique_ptr<TlsSession> tls_;
};

/// A non-blocking socket that listens on `address` (numeric, IPv4 or IPv6) and `port`. A port that
/// is in use is an error, so that two daemons never share one.
Result<FileDescriptor> ListenOn(const std::string& address, int port);

/// The port that a listening socket got if 0 was requested.
int BoundPort(const FileDescriptor& listener);

}  // namespace sf::http
