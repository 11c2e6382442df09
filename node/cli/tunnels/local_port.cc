// SPDX-License-Identifier: Apache-2.0
#include "node/cli/tunnels/local_port.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <utility>

#include "node/base/descriptor_flags.h"
#include "node/cli/output/output.h"
#include "node/cli/ssh/program.h"
#include "node/protocols/socket_stream.h"

namespace sf::cli {
namespace {

FileDescriptor Accept(int listener) {
  const auto no_start = HoldProgramStarts();
  return FileDescriptor(NonBlocking(CloseOnExec(::accept(listener, nullptr, nullptr))));
}

}  // namespace

Result<std::unique_ptr<LocalPort>> LocalPort::Listen(ApiClient& client, std::string instance,
                                                     std::string to, std::uint16_t port,
                                                     FailureReport report, GreetedStream first) {
  if (!report)
    report = [](const std::string& why) { fmt::print(stderr, "sf: {}\n", Printable(why)); };
  FileDescriptor listener(NonBlocking(OpenSocket(AF_INET, SOCK_STREAM)));
  sockaddr_in address = {};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int reuse = 1;
  ::setsockopt(listener.get(), SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse);
  if (::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0) {
    return Fail(Code::kInternal,
                "cannot listen on port {}: {}; choose another local port with LOCAL:{}", port,
                std::strerror(errno), to.substr(to.find('/') + 1));
  }
  socklen_t size = sizeof address;
  ::getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return std::unique_ptr<LocalPort>(new LocalPort(client, std::move(instance), std::move(to),
                                                  std::move(listener), ntohs(address.sin_port),
                                                  std::move(report), std::move(first)));
}

LocalPort::LocalPort(ApiClient& client, std::string instance, std::string to,
                     FileDescriptor listener, std::uint16_t port, FailureReport report,
                     GreetedStream first)
    : client_(client),
      instance_(std::move(instance)),
      to_(std::move(to)),
      listener_(std::move(listener)),
      port_(port),
      report_(std::move(report)),
      first_(std::move(first)),
      thread_([this] { Serve(); }) {}

LocalPort::~LocalPort() {
  closing_.Ring();
  if (thread_.joinable()) thread_.join();
}

void LocalPort::Serve() {
  for (;;) {
    std::array<pollfd, 2> inputs = {
        {{.fd = listener_.get(), .events = POLLIN, .revents = 0},
         {.fd = closing_.descriptor(), .events = POLLIN, .revents = 0}}};
    if (::poll(inputs.data(), inputs.size(), -1) < 0 && errno != EINTR) return;
    if (inputs[1].revents != 0) return;
    FileDescriptor accepted = Accept(listener_.get());
    if (accepted.get() < 0) {
      if (errno == EINTR || errno == EAGAIN || errno == ECONNABORTED) continue;
      return;
    }
    KeepAlive(accepted.get());
    WriteAll(accepted.get(), std::exchange(first_.greeting, ""));
    auto stream = first_.stream ? Result<std::unique_ptr<ByteStream>>(std::move(first_.stream))
                                : OpenStream(client_, instance_, {.to = to_});
    if (stream) {
      tunnels_.Add(MakeLocalEnd(std::move(accepted), report_), *std::move(stream));
    } else {
      report_(stream.error().message);
    }
  }
}

}  // namespace sf::cli
