// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/architecture_fit.h"

#include <utility>

#include "node/control/differences.h"
#include "node/control/instances/instance_request.h"
#include "tests/catch.h"

namespace sf::control {
namespace {

using Catch::Matchers::Contains;
using nlohmann::json;

Result<WantedInstance> Fitted(Architecture architecture, const char* fields) {
  json body = {{"name", "box"}, {"image", "http://images/box.qcow2"}};
  body.update(json::parse(fields));
  WantedInstance wanted = TRY(ParseInstanceRequest(body, Caller::Within(NamespaceId("team"))));
  TRY(FitToArchitecture(architecture, wanted));
  return wanted;
}

TEST_CASE("FitToArchitecture: the defaults of released clients stay as they were sent") {
  const auto wanted =
      Fitted(Architecture::kArm64,
             R"({"uefi": false, "hyperv": false, "video": {"model": "cirrus", "memory": 16384}})");
  REQUIRE(wanted);
  CHECK_FALSE(wanted->spec.uefi);
  CHECK(wanted->spec.video.model == "cirrus");
  CHECK(MachineName(wanted->spec) == "virt");
  CHECK(ParseInstanceSpecJson(ToJson(wanted->spec).dump())->architecture == Architecture::kArm64);
}

TEST_CASE("FitToArchitecture: a CD is on the bus that the machine has") {
  const char* const fields = R"({"disk": [{"base": "http://images/a.iso", "type": "cdrom"}]})";
  const InstanceDisk on_amd64 = Fitted(Architecture::kAmd64, fields)->disks[1];
  const InstanceDisk on_arm64 = Fitted(Architecture::kArm64, fields)->disks[1];
  CHECK(on_amd64.bus + " " + on_amd64.device == "ide hda");
  CHECK(on_arm64.bus + " " + on_arm64.device == "scsi sdc");
}

TEST_CASE("FitToArchitecture: arm64 refuses what only a PC has, with the field and the reason") {
  const auto [field, fields] = GENERATE(
      std::pair("windows", R"({"windows": true})"), std::pair("hyperv", R"({"hyperv": true})"),
      std::pair("secure_boot", R"({"uefi": true, "secure_boot": true})"),
      std::pair("video.model", R"({"video": {"model": "qxl", "memory": 16384}})"),
      std::pair("disk[1].bus", R"({"disk": [{"size": 1, "bus": "sata"}]})"));
  CHECK(Fitted(Architecture::kAmd64, fields));
  const auto refused = Fitted(Architecture::kArm64, fields);
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kInvalid);
  CHECK(refused.error().field == field);
  CHECK_THAT(refused.error().message, Contains("on arm64, because "));
}

TEST_CASE("Compare: a request that names the defaults of arm64 replaces nothing there") {
  const auto differences = [](Architecture architecture) {
    const auto wanted =
        Fitted(architecture, R"({"uefi": true, "video": {"model": "virtio", "memory": 16384}})");
    return Compare(Instance{*Fitted(architecture, "{}")}, *wanted, ImageNames::kSameWordsSameImage)
        .size();
  };
  CHECK(differences(Architecture::kArm64) == 0);
  CHECK(differences(Architecture::kAmd64) == 2);
}

TEST_CASE("WarnOfNoBoot: only the firmware of arm64 needs more than 128 MB") {
  const InstanceSpec spec = Fitted(Architecture::kAmd64, R"({"memory": 128})")->spec;
  std::vector<std::string> warnings;
  WarnOfNoBoot(Architecture::kAmd64, spec, warnings);
  CHECK(warnings.empty());
  WarnOfNoBoot(Architecture::kArm64, spec, warnings);
  CHECK_THAT(warnings.at(0), Contains("less than 256 MB"));
}

TEST_CASE("WarnOfNoBoot: warns only if the name has the other architecture alone") {
  const auto warns = [](Architecture architecture, const char* base) {
    InstanceSpec spec;
    spec.disks = {{.size_gb = 8}, {.base = base}};
    std::vector<std::string> warnings;
    WarnOfNoBoot(architecture, spec, warnings);
    return !warnings.empty();
  };
  CHECK(warns(Architecture::kArm64, "https://images/debian-13-generic-amd64.qcow2"));
  CHECK(warns(Architecture::kAmd64, "Rocky-9.AArch64"));
  CHECK_FALSE(warns(Architecture::kArm64, "https://amd64-builder/cirros-aarch64-disk.img"));
  CHECK_FALSE(warns(Architecture::kArm64, "debian:13"));
}

}  // namespace
}  // namespace sf::control
