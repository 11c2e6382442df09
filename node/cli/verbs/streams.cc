// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/streams.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/select.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <mutex>
#include <utility>

#include "node/base/descriptor_flags.h"
#include "node/base/number.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/program.h"
#include "node/protocols/socket_stream.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr std::size_t kPiece = 32 * 1024;
/// A console is read this long after the end of an input that is no terminal.
constexpr int kQuietMs = 2000;
/// Begins the errors of the local end, whose program knows them itself.
constexpr char kHere[] = "this machine";
const Parameter kInstance = {"instance", "its name or UUID"};

/// This is the local end of a stream. It learns why the other end has failed.
class LocalEnd : public SocketStream {
 public:
  LocalEnd(FileDescriptor socket, LocalPort::Report report)
      : SocketStream(std::move(socket), kHere), report_(std::move(report)) {}
  Result<bool> End(std::string_view why) override {
    if (!why.empty() && why != Tunnels::kClosed && !why.starts_with(kHere))
      report_(std::string(why));
    return SocketStream::End(why);
  }

 private:
  const LocalPort::Report report_;
};

Result<std::unique_ptr<ByteStream>> OpenStream(ApiClient& client, const std::string& instance,
                                               const TicketRequest& target) {
  return client.Open(TRY(client.Call(endpoints::kCreateTicket, {instance}, target)).path);
}

/// Returns false if `stop` becomes readable first. The poll() of macOS cannot watch a terminal.
bool AwaitStandardInput(int stop) {
  if (stop >= FD_SETSIZE) return false;
  for (;;) {
    fd_set watched;
    FD_ZERO(&watched);
    FD_SET(STDIN_FILENO, &watched);
    FD_SET(stop, &watched);
    if (::select(stop + 1, &watched, nullptr, nullptr, nullptr) > 0)
      return !FD_ISSET(stop, &watched);
    if (errno != EINTR) return false;
  }
}

/// Copies standard input to `socket` until its end, until the escape is typed, or until `stop` is
/// readable. Returns false if some of it could not be sent.
bool CopyInput(int socket, int stop, EscapeFilter* escape) {
  std::array<char, kPiece> bytes;
  while (AwaitStandardInput(stop)) {
    const ssize_t count = ::read(STDIN_FILENO, bytes.data(), bytes.size());
    if (count <= 0) break;
    const std::string_view typed(bytes.data(), static_cast<std::size_t>(count));
    if (!WriteAll(socket, escape == nullptr ? std::string(typed) : escape->Filter(typed)))
      return false;
    if (escape != nullptr && escape->ended()) break;
  }
  return true;
}

/// Copies `socket` to standard output until its end. Returns false if that cannot be written.
bool CopyOutput(int socket) {
  std::array<char, kPiece> bytes;
  for (;;) {
    const ssize_t count = ::read(socket, bytes.data(), bytes.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) return true;
    if (!WriteAll(STDOUT_FILENO, {bytes.data(), static_cast<std::size_t>(count)})) return false;
  }
}

/// Connects standard input and output to `stream` until it ends. Only a console has `escape`.
Result<void> UseStandardStreams(std::unique_ptr<ByteStream> stream, EscapeFilter* escape) {
  auto [far, near] = TRY(MakeSocketPair());
  ::fcntl(near.get(), F_SETFL, 0);  // These two loops may wait.
  const auto reason = std::make_shared<FirstCause>();
  Tunnels tunnels(MakePollWatcher());
  tunnels.Add(std::make_unique<LocalEnd>(std::move(far), std::bind_front(&FirstCause::Set, reason)),
              std::move(stream));
  const Bell stop;
  std::thread input([&, socket = near.get()] {
    if (!CopyInput(socket, stop.descriptor(), escape))
      reason->Set("the instance did not read all of the input");
    // QEMU closes a console whose reader has ended, and the answer to the last command would be
    // lost.
    bool waits = escape != nullptr && !escape->ended();
    while (waits) {
      const std::uint64_t before = tunnels.bytes();
      pollfd stopped = {.fd = stop.descriptor(), .events = POLLIN, .revents = 0};
      waits = ::poll(&stopped, 1, kQuietMs) == 0 && tunnels.bytes() != before;
    }
    ::shutdown(socket, SHUT_WR);
  });
  const bool printed = CopyOutput(near.get());
  if (!printed && errno != EPIPE)
    reason->Set(fmt::format("standard output: {}", std::strerror(errno)));
  // A guest that sends no more may still read.
  const bool uploads =
      printed && escape == nullptr && reason->Get().empty() && ::isatty(STDIN_FILENO) == 0;
  if (uploads) {
    ::dup2(FileDescriptor(::open("/dev/null", O_WRONLY)).get(), STDOUT_FILENO);
  } else {
    stop.Ring();
  }
  if (!printed) ::shutdown(near.get(), SHUT_RDWR);
  input.join();
  while (uploads && tunnels.open() > 0) std::this_thread::sleep_for(std::chrono::milliseconds(5));
  const std::string why = reason->Get();
  if (why.empty()) return {};
  return Fail(Code::kConflict, "{}", why);
}

/// The console begins with the end of its log, which may be that of an earlier boot.
void HintAtBrokenBoot(ApiClient& client, const std::string& ref) {
  if (::isatty(STDERR_FILENO) != 1) return;
  const auto instance = client.Call(endpoints::kGetInstance, {ref});
  if (const std::string verdict = instance ? ExplainBoot(*instance) : ""; !verdict.empty())
    Hint(verdict);
}

Result<Outcome> Console(ApiClient& client, const Arguments& given, Style) {
  const std::string& instance = Text(given, "instance");
  auto stream = TRY(OpenStream(client, instance, {.to = "console", .take = Has(given, "take")}));
  EscapeFilter escape;
  Result<void> done;
  bool is_terminal = false;
  {
    Hint(fmt::format("connected to {}; to disconnect, type ~. at the beginning of a line",
                     instance));
    HintAtBrokenBoot(client, instance);
    constexpr std::size_t kSerialColumns = 80;
    if (const std::size_t columns = TerminalColumns();
        columns != 0 && columns != SIZE_MAX && columns != kSerialColumns)
      Hint(fmt::format("if long lines overwrite themselves, type stty cols {} in the guest",
                       columns));
    const RawTerminal raw;
    is_terminal = raw.is_terminal();
    done = UseStandardStreams(std::move(stream), &escape);
  }
  if (is_terminal) std::fputs("\n", stderr);
  if (!done) return tl::unexpected(std::move(done).error());
  return Outcome{};
}

/// Splits "8080:80@back" into the local port, which is the same as the other one if it is missing,
/// and "80@back".
Result<std::pair<std::uint16_t, std::string>> SplitPorts(const std::string& text) {
  const std::size_t colon = text.find(':');
  const bool is_same = colon == std::string::npos;
  const std::string there = is_same ? text : text.substr(colon + 1);
  const auto port =
      ToNumber<std::uint16_t>(std::string_view(text).substr(0, is_same ? text.find('@') : colon));
  if (!port)
    return Fail(Code::kInvalid,
                "invalid port '{}': expected PORT or LOCAL:PORT, like 80 or 8080:80", text);
  return std::pair(*port, there);
}

/// A stream arrives at the guest's address in its network, where many servers do not listen.
void HintAtLoopback(const std::string& why, const std::string& instance, std::uint16_t here,
                    const std::string& there) {
  if (!why.ends_with(std::strerror(ECONNREFUSED))) return;
  const std::string port = there.substr(0, there.find('@'));
  Hint(fmt::format(
      "if the server listens only on the guest's 127.0.0.1, use sf ssh -N -L {}:localhost:{} {}",
      here == 0 ? port : std::to_string(here), port, instance));
}

Result<Outcome> ForwardPort(ApiClient& client, const Arguments& given, Style) {
  const std::string& instance = Text(given, "instance");
  const std::string& ports = Text(given, "ports");
  if (Text(given, "stdio") == "-") {
    auto stream = TRY(OpenStream(client, instance, {.to = "tcp/" + ports}));
    const auto done = UseStandardStreams(std::move(stream), nullptr);
    if (done) return Outcome{};
    if (ports != "22") HintAtLoopback(done.error().message, instance, 0, ports);
    return tl::unexpected(done.error());
  }
  if (Has(given, "stdio")) {
    return Fail(Code::kInvalid, "unexpected argument '{}'", Text(given, "stdio"));
  }
  const auto [here, there] = TRY(SplitPorts(ports));
  const auto report = [&instance, local = here, remote = there](const std::string& why) {
    fmt::print(stderr, "sf: {}\n", Printable(why));
    HintAtLoopback(why, instance, local, remote);
  };
  const auto port = TRY(LocalPort::Listen(client, instance, "tcp/" + there, here, report));
  fmt::print("127.0.0.1:{} forwards to port {} of {}; press Ctrl-C to stop\n", port->port(), there,
             instance);
  std::fflush(stdout);
  port->Wait();
  return Outcome{};
}

Result<Outcome> Screen(ApiClient& client, const Arguments& given, Style) {
  json unused;
  TRY(FindViewer(client, given, unused));
  const std::string& instance = Text(given, "instance");
  // Fails here if there is no screen, and not later in the viewer's window.
  TRY(client.Call(endpoints::kCreateTicket, {instance}, {.to = "screen"}));
  const auto port = TRY(LocalPort::Listen(client, instance, "screen", 0));
  TRY(OpenViewer(client, given,
                 fmt::format("[virt-viewer]\ntype=vnc\nhost=127.0.0.1\nport={}\ntitle={}\n"
                             "delete-this-file=1\n",
                             port->port(), instance)));
  return Outcome{};
}

FileDescriptor Accept(int listener) {
  const auto no_start = HoldProgramStarts();
  return FileDescriptor(NonBlocking(CloseOnExec(::accept(listener, nullptr, nullptr))));
}

Verb StreamVerb(std::string_view name, std::string_view help, std::string_view example,
                std::vector<Parameter> parameters, Verb::Run run) {
  Verb verb =
      MakeVerb(name, endpoints::kCreateTicket, help, example, Nothing(), std::move(parameters));
  verb.run = run;
  return verb;
}

}  // namespace

std::vector<Verb> StreamVerbs() {
  return {StreamVerb(
              "console",
              "Connect to the serial console. To disconnect, begin a line with ~. as in ssh.",
              "console web1",
              {kInstance, {"--take", "take over the console if it is in use", {}, Type::kSwitch}},
              &Console),
          StreamVerb("forward",
                     "Forward a local port to a port of an instance. With - as the last argument, "
                     "use standard input and output, for ssh's ProxyCommand.",
                     "forward web1 8080:80",
                     {kInstance,
                      {"ports", "PORT, LOCAL:PORT, or PORT@NETWORK if there are several networks"},
                      {"[stdio]", "- for standard input and output instead of a local port"}},
                     &ForwardPort),
          StreamVerb("screen", "Open the screen with remote-viewer, from any machine.",
                     "screen web1", {kInstance}, &Screen)};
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

Result<void> RelayStandardStreams(GreetedStream server) {
  if (!WriteAll(STDOUT_FILENO, server.greeting))
    return Fail(Code::kInternal, "standard output: {}", std::strerror(errno));
  return UseStandardStreams(std::move(server.stream), nullptr);
}

std::string EscapeFilter::Filter(std::string_view typed) {
  std::string sent;
  for (const char c : typed) {
    if (ended_) break;
    if (after_ == After::kTilde && c == '.') {
      ended_ = true;
      break;
    }
    if (after_ == After::kLineEnd && c == '~') {
      after_ = After::kTilde;
      continue;
    }
    // "~~" sends one, as with ssh.
    if (after_ == After::kTilde && c != '~') sent += '~';
    sent += c;
    after_ = c == '\r' || c == '\n' ? After::kLineEnd : After::kOther;
  }
  return sent;
}

Result<std::unique_ptr<LocalPort>> LocalPort::Listen(ApiClient& client, std::string instance,
                                                     std::string to, std::uint16_t port,
                                                     Report report, GreetedStream first) {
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
                     FileDescriptor listener, std::uint16_t port, Report report,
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
      tunnels_.Add(std::make_unique<LocalEnd>(std::move(accepted), report_), *std::move(stream));
    } else {
      report_(stream.error().message);
    }
  }
}

}  // namespace sf::cli
