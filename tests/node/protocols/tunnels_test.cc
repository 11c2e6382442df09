// SPDX-License-Identifier: Apache-2.0
#include "node/protocols/tunnels.h"

#include <poll.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <thread>

#include "node/protocols/socket_stream.h"
#include "node/protocols/tcp_port.h"
#include "node/protocols/web_socket.h"
#include "tests/catch.h"
#include "tests/waiting.h"

namespace sf {
namespace {

/// Makes the test case run twice: as in the daemon, and as in sf.
std::unique_ptr<Watcher> EachWatcher() {
  return GENERATE(true, false) ? MakeEpollWatcher() : MakePollWatcher();
}

/// The outer ends of two streams that are connected by `tunnels`.
struct Ends {
  explicit Ends(Tunnels& tunnels, std::shared_ptr<void> held = nullptr) {
    auto left = MakeSocketPair().value();
    auto right = MakeSocketPair().value();
    client = std::move(left.first);
    target = std::move(right.first);
    tunnels.Add(std::make_unique<SocketStream>(std::move(left.second), "client"),
                std::make_unique<SocketStream>(std::move(right.second), "target"), std::move(held));
  }
  FileDescriptor client;
  FileDescriptor target;
};

/// Receives up to `size` bytes, or less at the end. Waits at most ten seconds.
std::string Receive(const FileDescriptor& from, std::size_t size) {
  std::string received;
  std::array<char, 65536> piece;
  while (received.size() < size) {
    pollfd ready = {.fd = from.get(), .events = POLLIN, .revents = 0};
    if (::poll(&ready, 1, test::kDeadlineMs) <= 0) break;
    const ssize_t count = ::recv(from.get(), piece.data(), piece.size(), 0);
    if (count <= 0) break;
    received.append(piece.data(), static_cast<std::size_t>(count));
  }
  return received;
}

/// Has no assertions, because threads call it. The receiver notices if bytes are missing.
void Send(const FileDescriptor& to, std::string_view bytes) {
  while (!bytes.empty()) {
    pollfd ready = {.fd = to.get(), .events = POLLOUT, .revents = 0};
    if (::poll(&ready, 1, test::kDeadlineMs) <= 0) return;
    const ssize_t count = ::send(to.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count <= 0) return;
    bytes.remove_prefix(static_cast<std::size_t>(count));
  }
}

}  // namespace

TEST_CASE("Tunnels: an idle WebSocket gets pings") {
  Tunnels tunnels(EachWatcher(), std::chrono::milliseconds(1));
  auto left = MakeSocketPair().value();
  auto right = MakeSocketPair().value();
  auto client = std::make_unique<SocketStream>(std::move(left.second), "client");
  tunnels.Add(std::make_unique<sf::WebSocket>(std::move(client), sf::WebSocket::Side::kServer),
              std::make_unique<SocketStream>(std::move(right.second), "target"));
  CHECK(Receive(left.first, 2).substr(0, 2) == std::string("\x89\0", 2));
}

TEST_CASE("Tunnels: much passes both ways at once") {
  Tunnels tunnels(EachWatcher());
  const Ends ends(tunnels);
  std::string much(8 << 20, '\0');
  for (std::size_t i = 0; i < much.size(); ++i) much[i] = static_cast<char>(i % 251);
  std::thread up([&] { Send(ends.client, much); });
  std::thread down([&] { Send(ends.target, much); });
  std::string at_client;
  std::thread reader([&] { at_client = Receive(ends.client, much.size()); });
  const bool whole = Receive(ends.target, much.size()) == much;
  for (std::thread* each : {&up, &down, &reader}) each->join();
  CHECK(whole);
  CHECK(at_client == much);
  CHECK(tunnels.bytes() == 2 * much.size());
}

TEST_CASE("Tunnels: a direction that ends leaves the other open") {
  Tunnels tunnels(EachWatcher());
  auto held = std::make_shared<int>();
  const Ends ends(tunnels, held);
  Send(ends.client, "question");
  ::shutdown(ends.client.get(), SHUT_WR);
  CHECK(Receive(ends.target, 100) == "question");
  CHECK(tunnels.open() == 1);
  Send(ends.target, "answer");
  ::shutdown(ends.target.get(), SHUT_WR);
  CHECK(Receive(ends.client, 100) == "answer");
  CHECK(test::Eventually([&] { return held.use_count() == 1; }));
  CHECK(tunnels.open() == 0);
}

TEST_CASE("Tunnels: a pair ends with its client, although the target stays open") {
  Tunnels tunnels(EachWatcher());
  Ends ends(tunnels);
  Send(ends.client, "last words");
  ends.client = FileDescriptor();
  CHECK(Receive(ends.target, 100) == "last words");
  CHECK(test::Eventually([&] { return tunnels.open() == 0; }));
}

TEST_CASE("Tunnels: the client learns why the target has failed") {
  class Client : public SocketStream {
   public:
    Client(FileDescriptor socket, std::string& why)
        : SocketStream(std::move(socket), "client"), why_(why) {}
    Result<bool> End(std::string_view why) override {
      why_ = why;
      return SocketStream::End(why);
    }

   private:
    std::string& why_;
  };
  std::string why;
  auto pair = MakeSocketPair().value();
  {
    Tunnels tunnels(EachWatcher());
    FileDescriptor refused = ConnectTcp("127.0.0.1", 1).value();  // nobody listens there
    tunnels.Add(std::make_unique<Client>(std::move(pair.second), why),
                std::make_unique<SocketStream>(std::move(refused), "web1: port 1"));
    CHECK(Receive(pair.first, 1).empty());
  }
  CHECK(why == "web1: port 1: Connection refused");
}

TEST_CASE("Tunnels: a target that has closed could say why before") {
  class Target : public SocketStream {
   public:
    using SocketStream::SocketStream;
    Result<Arrival> Read(std::string& bytes) override {
      const Arrival arrival = TRY(SocketStream::Read(bytes));
      if (arrival == Arrival::kBytes)
        return Fail(Code::kUnavailable, "{}", std::exchange(bytes, {}));
      return arrival;
    }
  };
  class Client : public SocketStream {
   public:
    using SocketStream::SocketStream;
    Result<bool> End(std::string_view why) override {
      TRY(SocketStream::Write(why));
      return SocketStream::End(why);
    }
  };
  Tunnels tunnels(EachWatcher());
  auto left = MakeSocketPair().value();
  auto right = MakeSocketPair().value();
  Send(left.first, "a question");
  Send(right.first, "not here");
  right.first = FileDescriptor();
  tunnels.Add(std::make_unique<Client>(std::move(left.second), "client"),
              std::make_unique<Target>(std::move(right.second), "target"));
  CHECK(Receive(left.first, 100) == "not here");
}

TEST_CASE("PollWatcher: a hang-up is reported once, and a wish as long as it is met") {
  const auto watcher = MakePollWatcher();
  const auto is_ready = [&watcher] {
    std::set<Watcher::Key> ready;
    watcher->Wait(0, ready);
    return ready.contains(7);
  };
  auto ends = MakeSocketPair().value();
  REQUIRE(watcher->Add(7, {{{.descriptor = ends.first.get()}, {}}}));
  Send(ends.second, "unread");
  CHECK_FALSE(is_ready());
  ends.second = FileDescriptor();
  CHECK(is_ready());
  CHECK_FALSE(is_ready());
  watcher->Change(7, {{{.descriptor = ends.first.get(), .read = true}, {}}});
  CHECK(is_ready());
  CHECK(is_ready());
  watcher->Remove(7);
  CHECK_FALSE(is_ready());
}

TEST_CASE("Tunnels: those that end tell their clients") {
  Tunnels tunnels(EachWatcher());
  const Ends ends(tunnels);
  Send(ends.client, "x");
  CHECK(Receive(ends.target, 1) == "x");
  tunnels.Stop("the node is stopping");
  CHECK(Receive(ends.client, 1).empty());
  const Ends later(tunnels);
  CHECK(Receive(later.client, 1).empty());
}

}  // namespace sf
