// SPDX-License-Identifier: Apache-2.0
// Tests each pair of a network's features, in both orders, with TCP and UDP from a neighbour, from
// another network and from outside.
#include <arpa/inet.h>
#include <fcntl.h>
#include <sched.h>

#include <algorithm>
#include <thread>

#include <fmt/ranges.h>
#include "tests/host/nat_bed.h"

namespace feature_pairs {
namespace {

using namespace nat_bed;
using sf::FileDescriptor;

constexpr auto kRouted = "192.168.20.90";
constexpr auto kEverywhere = "10.99.0.50";
constexpr auto kUnlisted = "198.51.100.1";  ///< It is outside, and not in the list of "reach".

/// Returns a socket of `station` after calling `use`, which is bind() or connect().
FileDescriptor Socket(const Station& station, int type, const Endpoint& at,
                      decltype(&::connect) use) {
  FileDescriptor made;
  std::thread([&] {
    const FileDescriptor space(
        ::open(fmt::format("/proc/{}/ns/net", station.pid()).c_str(), O_RDONLY | O_CLOEXEC));
    if (::setns(space.get(), CLONE_NEWNET) != 0) return;
    made = FileDescriptor(::socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  }).join();
  const sockaddr_in address{AF_INET, htons(at.port), {htonl(at.address.value)}, {}};
  const bool used =
      use(made.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0 ||
      errno == EINPROGRESS;
  REQUIRE(used);
  return made;
}

/// Answers each message with its letter.
class Server {
 public:
  Server(const Station& station, const Endpoint& at, char letter)
      : listener_(Socket(station, SOCK_STREAM, at, &::bind)), letter_(letter) {
    REQUIRE(::listen(listener_.get(), SOMAXCONN) == 0);
    sockets_.push_back(Socket(station, SOCK_DGRAM, at, &::bind));
  }
  void Answer() {
    for (int one = 0;
         (one = ::accept4(listener_.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)) >= 0;)
      sockets_.emplace_back(one);
    std::erase_if(sockets_, [&](const FileDescriptor& socket) {
      sockaddr from{};
      socklen_t size = sizeof(from);
      ssize_t count = 0;
      for (char byte = 0; (count = ::recvfrom(socket.get(), &byte, 1, 0, &from, &size)) > 0;) {
        ::sendto(socket.get(), &letter_, 1, MSG_NOSIGNAL, size == 0 ? nullptr : &from, size);
      }
      return count == 0;
    });
  }

 private:
  FileDescriptor listener_;
  std::vector<FileDescriptor> sockets_;
  char letter_;
};

using Features = std::set<std::string>;

/// Returns the letters of the servers that may answer at each address and port. A closed port has
/// no letters.
std::map<Endpoint, std::string> Promised(const Features& on) {
  const auto with = [&](const char* feature, const char* letters) {
    return on.contains(feature) ? letters : "";
  };
  const bool guarded = on.contains("open ports");
  const std::string port = on.contains("moved port") ? "" : with("published port", "a");
  return {{{Ip("10.99.0.2"), 80}, "x"},
          {{Ip(kUnlisted), 80}, "u"},
          {{Ip("192.168.20.77"), 80}, guarded ? "a" : with("floating address", "a")},
          {{Ip("192.168.20.77"), 81}, guarded ? "" : with("floating address", "a")},
          {{Ip(kRouted), 80}, with("routed address", "r")},
          {{Ip("192.168.20.5"), 443}, port},
          {{Ip(kEverywhere), 443}, port + with("moved port", "o")},
          {{Ip("192.168.20.5"), 8080}, with("group", "ab")},
          {{Ip(kEverywhere), 8080}, with("group", "ab")}};
}

std::vector<WantedNetwork> NetworksWith(const Features& on) {
  std::vector networks = {WithNat(5, "192.168.20.5"), WithNat(6, "192.168.20.6")};
  WantedNetwork& ours = networks[0];
  const IpAddress guest = Ip("10.1.0.10");
  if (on.contains("floating address")) ours.floating = {{Ip("192.168.20.77"), guest}};
  if (on.contains("open ports")) ours.floating = {{Ip("192.168.20.77"), guest, {{.port = 80}}}};
  ours.any_address = on.contains("any address");
  ours.restricted = on.contains("reach");
  if (ours.restricted) ours.reach_blocks = {"10.99.0.0/24"};
  if (on.contains("routed address")) ours.routed = {Ip(kRouted)};
  if (on.contains("group")) ours.published = {{8080, guest, 80}, {8080, Ip("10.1.0.11"), 80}};
  if (on.contains("moved port")) {
    networks[1].published = {{443, guest, 80}};
  } else if (on.contains("published port")) {
    ours.published.push_back({443, guest, 81});
  }
  for (WantedNetwork& network : networks) {
    if (!network.published.empty()) network.publish_address = Ip(kEverywhere);
  }
  return networks;
}

/// Holds a caller's flows to one place. The UDP flow goes on through all changes. An old TCP
/// connection goes on for as long as the same servers are promised.
struct Caller {
  const char* name;
  const Station* station;
  Endpoint to;
  std::string promised = {};
  std::map<std::string, FileDescriptor> flows = {};
};

/// NAT is always on, because all other features need it.
class PairBed {
 public:
  PairBed() {
    host_.egress.publish_address = Ip(kEverywhere);
    Shell("ip route add default via 10.99.0.2");
    host_.outside.Run(fmt::format(
        "ip route add 192.168.20.0/24 via 10.99.0.1; ip route add {} via 10.99.0.1", kEverywhere));
    a_->Run(fmt::format("ip address add {}/32 dev eth0", kRouted));
    servers_.emplace_back(*a_, Endpoint{Ip("10.1.0.10"), 80}, 'a');
    servers_.emplace_back(*a_, Endpoint{Ip("10.1.0.10"), 81}, 'a');
    servers_.emplace_back(*a_, Endpoint{Ip(kRouted), 80}, 'r');
    servers_.emplace_back(*b_, Endpoint{Ip("10.1.0.11"), 80}, 'b');
    servers_.emplace_back(*other_, Endpoint{Ip("10.1.0.10"), 80}, 'o');
    host_.outside.Run(fmt::format("ip link set lo up; ip address add {}/32 dev lo", kUnlisted));
    servers_.emplace_back(host_.outside, Endpoint{Ip(kUnlisted), 80}, 'u');
    servers_.emplace_back(host_.outside, Endpoint{Ip("10.99.0.2"), 80}, 'x');
    for (const auto& [to, letters] : Promised({})) {
      callers_.push_back({"a neighbour", neighbour_.get(), to});
      callers_.push_back({"another network", stranger_.get(), to});
      callers_.push_back({"outside", &host_.outside, to});
    }
    callers_.push_back({"the guest", a_.get(), {Ip("10.99.0.2"), 80}});
    callers_.push_back({"the guest", a_.get(), {Ip(kUnlisted), 80}});
  }

  void Toggle(const std::string& feature) {
    const bool added = on_.insert(feature).second;
    if (!added) on_.erase(feature);
    host_.networks = NetworksWith(on_);
    host_.Want();
    // A network has any_address from its start. Here it is made anew, as at a take-over.
    const bool taken_over = (added && feature == "take-over") || feature == "any address";
    if (taken_over) {  // The new process has new namespaces, which know no flow.
      host_.Kill();
      host_.Start();
    }
    for (Caller& caller : callers_) {
      const bool is_ours = caller.station == a_.get() || caller.station == neighbour_.get();
      const bool refused = is_ours && on_.contains("reach") && caller.to.address == Ip(kUnlisted);
      const std::string promised = refused ? "" : Promised(on_).at(caller.to);
      const bool loses_address = !added && caller.station == a_.get();
      if (taken_over || loses_address || promised.empty() || promised != caller.promised) {
        caller.flows.erase("old TCP");
      } else {
        caller.flows.try_emplace("old TCP", std::move(caller.flows["new TCP"]));
      }
      caller.promised = promised;
    }
    std::string broken;
    Eventually([&] { return (broken = BrokenPromises()).empty(); }, 30s);
    CAPTURE(feature, added, broken);
    REQUIRE(broken.empty());
  }

 private:
  std::string BrokenPromises() {
    std::map<int, std::set<char>> heard;
    for (Caller& caller : callers_) {
      caller.flows["new TCP"] = Socket(*caller.station, SOCK_STREAM, caller.to, &::connect);
      if (!caller.flows.contains("UDP"))
        caller.flows["UDP"] = Socket(*caller.station, SOCK_DGRAM, caller.to, &::connect);
    }
    // The kernel delivers a packet while it is sent, unless it has to ask for a neighbour.
    for (int round = 0; round < 3; ++round) {
      for (const Caller& caller : callers_) {
        for (const auto& [kind, socket] : caller.flows) {
          for (char letter = 0; ::recv(socket.get(), &letter, 1, 0) > 0;) {
            if (round > 0) heard[socket.get()].insert(letter);
          }
          ::send(socket.get(), "?", 1, MSG_NOSIGNAL);
        }
      }
      for (Server& server : servers_) server.Answer();
    }
    std::string broken;
    for (const Caller& caller : callers_) {
      for (const auto& [kind, socket] : caller.flows) {
        const auto& letters = heard[socket.get()];
        if (letters.empty() == caller.promised.empty() &&
            std::ranges::includes(caller.promised, letters))
          continue;
        broken += fmt::format("{} from {} to {}:{} hears '{}', not '{}'\n", kind, caller.name,
                              ToString(caller.to.address), caller.to.port, fmt::join(letters, ""),
                              caller.promised);
      }
    }
    return broken;
  }

  NatHost host_{NetworksWith({})};
  std::unique_ptr<Station> a_ = host_.Guest(0, 10), b_ = host_.Guest(0, 11),
                           neighbour_ = host_.Guest(0, 12), other_ = host_.Guest(1, 10),
                           stranger_ = host_.Guest(1, 12);
  std::vector<Server> servers_;
  std::vector<Caller> callers_;
  Features on_;
};

TEST_CASE("Nat: each pair of features works, in both orders", "[host][ci]") {
  InNewNamespace([] {
    const Features all = {"floating address", "open ports", "routed address",
                          "published port",   "moved port", "group",
                          "take-over",        "reach",      "any address"};
    PairBed bed;
    bed.Toggle("NAT");
    for (const std::string& first : all) {
      for (const std::string& second : all) {
        if (first == second) continue;
        CAPTURE(first, second);
        for (const std::string& feature : {first, second, first, second}) bed.Toggle(feature);
      }
    }
  });
}

TEST_CASE("Nat: no packet of a busy guest leaves untranslated during a take-over", "[host][ci]") {
  InNewNamespace([] {
    NatHost host({WithNat(5, "192.168.20.5")});
    const auto guest = host.Guest(0, 10);
    Shell("ip route add default via 10.99.0.2");
    host.outside.Run(
        "nft add table t; nft add chain t c { type filter hook input priority 0 \\; };"
        "nft add rule t c ip saddr 10.1.0.0/24 counter");
    const auto flow = Socket(*guest, SOCK_DGRAM, {Ip("10.99.0.2"), 80}, &::connect);
    Server server(host.outside, {Ip("10.99.0.2"), 80}, 'x');
    const std::jthread sender([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        ::send(flow.get(), "?", 1, 0);
        std::this_thread::sleep_for(100us);
      }
    });
    for (int round = 0; round < 5; ++round) {
      host.Kill();
      host.Start();
      server.Answer();
      char letter = 0;
      for (int old = 0; old < 100'000 && ::recv(flow.get(), &letter, 1, 0) > 0;) ++old;
      CHECK(Eventually([&] {
        server.Answer();
        return ::recv(flow.get(), &letter, 1, 0) > 0;
      }));
    }
    CHECK_THAT(host.outside.Run("nft list table t"), Catch::Contains("counter packets 0 "));
  });
}

}  // namespace
}  // namespace feature_pairs
