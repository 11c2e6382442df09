// SPDX-License-Identifier: Apache-2.0
#include <filesystem>
#include <fstream>
#include <future>

#include "net/guest_door.h"
#include "served.h"
#include "services_bed.h"
#include "tests/catch.h"

namespace {

using namespace services_bed;
using namespace sf::net;

/// Runs `body` while a guest with the address 10.1.0.10 runs `servers`.
template <typename Body>
auto WithGuest(const WantedNetwork& network, const std::string& servers, Body body) {
  const Folder folder;
  const std::string done = folder.path() / "done";
  auto result = std::async(std::launch::async, [&] {
    auto answer = body();
    std::ofstream(done) << "done";
    return answer;
  });
  AsGuest(network, fmt::format("ip address add 10.1.0.10/24 dev eth0; ip link set eth0 up; {}\n"
                               "for i in $(seq 600); do [ -e {} ] && break; sleep 0.1; done; "
                               "kill $!",
                               servers, done));
  return result.get();
}

}  // namespace

TEST_CASE("AreOpen: tells open ports from closed ones, and both from networks not served",
          "[host]") {
  InNewNamespace([] {
    const auto network = Network(5, 2);
    Served served({network});
    REQUIRE(served.Serves(1));
    const auto folder = served.folder.path();
    const auto guest = network.netblock.At(10);
    const std::vector<GuestPort> ports = {{network.uuid, guest, 80},
                                          {network.uuid, guest, 81},
                                          {network.uuid, network.netblock.At(99), 80},
                                          {Network(6).uuid, guest, 80}};
    using Answers = std::vector<PortState>;
    using enum PortState;
    const Answers expected = {kOpen, kRefused, kTimedOut, kUnknown};
    const auto answers = WithGuest(network, "busybox nc -ll -p 80 -e true &", [&] {
      Answers last;
      Eventually([&] { return (last = AreOpen(folder, ports)) == expected; });
      return last;
    });
    CHECK(answers == expected);
    served.End();
    CHECK(AreOpen(folder, ports) == Answers(4, kUnknown));
  });
}
