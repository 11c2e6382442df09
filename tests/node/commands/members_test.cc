// SPDX-License-Identifier: Apache-2.0
#include "node/commands/members.h"
#include "node/protocols/local_api.h"

#include <filesystem>
#include <fstream>

#include "tests/catch.h"

namespace sf {
namespace {

using nlohmann::json;

json Member(const std::string& name) {
  return {{"name", name},
          {"address", "192.0.2.1"},
          {"port", 13002},
          {"self", false},
          {"state", "alive"},
          {"since", 1000.0},
          {"incarnation", 2},
          {"role", nullptr},
          {"release", "1.0"},
          {"limit", nullptr},
          {"used", nullptr},
          {"round_trip_ms", nullptr},
          {"suspected_at", nullptr},
          {"evidence", json::array()}};
}

TEST_CASE("Members: a silent node is shown with its witnesses, their evidence and the time") {
  json silent = Member("n2");
  silent["state"] = "unreachable";
  silent["suspected_at"] = 1000.0;
  silent["evidence"] = {
      {{"witness", "n1"}, {"found", "silent"}, {"paths", "UDP, helpers and TCP had no answer"}}};
  json self = Member("n1");
  self["self"] = true;
  self["round_trip_ms"] = 0.25;
  self["used"] = {{"cpus", 1}, {"memory_mb", 512}, {"disk_gb", 8}};
  self["limit"] = {{"cpus", 16}, {"memory_mb", 4096}, {"disk_gb", 100}};

  const std::string table = ToMembersTable({self, silent}, 1005.5);
  CAPTURE(table);
  CHECK(table.contains("n1 *"));
  CHECK(table.contains("512/4096"));
  CHECK(table.contains("0.25 ms"));
  CHECK(table.contains("unreachable     5s"));
  CHECK(table.contains("n1 found it silent: UDP, helpers and TCP had no answer"));
}

TEST_CASE("Members: without a node that runs here, the error says what to do") {
  std::string folder = "/tmp/sf-members.XXXXXX";
  REQUIRE(::mkdtemp(folder.data()) != nullptr);
  CHECK_THAT(FetchMembers(folder).error().message,
             Catch::Contains("does not exist: start sf-node"));
  CHECK_THAT(ReadLocalApi(folder).error().message, Catch::StartsWith("no node has run here yet"));
  std::ofstream(std::filesystem::path(folder) / "local_api.json") << "{}";
  CHECK_THAT(ReadLocalApi(folder).error().message, Catch::Contains("is corrupt"));
  std::filesystem::remove_all(folder);
}

}  // namespace
}  // namespace sf
