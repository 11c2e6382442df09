// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <chrono>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <memory>

#include "node/base/result.h"
#include "node/http/message.h"

namespace sf::http {

struct LocalOptions {
  std::filesystem::path socket;
  std::size_t max_body = 1024 * 1024;
  /// Selects, by their heads, the requests whose bodies are read in pieces and may have any size.
  std::function<bool(const Request&)> streams_body = [](const Request&) { return false; };
  /// It limits each read from a client, and each write.
  std::chrono::milliseconds patience{10'000};
};

/// Serves HTTP on a Unix socket that only the user of this process can open. It is cpp-httplib's
/// server, with threads of its own, so it answers whatever happens on the public port. Its requests
/// have Request::from_root.
///
/// A connection carries one request. The server refuses a GET with a body, which the library cannot
/// read, and WebSocket, which it does not have.
///
/// Thread: one thread calls Start() and the destructor. The handler runs on several threads at a
/// time.
class LocalServer {
 public:
  /// Replaces any file at the socket's path, so the caller must hold a lock on that folder.
  static Result<std::unique_ptr<LocalServer>> Start(LocalOptions options, Handler handler);

  /// Removes the socket, ends uploads and downloads, and waits for the other answers in progress.
  ~LocalServer();
  LocalServer(const LocalServer&) = delete;
  LocalServer& operator=(const LocalServer&) = delete;

 private:
  class Implementation;  // It keeps httplib.h out of the files that include this one.
  explicit LocalServer(std::unique_ptr<Implementation> implementation);

  std::unique_ptr<Implementation> implementation_;
};

}  // namespace sf::http
