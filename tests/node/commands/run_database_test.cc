// SPDX-License-Identifier: Apache-2.0
#include "node/commands/database/position.h"
#include "tests/catch.h"

namespace sf {
namespace {

const std::string kHistory = "4f9dd91b-fecd-11f1-a778-e75a6180f7e4";

DatabasePosition At(std::int64_t change) { return {kHistory, change}; }
DatabasePeer Stopped(const char* ip, std::int64_t change) { return {ip, false, At(change)}; }
DatabasePeer Runs(const char* ip) { return {ip, true, std::nullopt}; }
DatabasePeer Silent(const char* ip) { return {ip, false, std::nullopt}; }

TEST_CASE("HowToStart: a copy begins only if it is known to have the last change") {
  const std::string self = "192.0.2.12";
  CHECK(HowToStart(self, At(7), {}) == DatabaseStart::kBegin);
  CHECK(HowToStart(self, At(7), {Stopped("192.0.2.11", 6), Stopped("192.0.2.13", 5)}) ==
        DatabaseStart::kBegin);
  CHECK(HowToStart(self, At(7), {Stopped("192.0.2.11", 6), Stopped("192.0.2.13", 8)}) ==
        DatabaseStart::kWait);
  CHECK(HowToStart(self, At(7), {Stopped("192.0.2.11", 6), Silent("192.0.2.13")}) ==
        DatabaseStart::kWait);
  CHECK(HowToStart(self, At(7), {Stopped("192.0.2.11", 9), Runs("192.0.2.13")}) ==
        DatabaseStart::kJoin);
  const DatabasePosition other{"00000000-fecd-11f1-a778-e75a6180f7e4", 1};
  CHECK(HowToStart(self, At(7), {{"192.0.2.11", false, other}}) == DatabaseStart::kWait);
}

TEST_CASE("DescribeWait: suggests a recovery only if nothing else would help") {
  const auto with = [](const DatabasePeer& third) {
    const std::vector peers = {Stopped("192.0.2.11", 6), third};
    CHECK(HowToStart("192.0.2.12", At(7), peers) == DatabaseStart::kWait);
    return DescribeWait("192.0.2.12", At(7), peers);
  };
  CHECK(with(Stopped("192.0.2.13", 8)) ==
        "192.0.2.13 must start first, because it has the last change");
  CHECK(with({.ip = "192.0.2.13", .state = ReplicaState::kNoPosition}) ==
        "192.0.2.13 cannot find its last change, which may be the newest");
  CHECK(
      with(Silent("192.0.2.13")) ==
      "192.0.2.11 has change 6, 192.0.2.13 is not responding; if one will not return: sudo sf-node "
      "database recover");
}

TEST_CASE("HowToStart: of copies with the same changes, exactly one begins") {
  const std::vector<std::string> ips = {"192.0.2.11", "192.0.2.12", "192.0.2.13"};
  int begin = 0;
  for (const std::string& self : ips) {
    std::vector<DatabasePeer> peers;
    for (const std::string& ip : ips) {
      if (ip != self) peers.push_back(Stopped(ip.c_str(), 7));
    }
    if (HowToStart(self, At(7), peers) == DatabaseStart::kBegin) ++begin;
  }
  CHECK(begin == 1);
}

/// Returns the indices of the replicas that start, if all have the same position.
std::vector<std::size_t> StartersAmong(const std::vector<int>& precedences) {
  std::vector<DatabasePeer> all;
  for (const auto& precedence : precedences) {
    all.push_back(Stopped(fmt::format("192.0.2.1{}", all.size()).c_str(), 7));
    all.back().stopped_at->precedence = precedence;
  }
  std::vector<std::size_t> starters;
  for (std::size_t self = 0; self < all.size(); ++self) {
    std::vector<DatabasePeer> peers = all;
    peers.erase(peers.begin() + static_cast<std::ptrdiff_t>(self));
    if (HowToStart(all[self].ip, *all[self].stopped_at, peers) == DatabaseStart::kBegin)
      starters.push_back(self);
  }
  return starters;
}

TEST_CASE("HowToStart: in a tie, a replica that may lack its last change loses") {
  using Indices = std::vector<std::size_t>;
  const auto starters = [](bool first_in_doubt, bool second_in_doubt, bool third_in_doubt) {
    return StartersAmong({PrecedenceOf(first_in_doubt, true), PrecedenceOf(second_in_doubt, false),
                          PrecedenceOf(third_in_doubt, false)});
  };
  CHECK(starters(false, true, true) == Indices{0});
  CHECK(starters(true, false, true) == Indices{1});
  CHECK(starters(true, false, false) == Indices{2});
  CHECK(starters(true, true, true) == Indices{0});
}

TEST_CASE("DatabasePosition: is read as MariaDB prints it") {
  CHECK(ParseDatabasePosition(" " + kHistory + ":42\n").value() == At(42));
  CHECK(ParseDatabasePosition(ToText(At(0))).value() == At(0));
  for (const std::string& text : {std::string(), kHistory, kHistory + ":", kHistory + ":x",
                                  std::string("1:2"), kHistory + ":1:2"}) {
    CAPTURE(text);
    CHECK_FALSE(ParseDatabasePosition(text));
  }
}

TEST_CASE("HowToStart: a recovered copy comes before the history that it has ended") {
  const DatabasePosition recovered{"00000000-fecd-11f1-a778-e75a6180f7e4", 1, kHistory};
  CHECK(HowToStart("192.0.2.12", recovered, {Stopped("192.0.2.13", 99)}) == DatabaseStart::kBegin);
  CHECK(HowToStart("192.0.2.13", At(99), {{"192.0.2.12", false, recovered}}) ==
        DatabaseStart::kWait);
}

TEST_CASE("HowToStart: a copy without data holds up no other one, and never begins") {
  const DatabasePosition none{kNoHistory, -1};
  CHECK(HowToStart("192.0.2.12", At(0), {{"192.0.2.13", false, none}}) == DatabaseStart::kBegin);
  CHECK(HowToStart("192.0.2.13", none, {{"192.0.2.12", false, none}}) == DatabaseStart::kWait);
}

}  // namespace
}  // namespace sf
