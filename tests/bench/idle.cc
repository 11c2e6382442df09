// SPDX-License-Identifier: Apache-2.0
// The minimum cost of a network node at rest: one thread does only what the protocols require.
//
//   bench_idle FOLDER HOST DATABASE USER PASSWORD
//
// Twice a second it replaces a small file in FOLDER, as the heartbeat of the network services does,
// sends one statement to the database, and sends and receives one datagram, as gossip does. It
// holds a connection to libvirt. It ends when its input does.
#include <cppconn/connection.h>
#include <cppconn/driver.h>
#include <cppconn/resultset.h>
#include <cppconn/statement.h>
#include <fmt/format.h>
#include <libvirt/libvirt.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <memory>

namespace {

constexpr int kPeriodMs = 500;
constexpr std::size_t kDatagramBytes = 90;

bool InputEndsWithin(int milliseconds) {
  pollfd input = {.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return ::poll(&input, 1, milliseconds) != 0;
}

int Fail(const char* why) {
  fmt::print(stderr, "bench_idle: {}\n", why);
  return 1;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 6) return Fail("usage: bench_idle FOLDER HOST DATABASE USER PASSWORD");
  const std::filesystem::path folder = argv[1];
  virConnectPtr libvirt = virConnectOpen("qemu:///system");
  if (libvirt == nullptr) return Fail("libvirt does not answer");
  const std::unique_ptr<sql::Connection> database(
      get_driver_instance()->connect(argv[2], argv[4], argv[5]));
  database->setSchema(argv[3]);
  const std::unique_ptr<sql::Statement> statement(database->createStatement());
  std::array<int, 2> sockets = {};
  if (::socketpair(AF_UNIX, SOCK_DGRAM, 0, sockets.data()) != 0) return Fail("there is no socket");

  fmt::print("ready\n");
  std::fflush(stdout);
  std::array<char, kDatagramBytes> datagram = {};
  while (!InputEndsWithin(kPeriodMs)) {
    std::ofstream(folder / "heartbeat.new") << "alive\n";
    std::filesystem::rename(folder / "heartbeat.new", folder / "heartbeat");
    const std::unique_ptr<sql::ResultSet> rows(statement->executeQuery("SELECT name FROM nodes"));
    if (::write(sockets[0], datagram.data(), datagram.size()) < 0 ||
        ::read(sockets[1], datagram.data(), datagram.size()) < 0)
      return Fail("a datagram was lost");
  }
  virConnectClose(libvirt);
  return 0;
}
