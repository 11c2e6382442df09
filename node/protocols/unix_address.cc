// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/unix_address.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>
#include <system_error>

#include "node/base/descriptor_flags.h"
#include "node/base/file.h"

namespace sf {

Result<UnixAddress> UnixAddress::Of(const std::filesystem::path& socket) {
  UnixAddress address;
  address.text_ = socket.string();
  if (address.text_.size() < sizeof(sockaddr_un::sun_path)) return address;
#ifdef __linux__  // Only a node has such a socket, and nodes run on Linux.
  const std::filesystem::path folder = socket.parent_path();
  address.folder_ = FileDescriptor(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (address.folder_.get() < 0) return FailErrno("open", folder);
  address.text_ =
      fmt::format("/proc/self/fd/{}/{}", address.folder_.get(), socket.filename().string());
  return address;
#else
  return Fail(Code::kInvalid, "the path {} is too long for a socket", address.text_);
#endif
}

namespace {

/// Returns the errno of a failure, or 0.
int ConnectTo(const FileDescriptor& client, const std::filesystem::path& socket) {
  const auto address = UnixAddress::Of(socket);
  if (!address) return ENOENT;
  sockaddr_un peer = {};
  peer.sun_family = AF_UNIX;
  address->text().copy(peer.sun_path, sizeof peer.sun_path - 1);
  const bool connected =
      ::connect(client.get(), reinterpret_cast<const sockaddr*>(&peer), sizeof peer) == 0;
  return connected ? 0 : errno;
}

}  // namespace

Result<FileDescriptor> ConnectUnix(const std::filesystem::path& socket) {
  FileDescriptor client(NonBlocking(OpenSocket(AF_UNIX, SOCK_STREAM)));
  const int error = ConnectTo(client, socket);
  if (error == 0) return client;
  return Fail(Code::kUnavailable, "{}: {}", socket.string(),
              std::generic_category().message(error));
}

int TryUnixSocket(const std::filesystem::path& socket) {
  if (::access(socket.c_str(), W_OK) != 0) return errno;
  return ConnectTo(FileDescriptor(NonBlocking(OpenSocket(AF_UNIX, SOCK_STREAM))), socket);
}

}  // namespace sf
