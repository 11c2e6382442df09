// SPDX-License-Identifier: Apache-2.0
#include "node/store/sql/server_gate.h"
#include "tests/catch.h"

#include <arpa/inet.h>
#include <sys/socket.h>

#include <atomic>
#include <thread>
#include <vector>
#include "tests/waiting.h"

namespace {

using namespace std::chrono_literals;
using sf::FileDescriptor;
using sf::store::ServerGate;
using Clock = ServerGate::Clock;

/// A server that seems frozen: its kernel accepts connections, but it does not greet them.
class FrozenServer {
 public:
  FrozenServer() : socket_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) {
    address_.sin_family = AF_INET;
    address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address_;
    auto* const address = reinterpret_cast<sockaddr*>(&address_);
    REQUIRE(bind(socket_.get(), address, size) == 0);
    REQUIRE(getsockname(socket_.get(), address, &size) == 0);
    REQUIRE(listen(socket_.get(), 1000) == 0);
  }
  sf::store::DatabaseOptions::Host host() const { return {"127.0.0.1", ntohs(address_.sin_port)}; }

  /// Acts as an impatient client: connects, waits a little and leaves. Has no assertions, because
  /// threads call it.
  void Visit() const {
    const FileDescriptor client(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    (void)connect(client.get(), reinterpret_cast<const sockaddr*>(&address_), sizeof address_);
    std::this_thread::sleep_for(20ms);
  }
  /// Greets all clients that have connected, and returns their number.
  int Thaw() {
    int clients = 0;
    for (int client = 0; (client = accept(socket_.get(), nullptr, nullptr)) >= 0; ++clients) {
      CHECK(send(client, "x", 1, MSG_NOSIGNAL) == 1);
      greeted_.emplace_back(client);
    }
    return clients;
  }

 private:
  FileDescriptor socket_;
  sockaddr_in address_{};
  std::vector<FileDescriptor> greeted_;
};

// MySQL refuses a host after 100 clients that left before their greeting. A node once had as many
// within a minute.
TEST_CASE("ServerGate: only one client of a node waits for a frozen server") {
  FrozenServer server;
  ServerGate gate(server.host());
  gate.NoteLoss();
  std::atomic<int> passed = 0;
  {
    std::vector<std::jthread> threads;
    for (int i = 0; i < 8; ++i) {
      threads.emplace_back([&] {
        for (int attempt = 0; attempt < 10; ++attempt) {
          passed += gate.Pass(Clock::now() + 200ms, [&] {
            server.Visit();
            return false;
          });
        }
      });
    }
  }
  CHECK(passed == 0);
  CHECK(server.Thaw() <= 3);
  CHECK(gate.Pass(Clock::now() + sf::test::kDeadline, [] { return true; }));
}

TEST_CASE("ServerGate: while the server is away one thread at a time tries, until one succeeds") {
  ServerGate gate({"127.0.0.1", 1});  // a closed port
  gate.NoteLoss();
  std::atomic<int> trying = 0;
  std::atomic<int> tries = 0;
  std::atomic<int> passed = 0;
  std::atomic<int> together = 0;
  {
    std::vector<std::jthread> threads;
    for (int i = 0; i < 8; ++i) {
      threads.emplace_back([&] {
        while (!gate.Pass(Clock::now() + sf::test::kDeadline, [&] {
          const int others = trying++;
          const int number = ++tries;
          if (number <= 3) together += others;
          std::this_thread::sleep_for(5ms);
          --trying;
          return number >= 3;
        })) {
        }
        ++passed;
      });
    }
  }
  CHECK(together == 0);
  CHECK(passed == 8);
  CHECK(tries == 10);
}

TEST_CASE("ServerGate: a thread whose turn does not come in time does not try") {
  ServerGate gate({"127.0.0.1", 1});
  gate.NoteLoss();
  CHECK_FALSE(gate.Pass(Clock::now() + sf::test::kDeadline, [&] {
    CHECK_FALSE(gate.Pass(Clock::now() + 10ms, [] { return true; }));
    return false;
  }));
}

}  // namespace
