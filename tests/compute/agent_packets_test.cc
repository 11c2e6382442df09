// SPDX-License-Identifier: Apache-2.0
#include "compute/agent_packets.h"

#include <vector>

#include "tests/catch.h"

namespace {

using namespace sf;
using compute::AgentPacketReader;
using compute::ToAgentBytes;
using nlohmann::json;

/// All results for `bytes`: packets, and null for each error.
json Packets(AgentPacketReader& reader, std::string_view bytes) {
  json packets = json::array();
  reader.Feed(bytes);
  while (const auto packet = reader.Next()) packets.push_back(*packet ? **packet : json(nullptr));
  return packets;
}

json Packets(std::string_view bytes) {
  AgentPacketReader reader;
  return Packets(reader, bytes);
}

TEST_CASE("AgentPackets: a packet has a marker, its length and JSON") {
  CHECK(ToAgentBytes({{"command", "ping"}}) == R"(*SFv001*[00000018]{"command":"ping"})");
  CHECK(Packets(R"(*SFv001*[00000018]{"command":"ping"})") == json{{{"command", "ping"}}});
  CHECK(Packets("*SFv001*[00000002]{}*SFv001*[00000002]{}").size() == 2);
}

TEST_CASE("AgentPackets: packets may arrive in pieces of any size") {
  const std::string bytes =
      "noise" + ToAgentBytes({{"a", 1}}) + "*SFv00" + ToAgentBytes({{"b", 2}});
  const json whole = {{{"a", 1}}, {{"b", 2}}};
  for (std::size_t size = 1; size <= bytes.size(); ++size) {
    AgentPacketReader reader;
    json packets = json::array();
    for (std::size_t at = 0; at < bytes.size(); at += size) {
      for (json& one : Packets(reader, bytes.substr(at, size))) packets.push_back(one);
    }
    REQUIRE(packets == whole);
  }
}

TEST_CASE("AgentPackets: a packet that breaks off does not hide the next one") {
  const json start = {{"command", "agent-start"}};
  const json output = {{"stdout", ToAgentBytes(start) + std::string(500, 'x')}};
  const std::string bytes =
      ToAgentBytes(output).substr(0, 200) + ToAgentBytes(start) + ToAgentBytes(output);
  for (std::size_t size = 1; size <= bytes.size(); size *= 3) {
    AgentPacketReader reader;
    json packets = json::array();
    for (std::size_t at = 0; at < bytes.size(); at += size) {
      for (json& one : Packets(reader, bytes.substr(at, size))) packets.push_back(one);
    }
    REQUIRE(packets == json::array({start, output}));
  }
}

TEST_CASE("AgentPackets: data between packets is skipped and not stored") {
  AgentPacketReader reader;
  for (int i = 0; i < 1000; ++i) {
    CHECK(Packets(reader, std::string(4096, '*')).empty());
    REQUIRE(reader.held() < 32);
  }
  CHECK(Packets(reader, "*SFv001*[0000001x]{}*SFv001*(00000002){}*SFv001*[-0000002]{}").empty());
  CHECK(Packets(reader, "*SFv002*[00000002]{}*SFv001*SFv001*[00000002]{}").size() == 1);
}

TEST_CASE("AgentPackets: a packet that is too long is skipped and not stored") {
  AgentPacketReader reader;
  CHECK(Packets(reader, "*SFv001*[99999999]{") == json{nullptr});
  const std::string piece(std::size_t{1} << 20, 'x');
  std::size_t left = 99'999'998;
  while (left > piece.size()) {
    REQUIRE(Packets(reader, piece).empty());
    REQUIRE(reader.held() == 0);
    left -= piece.size();
  }
  CHECK(Packets(reader, piece.substr(0, left) + ToAgentBytes({{"a", 1}})) == json{{{"a", 1}}});
}

TEST_CASE("AgentPackets: at most one packet of the maximum size is stored") {
  AgentPacketReader reader;
  CHECK(Packets(reader, fmt::format("*SFv001*[{:08}]", AgentPacketReader::kMaxPacket)).empty());
  const std::string piece(std::size_t{1} << 20, ' ');
  std::size_t came = 0;
  for (int i = 0; i < 9; ++i) {
    came += Packets(reader, piece).size();
    REQUIRE(reader.held() <= AgentPacketReader::kMaxPacket + piece.size());
  }
  CHECK(came == 1);
  CHECK(reader.held() < 32);
}

TEST_CASE("AgentPackets: only the plain values of an object are kept") {
  const auto one = [](const std::string& body) {
    return Packets(fmt::format("*SFv001*[{:08}]{}", body.size(), body));
  };
  CHECK(one(R"({"a": {"b": [1, {"c": 2}]}, "d": [3], "e": null, "f": -1.5, "g": true})") ==
        json{{{"e", nullptr}, {"f", -1.5}, {"g", true}}});
  for (const char* body : {"", "{", "[1]", "1", "\"x\"", "null", "{}{}", "{\"a\": \"\xff\"}",
                           "{\"a\": 1e999}", "{\"a\" 1}"}) {
    CAPTURE(body);
    CHECK(one(body) == json{nullptr});
  }
  std::string deep = "{\"a\":" + std::string(100'000, '[') + std::string(100'000, ']') + "}";
  CHECK(one(deep) == json::array({json::object()}));
  json many = json::object();
  for (int i = 0; i < 100; ++i) many[std::to_string(i)] = i;
  CHECK(one(many.dump()) == json{nullptr});
}

}  // namespace
