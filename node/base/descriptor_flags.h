// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <fcntl.h>
#include <sys/socket.h>

namespace sf {

/// Add this to the type of a new socket, and then call CloseOnExec(). The flag keeps the socket
/// from a program that another thread starts in between, but not every system has it.
#ifdef SOCK_CLOEXEC
inline constexpr int kSocketCloseOnExec = SOCK_CLOEXEC;
#else
inline constexpr int kSocketCloseOnExec = 0;
#endif

// These functions return their argument. If it is negative, they do nothing and keep errno.

inline int CloseOnExec(int descriptor) {
  if (descriptor >= 0) ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
  return descriptor;
}

inline int NonBlocking(int descriptor) {
  if (descriptor >= 0) ::fcntl(descriptor, F_SETFL, ::fcntl(descriptor, F_GETFL) | O_NONBLOCK);
  return descriptor;
}

/// Makes a socket that other programs do not inherit. It fails like socket().
inline int OpenSocket(int family, int type, int protocol = 0) {
  return CloseOnExec(::socket(family, type | kSocketCloseOnExec, protocol));
}

}  // namespace sf
