// SPDX-License-Identifier: Apache-2.0
#include "node/types/codec.h"

#include <string>

#include "node/types/instance_view.h"
#include "tests/catch.h"

namespace sf {

using nlohmann::json;

TEST_CASE("ReadRequest: an absent field, null and an empty text have the default") {
  const auto request = ReadRequest<InstanceCreate>(
      {{"name", "box"}, {"video", nullptr}, {"configdrive", ""}, {"ssh_key", ""}});
  REQUIRE(request);
  CHECK(ToApi(*request, Spelling::kShortest) == json({{"name", "box"}}));
  CHECK(ToApi(*request)["video"] ==
        json({{"model", "cirrus"}, {"memory", 16384}, {"vdi", "spice"}}));
}

TEST_CASE("ReadRequest: an error names the field that is at fault") {
  struct Mistake {
    const char* body;
    const char* field;
    const char* message;
  };
  const Mistake mistake = GENERATE(
      Mistake{R"({})", "name", "name is missing"},
      Mistake{R"({"name": "a", "cpus": 0})", "cpus", "cpus is 0, but must be between 1 and 1024"},
      Mistake{R"({"name": "a", "disk": [{}, {"size": "big"}]})", "disk[1].size",
              "disk[1].size is not a whole number"},
      Mistake{R"({"name": "a", "configdrive": "floppy"})", "configdrive",
              "configdrive must be openstack-disk or none"},
      Mistake{R"({"name": "a", "ports": [{"port": 22}, {"port": 70000}]})", "ports[1].port",
              "ports[1].port is 70000, but must be between 1 and 65535"});
  const auto request = ReadRequest<InstanceCreate>(json::parse(mistake.body));
  REQUIRE_FALSE(request);
  json expected = {
      {"error", mistake.message}, {"field", mistake.field}, {"reason", "invalid"}, {"status", 400}};
  if (json::parse(mistake.body).empty()) expected["field_missing"] = true;
  CHECK(ErrorBody(400, request.error()) == expected);
}

TEST_CASE("ReadRequest: a null address means none, and an absent one means any") {
  CHECK(
      ReadRequest<InterfaceCreate>({{"network_uuid", "n"}, {"address", nullptr}}).value().address ==
      "none");
  const auto any = ReadRequest<InterfaceCreate>({{"network_uuid", "n"}});
  CHECK_FALSE(any.value().address);
  CHECK_FALSE(ToApi(*any).contains("address"));
}

TEST_CASE("ReadAnswer: fields and states of a newer release do no harm") {
  const auto view = ReadAnswer<InstanceView>(
      {{"name", "box"}, {"state", "hibernating"}, {"colour", 7}, {"cpus", 4096}});
  REQUIRE(view);
  CHECK(view->state == InstanceState::kInitial);
  CHECK(view->cpus == 4096);
}

TEST_CASE("InLongForm: an image gives the size, the spare disk and the network") {
  CHECK(InLongForm({{"name", "box"}, {"image", "debian:13"}}).value() == json::parse(R"({
    "name": "box", "cpus": 1, "memory": 1024, "spare_disk": 8, "network": [{"network_uuid": "default"}],
    "disk": [{"base": "debian:13", "bus": null, "size": null, "type": "disk"}]})"));

  const json named =
      InLongForm(
          json::parse(R"({"image": "x:1", "network": [], "memory": 64, "disk": [{"size": 2}]})"))
          .value();
  CHECK(named["network"] == json::array());
  CHECK(named["memory"] == 64);
  CHECK(named["disk"][1] == json({{"size", 2}}));

  const json long_form = {{"name", "box"}, {"cpus", 2}};
  CHECK(InLongForm(long_form).value() == long_form);
}

TEST_CASE("InTermsOf: an error names the disk as the short form has it") {
  const json request = {{"image", "x:1"}};
  const Error first =
      InTermsOf(request, Blame("disk[0].base", {Code::kNotFound, "not found"}).error());
  CHECK(first.field == "image");
  CHECK(first.message == "image: not found");
  CHECK(InTermsOf(request, WrongField("disk[1].bus", "is odd").error()).message ==
        "disk[0].bus is odd");
  CHECK(InTermsOf(json::object(), WrongField("disk[1].bus", "is odd").error()).field ==
        "disk[1].bus");
}

}  // namespace sf
