// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/unix_address.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <cerrno>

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

int TryUnixSocket(const std::filesystem::path& socket) {
  if (::access(socket.c_str(), W_OK) != 0) return errno;
  const auto address = UnixAddress::Of(socket);
  if (!address) return ENOENT;
  sockaddr_un peer = {};
  peer.sun_family = AF_UNIX;
  address->text().copy(peer.sun_path, sizeof peer.sun_path - 1);
  const FileDescriptor client(NonBlocking(OpenSocket(AF_UNIX, SOCK_STREAM)));
  const bool connected =
      ::connect(client.get(), reinterpret_cast<const sockaddr*>(&peer), sizeof peer) == 0;
  return connected ? 0 : errno;
}

}  // namespace sf
