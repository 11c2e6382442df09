// SPDX-License-Identifier: Apache-2.0
#include "node/cli/tunnels/guest_stream.h"

#include <poll.h>

#include "node/cli/output/terminal.h"
#include "node/protocols/socket_stream.h"
#include "node/protocols/tunnels.h"

namespace sf::cli {
namespace {

/// Begins the errors of the local end, whose program knows them itself.
constexpr char kHere[] = "this machine";

class LocalEnd : public SocketStream {
 public:
  LocalEnd(FileDescriptor socket, FailureReport report)
      : SocketStream(std::move(socket), kHere), report_(std::move(report)) {}
  Result<bool> End(std::string_view why) override {
    if (!why.empty() && why != Tunnels::kClosed && !why.starts_with(kHere))
      report_(std::string(why));
    return SocketStream::End(why);
  }

 private:
  const FailureReport report_;
};

}  // namespace

Result<std::unique_ptr<ByteStream>> OpenStream(ApiClient& client, const std::string& instance,
                                               const TicketRequest& target) {
  return client.Open(TRY(client.Call(endpoints::kCreateTicket, {instance}, target)).path);
}

std::unique_ptr<ByteStream> MakeLocalEnd(FileDescriptor socket, FailureReport report) {
  return std::make_unique<LocalEnd>(std::move(socket), std::move(report));
}

// A stream opens before the guest has accepted the connection, so only a greeting shows a server.
Result<GreetedStream> GreetSshServer(ApiClient& client, const std::string& instance,
                                     std::chrono::nanoseconds patience) {
  constexpr int kLookMs = 500;
  GreetedStream server;
  server.stream = TRY(OpenStream(client, instance, {.to = "tcp/22"}));
  const auto deadline = std::chrono::steady_clock::now() + patience;
  while (std::chrono::steady_clock::now() < deadline) {
    const auto arrival = server.stream->Read(server.greeting);
    if (!arrival) return Fail(Code::kNotReady, "{}", arrival.error().message);
    if (server.greeting.starts_with("Not allowed at this time"))
      return Fail(Code::kNotReady, "{}", kSshPenalty);
    if (!server.greeting.empty()) return server;
    if (*arrival == ByteStream::Arrival::kEnd) break;
    TRY(HeldInterruption::Check());
    pollfd readable{server.stream->descriptor(), POLLIN, 0};
    ::poll(&readable, 1, kLookMs);
  }
  return Fail(Code::kNotReady, "the SSH server is not responding");
}

}  // namespace sf::cli
