// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "node/base/file_descriptor.h"

struct ssl_st;

namespace sf::http {

struct RawAnswer {
  int status = 0;
  std::string head;
  std::string body;

  bool Closes() const { return head.contains("\r\nConnection: close\r\n"); }
  std::string Header(std::string_view name) const;
};

/// A client on loopback, over TCP or TLS. It sends exactly the given data, and waits at most
/// test::kDeadline for anything.
class RawClient {
 public:
  explicit RawClient(int port, bool tls = false);

  /// False if the server has closed.
  bool Send(std::string_view bytes);
  /// Ends sending.
  void EndSending();
  /// The next complete answer. Its status is 0 if the server closed or was silent.
  RawAnswer Read(bool without_body = false);
  /// True if the server has closed and sent nothing more.
  bool IsClosed();
  /// Sends five bytes a second, and at most 300, which reach no limit of size. Returns whether the
  /// server closed the connection meanwhile.
  bool TrickleUntilClosed(char byte);
  /// All data until the server closes.
  std::string ReadToEnd();

 private:
  struct Free {
    void operator()(ssl_st* session) const;
  };
  bool Receive();
  /// Like recv().
  ssize_t ReceiveInto(char* bytes, std::size_t size);

  FileDescriptor socket_;
  std::unique_ptr<ssl_st, Free> tls_;  // accepts any certificate
  std::string buffer_;
};

}  // namespace sf::http
