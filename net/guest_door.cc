// SPDX-License-Identifier: Apache-2.0
#include "net/guest_door.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <sstream>
#include <string>
#include <system_error>

#include "node/base/fixed_texts.h"
#include "node/protocols/socket_stream.h"

namespace sf::net {
namespace {

constexpr char kName[] = "door";
constexpr int kBacklog = 64;
constexpr int kRequestMs = 100;  // it is sent with the connection
constexpr std::size_t kMostRequest = 128;

// The first byte from sf-services: data follows, or the reason why there is none.
constexpr char kData = '+';
constexpr char kFailed = '-';

std::string Reason() { return std::generic_category().message(errno); }

/// By a descriptor of the folder, because the address of a Unix socket has room for 107 characters.
Result<std::pair<FileDescriptor, sockaddr_un>> AddressIn(const std::filesystem::path& folder) {
  FileDescriptor opened(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (opened.get() < 0) {
    return Fail(Code::kInternal, "cannot open {}: {}", folder.string(), Reason());
  }
  sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = {}};
  const std::string path = fmt::format("/proc/self/fd/{}/{}", opened.get(), kName);
  path.copy(static_cast<char*>(address.sun_path), sizeof address.sun_path - 1);
  return std::pair(std::move(opened), address);
}

bool IsReady(int socket, short events, int milliseconds) {
  pollfd ready = {.fd = socket, .events = events, .revents = 0};
  return ::poll(&ready, 1, milliseconds) > 0 && (ready.revents & events) != 0;
}

/// The end of sf-services.
class DaemonStream : public SocketStream {
 public:
  explicit DaemonStream(FileDescriptor socket) : SocketStream(std::move(socket), "the daemon") {}

  Result<std::size_t> Write(std::string_view bytes) override {
    if (!begun_ && !bytes.empty()) {
      begun_ = TRY(SocketStream::Write({&kData, 1})) == 1;
      if (!begun_) return 0;
    }
    return SocketStream::Write(bytes);
  }

  Result<bool> End(std::string_view why) override {
    // The buffer of a new connection has room for it.
    if (!begun_ && !why.empty()) (void)SocketStream::Write(kFailed + std::string(why));
    return SocketStream::End(why);
  }

 private:
  bool begun_ = false;
};

/// The end of the daemon.
class GuestStream : public SocketStream {
 public:
  GuestStream(FileDescriptor socket, std::string name)
      : SocketStream(std::move(socket), name), name_(std::move(name)) {}

  Result<Arrival> Read(std::string& bytes) override {
    const std::size_t before = bytes.size();
    const Arrival arrival = TRY(SocketStream::Read(bytes));
    if (arrival == Arrival::kBytes && !begun_) {
      begun_ = true;
      const std::string first = bytes.substr(before);
      bytes.resize(before);
      if (first.front() == kFailed) {
        return Fail(Code::kUnavailable, "{}: {}", name_, first.substr(1));
      }
      bytes.append(first, 1);
    }
    // A guest that has ended leaves the other direction open.
    if (arrival == Arrival::kEnd && IsReady(descriptor(), POLLHUP, 0) && !ended_) {
      return Fail(Code::kUnavailable, "{}: the network services have moved; try again", name_);
    }
    return arrival;
  }

  Result<bool> End(std::string_view why) override {
    ended_ = true;
    return SocketStream::End(why);
  }

 private:
  const std::string name_;
  bool begun_ = false;
  bool ended_ = false;
};

using namespace std::chrono_literals;
using Clock = std::chrono::steady_clock;

constexpr auto kPatience = 1s;
constexpr std::size_t kAtOnce = 50;  // fewer than can wait at the door

constexpr char kOpen[] = "open";
constexpr char kClosed[] = "closed";

class ProbeStream : public SocketStream {
 public:
  explicit ProbeStream(FileDescriptor socket) : SocketStream(std::move(socket), {}) {}

  Result<Arrival> Read(std::string& bytes) override {
    if (answered_) return Arrival::kEnd;
    const auto connected = IsConnected();
    if (connected && !*connected) return Arrival::kNothing;
    answered_ = true;
    bytes += connected ? kOpen : kClosed;
    return Arrival::kBytes;
  }

 private:
  bool answered_ = false;
};

/// The question to one port.
class PortProbe {
 public:
  PortProbe(const std::filesystem::path& folder, const GuestPort& port) {
    auto door = ConnectToGuest(folder, port.network, port.address, port.port, "a guest", kProbe);
    if (door) door_ = *std::move(door);
  }

  /// -1 when there is nothing left to wait for.
  int descriptor() const { return door_ ? door_->descriptor() : -1; }

  void Listen() {
    const auto arrival = door_->Read(heard_);
    if (arrival && *arrival != ByteStream::Arrival::kEnd) return;
    if (heard_ == kOpen) answer_ = PortState::kOpen;
    if (heard_ == kClosed) answer_ = PortState::kRefused;
    if (!arrival && arrival.error().message.ends_with(kNoWayToLan)) answer_ = PortState::kNoRoute;
    door_.reset();
  }

  PortState answer() const { return door_ ? PortState::kTimedOut : answer_; }

 private:
  std::unique_ptr<ByteStream> door_;
  std::string heard_;
  PortState answer_ = PortState::kUnknown;
};

}  // namespace

Result<GuestDoor> GuestDoor::Open(const std::filesystem::path& folder) {
  const auto [opened, address] = TRY(AddressIn(folder));
  FileDescriptor listener(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  ::unlinkat(opened.get(), kName, 0);
  if (::bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      ::listen(listener.get(), kBacklog) != 0) {
    return Fail(Code::kInternal, "cannot listen in {}: {}", folder.string(), Reason());
  }
  return GuestDoor(std::move(listener));
}

std::optional<GuestDoor::Request> GuestDoor::Next() const {
  FileDescriptor daemon(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  std::array<char, kMostRequest> text;
  if (daemon.get() < 0 || !IsReady(daemon.get(), POLLIN, kRequestMs)) return std::nullopt;
  // Bytes of the client may follow the line.
  const ssize_t size = ::recv(daemon.get(), text.data(), text.size(), MSG_PEEK);
  if (size <= 0) return std::nullopt;
  std::string line(text.data(), static_cast<std::size_t>(size));
  line.resize(line.find('\n') + 1);
  if (line.empty() || ::recv(daemon.get(), text.data(), line.size(), 0) < 0) return std::nullopt;
  std::istringstream words(line);
  Request request;
  std::string network;
  std::string purpose;
  words >> network >> request.address.value >> request.port >> purpose;
  request.probe = purpose == kProbe;
  request.network = NetworkId(network);
  request.daemon = std::make_unique<DaemonStream>(std::move(daemon));
  return request;
}

Result<std::unique_ptr<ByteStream>> ConnectToGuest(const std::filesystem::path& folder,
                                                   const NetworkId& network, IpAddress address,
                                                   std::uint16_t port, const std::string& name,
                                                   const std::string& purpose) {
  const auto [opened, door] = TRY(AddressIn(folder));
  FileDescriptor services(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const std::string request = fmt::format("{} {} {} {}\n", network, address.value, port, purpose);
  if (::connect(services.get(), reinterpret_cast<const sockaddr*>(&door), sizeof door) != 0 ||
      ::send(services.get(), request.data(), request.size(), MSG_NOSIGNAL) < 0) {
    return Fail(Code::kNotReady, "{}: its network's services are currently unavailable: {}", name,
                Reason());
  }
  return std::make_unique<GuestStream>(std::move(services), name);
}

Result<ServicesProbe> ServicesProbe::Send(const std::filesystem::path& folder) {
  const auto [opened, door] = TRY(AddressIn(folder));
  FileDescriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (socket.get() < 0 ||
      ::connect(socket.get(), reinterpret_cast<const sockaddr*>(&door), sizeof door) != 0) {
    return Fail(Code::kUnavailable, "cannot connect to sf-services: {}", Reason());
  }
  ::shutdown(socket.get(), SHUT_WR);
  return ServicesProbe(std::move(socket));
}

bool ServicesProbe::IsPending() const {
  char byte = 0;
  return ::recv(socket_.get(), &byte, 1, 0) < 0 && errno == EAGAIN;
}

// The process lives while the probe is pending, so its pid belongs to no other.
void ServicesProbe::Kill() const {
  ucred peer = {};
  socklen_t size = sizeof peer;
  ::getsockopt(socket_.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size);
  if (peer.pid > 0 && IsPending()) ::kill(peer.pid, SIGKILL);
}

std::vector<PortState> AreOpen(const std::filesystem::path& folder,
                               const std::vector<GuestPort>& ports) {
  std::vector<PortState> answers;
  while (answers.size() < ports.size()) {
    std::vector<PortProbe> probes;
    const std::size_t end = std::min(answers.size() + kAtOnce, ports.size());
    for (std::size_t i = answers.size(); i < end; ++i) probes.emplace_back(folder, ports[i]);
    const auto until = Clock::now() + kPatience;
    for (;;) {
      std::vector<pollfd> waiting;
      for (const PortProbe& probe : probes) {
        waiting.push_back({.fd = probe.descriptor(), .events = POLLIN, .revents = 0});
      }
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - Clock::now());
      const bool all = std::ranges::all_of(waiting, [](const pollfd& one) { return one.fd < 0; });
      if (all || left <= 0ms) break;
      ::poll(waiting.data(), waiting.size(), static_cast<int>(left.count()));
      for (std::size_t i = 0; i < probes.size(); ++i) {
        if (waiting[i].revents != 0) probes[i].Listen();
      }
    }
    for (const PortProbe& probe : probes) answers.push_back(probe.answer());
  }
  return answers;
}

std::unique_ptr<ByteStream> AnswerProbe(FileDescriptor socket) {
  return std::make_unique<ProbeStream>(std::move(socket));
}

}  // namespace sf::net
