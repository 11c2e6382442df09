// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>
#include <utility>

#include "node/base/file_descriptor.h"
#include "node/protocols/byte_stream.h"

namespace sf {

/// A connected, or connecting, non-blocking socket.
class SocketStream : public ByteStream {
 public:
  /// `name` is for errors, and may be empty. `first` is read before anything from the socket.
  SocketStream(FileDescriptor socket, std::string name, std::string first = {})
      : socket_(std::move(socket)), name_(std::move(name)), first_(std::move(first)) {}

  int descriptor() const override { return socket_.get(); }
  Result<Arrival> Read(std::string& bytes) override;
  Result<std::size_t> Write(std::string_view bytes) override;
  Result<bool> End(std::string_view why = {}) override;

 protected:
  /// False while the connection is being made. An error if that failed.
  Result<bool> IsConnected();

 private:
  std::unexpected<Error> Failure(int error);

  const FileDescriptor socket_;
  const std::string name_;
  std::string first_;
  /// The kernel reports an error only once, even if that is to a write. Later reads would look like
  /// a regular end.
  int broken_by_ = 0;
};

/// Two connected, non-blocking sockets.
Result<std::pair<FileDescriptor, FileDescriptor>> MakeSocketPair();

/// Lets the kernel find out within minutes that an idle peer is gone.
void KeepAlive(int socket);

}  // namespace sf
