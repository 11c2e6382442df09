// SPDX-License-Identifier: Apache-2.0
// Tests that strangers cannot harm the TCP port of a member, and that a sender keeps its bursts
// until its connection is open.
#include "gossip/transport_streams.h"

#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <thread>

#include "gossip/codec.h"
#include "gossip/transport_envelope.h"
#include "gossip/transport_udp.h"
#include "tests/catch.h"
#include "tests/gossip/transport_cluster.h"

namespace sf::gossip {
namespace {

constexpr std::uint32_t kStranger = 0x7f4e0001;  // 127.78.0.1

/// A host that has no key.
class Stranger {
 public:
  explicit Stranger(const Address& target) : fd_(socket(AF_INET, SOCK_STREAM, 0)) {
    const sockaddr_in from = ToSockaddr({.ip = kStranger, .port = 0});
    const sockaddr_in to = ToSockaddr(target);
    REQUIRE(bind(fd_, reinterpret_cast<const sockaddr*>(&from), sizeof from) == 0);
    REQUIRE(connect(fd_, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0);
  }
  ~Stranger() { ::close(fd_); }
  Stranger(const Stranger&) = delete;
  Stranger& operator=(const Stranger&) = delete;

  bool Say(const std::string& bytes) const {
    return send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL) ==
           static_cast<ssize_t>(bytes.size());
  }

 private:
  const int fd_;
};

std::string Frame(std::string text) {
  return std::string{static_cast<char>(text.size() >> 8), static_cast<char>(text.size())} + text;
}

TEST_CASE("Streams: silent strangers get few connections, and lose them soon") {
  Cluster cluster;
  Transport& node = cluster.Start();
  std::vector<std::unique_ptr<Stranger>> strangers;
  for (std::size_t i = 0; i < Streams::kMaxPerHost + 3; ++i) {
    strangers.push_back(std::make_unique<Stranger>(cluster.AddressOf(0)));
  }
  REQUIRE(cluster.Until([&] { return node.counters().connections_over_limit == 3; }));
  CHECK(node.counters().connections_open == Streams::kMaxPerHost);
  REQUIRE(cluster.Until([&] { return node.counters().connections_open == 0; }));
  CHECK(node.counters().connections_expelled == Streams::kMaxPerHost);
}

TEST_CASE("Streams: without a free descriptor, a connection waits and the loop sleeps") {
  Cluster cluster;
  Transport& node = cluster.Start();
  const Stranger waiting(cluster.AddressOf(0));
  bool is_over = false;
  EventLoop::Alarm end(cluster.loop, [&is_over] { is_over = true; });
  end.Set(std::chrono::steady_clock::now() + std::chrono::milliseconds(300));
  rlimit before = {};
  REQUIRE(getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit none = {.rlim_cur = 0, .rlim_max = before.rlim_max};
  int wakeups = 0;
  setrlimit(RLIMIT_NOFILE, &none);
  cluster.Until([&] {
    ++wakeups;
    return is_over;
  });
  setrlimit(RLIMIT_NOFILE, &before);
  CHECK(wakeups < 100);
  CHECK(node.counters().connections_accepted == 0);
  CHECK(cluster.Until([&] { return node.counters().connections_accepted == 1; }));
}

TEST_CASE("Streams: invalid data ends a stranger's connection") {
  Cluster cluster;
  Transport& node = cluster.Start();
  const auto dropped = [&](Drop why) {
    return node.counters().dropped[static_cast<std::size_t>(why)];
  };
  const Stranger liar(cluster.AddressOf(0)), babbler(cluster.AddressOf(0)),
      stutterer(cluster.AddressOf(0));
  const auto expelled_after = [&](const Stranger& stranger, const std::string& bytes) {
    const auto before = node.counters().tcp_bytes_in;
    REQUIRE(stranger.Say(bytes));
    REQUIRE(cluster.Until([&] { return node.counters().tcp_bytes_in > before; }));
    return node.counters().connections_expelled;
  };
  // Each connection ends at its first read, so the timeout for a hello is not the cause.
  CHECK(expelled_after(liar, Frame(std::string(60, 'x'))) == 1);
  CHECK(expelled_after(babbler, std::string(5000, '\xff')) == 2);
  CHECK(expelled_after(stutterer, Frame("short")) == 3);
  CHECK(dropped(Drop::kWrongKey) == 1);
  CHECK(dropped(Drop::kTruncated) == 1);
  CHECK(node.counters().connections_open == 0);
}

TEST_CASE("Streams: the data received on one connection is limited") {
  Cluster cluster;
  cluster.keys = {};  // Without keys, anybody can send a hello.
  Transport& node = cluster.Start();
  const Stranger talker(cluster.AddressOf(0));
  REQUIRE(talker.Say(Frame("d12")));
  std::thread talking([&talker] {
    const std::string junk = Frame(std::string(1000, 'x'));
    for (std::size_t said = 0; said < 2 * Streams::kMaxBytes && talker.Say(junk);) {
      said += junk.size();
    }
  });
  const bool expelled = cluster.Until([&] { return node.counters().connections_expelled == 1; });
  talking.join();
  CHECK(expelled);
  CHECK(node.counters().tcp_bytes_in <= Streams::kMaxBytes + 65536);
  CHECK(node.gossip().members().size() == 1);
}

// The first answer causes a reset. Writing the second one raised SIGPIPE once, which ends the
// process.
TEST_CASE("Streams: a peer that closes before it gets its answers does no harm") {
  Cluster cluster;
  cluster.keys = {};
  Transport& node = cluster.Start();
  {
    const Stranger rude(cluster.AddressOf(0));
    REQUIRE(cluster.Until([&] { return node.counters().connections_open == 1; }));
    std::string said = Frame("d12");
    for (std::uint32_t i = 0; i < 10; ++i) {
      const std::string ping = EncodePart(Ping{.sequence = i});
      said += Frame(Assemble(NodeId("rude"), 5, {&ping, 1}, cluster.config.max_datagram).front());
    }
    REQUIRE(rude.Say(said));
  }
  REQUIRE(cluster.Until([&] { return node.counters().connections_open == 0; }));
  CHECK(node.counters().tcp_frames_in == 10);
}

TEST_CASE("Streams: a sentinel that sends data is closed") {
  Cluster cluster;
  cluster.keys = {};
  Transport& node = cluster.Start();
  const Stranger sentinel(cluster.AddressOf(0));
  REQUIRE(sentinel.Say(Frame("s12")));
  REQUIRE(cluster.Until([&] { return node.counters().tcp_bytes_in == 5; }));
  CHECK(node.counters().connections_open == 1);
  REQUIRE(sentinel.Say(Frame("x")));
  REQUIRE(cluster.Until([&] { return node.counters().tcp_bytes_in == 8; }));
  CHECK(node.counters().connections_expelled == 1);
}

TEST_CASE("Streams: several bursts wait for a connection, up to a limit") {
  Cluster cluster;
  cluster.keys = {};
  Transport& node = cluster.Start();
  Envelope envelope({}, /*boot=*/1, cluster.config.max_datagram);
  TransportCounters counters;
  const auto streams =
      Streams::Listen(cluster.loop, {.ip = kStranger, .port = 0}, envelope, {}, counters).value();
  const auto send = [&](std::size_t count) {
    return streams->Send(cluster.AddressOf(0), std::vector<std::string>(count, "x"));
  };
  CHECK(send(10));
  CHECK(send(Streams::kMaxWaiting - 10));
  CHECK_FALSE(send(1));
  CHECK(cluster.Until([&] { return node.counters().tcp_frames_in == Streams::kMaxWaiting; }));
}

}  // namespace
}  // namespace sf::gossip
