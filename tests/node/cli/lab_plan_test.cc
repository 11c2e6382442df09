// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/lab_plan.h"

#include <string>
#include <vector>

#include "node/cli/lab/lab_report.h"
#include "node/types/codec.h"
#include "tests/catch.h"

namespace sf::cli {
namespace {

using nlohmann::json;

LabObjects PresentLab() {
  return {.networks = ReadAnswer<std::vector<NetworkView>>(json::parse(R"([
              {"uuid": "n1", "name": "front", "metadata": {"sf-apply": "lab"}}])"))
                          .value(),
          .instances = ReadAnswer<std::vector<InstanceView>>(json::parse(R"([
              {"uuid": "i1", "name": "kept", "metadata": {"sf-apply": "lab"}},
              {"uuid": "i2", "name": "dropped", "disks": [{"device": "vda", "size": 8}], "metadata": {"sf-apply": "lab"}},
              {"uuid": "i3", "name": "theirs", "interfaces": [{"network_uuid": "n1"}]},
              {"uuid": "i4", "name": "web-1", "group_uuid": "g1", "metadata": {"sf-apply": "lab"}}])"))
                           .value(),
          .groups = {}};
}

Document LabFile() {
  return {.path = "lab.yaml",
          .root = json::parse(R"({"name": "lab", "networks": [{"name": "front"}], "instances": [
      {"name": "kept"}, {"name": "theirs"}, {"name": "new", "network": [{"network_uuid": "front", "address": "10.0.0.5"}]}]})")};
}

std::vector<std::string> Summary(const LabWish& wish, Deletions deletions) {
  std::vector<std::string> steps;
  for (const LabStep& one : InOrder(StepsFor(LabFile(), PresentLab(), wish).steps, deletions)) {
    const json owner = one.deletes() ? json("deleted")
                                     : OwnerIn(one.step.request.value("metadata", json::object()));
    steps.push_back(fmt::format("{} {} {}", one.name, one.step.uuid.value_or("-"), owner.dump()));
  }
  return steps;
}

}  // namespace

TEST_CASE("StepsFor: only the file's own objects are deleted, and fixed addresses come first") {
  CHECK(Summary({}, Deletions::kFirst) ==
        std::vector<std::string>{R"(dropped i2 "deleted")", R"(front n1 "lab")", R"(new - "lab")",
                                 R"(kept i1 "lab")", "theirs i3 null"});
  CHECK(Summary({.name_space = {}, .adopts = true}, Deletions::kLast) ==
        std::vector<std::string>{R"(front n1 "lab")", R"(new - "lab")", R"(kept i1 "lab")",
                                 R"(theirs i3 "lab")", R"(dropped i2 "deleted")"});
  CHECK(Summary({.name_space = {}, .deletes_all = true}, Deletions::kLast) ==
        std::vector<std::string>{R"(kept i1 "deleted")", R"(dropped i2 "deleted")",
                                 R"(front n1 "deleted")"});
}

TEST_CASE("PlanLab: the lines follow the steps, and objects of others are never changed") {
  auto steps = InOrder(StepsFor(LabFile(), PresentLab(), {}).steps, Deletions::kFirst);
  REQUIRE(steps.size() == 5);
  steps[0].change = {{.verdict = ChangeVerdict::kDelete, .loses_disks = true}};
  steps[2].change = {{.verdict = ChangeVerdict::kCreate}};
  steps[3].change = {
      {.verdict = ChangeVerdict::kInPlace, .differences = {{"delete_after", 0, 7200, true}}}};
  const Plan plan = PlanLab(LabFile(), PresentLab(), steps).value();
  std::vector<std::string> lines;
  for (const PlanEntry& entry : DescribePlan(plan, PresentLab())) {
    lines.push_back(entry.line);
    lines.insert(lines.end(), entry.details.begin(), entry.details.end());
  }
  CHECK(lines == std::vector<std::string>{
                     "delete instance dropped", "loses disk vda of dropped (8G)",
                     "create instance new", "change instance kept: delete_after",
                     "delete_after: never -> 2h, so its disks are deleted 2h from now"});
  CHECK(plan.loses_disks);

  SECTION("an instance of others differs") {
    steps[4].change = steps[3].change;
    CHECK_THAT(PlanLab(LabFile(), PresentLab(), steps).error().message,
               Catch::Contains("theirs exists, differs in delete_after"));
  }
  SECTION("others use a network that would be replaced") {
    steps[1].change = {{.verdict = ChangeVerdict::kReplace, .uuid = "n1"}};
    CHECK_THAT(PlanLab(LabFile(), PresentLab(), steps).error().message,
               Catch::Contains("outside this file use it: theirs"));
  }
}

}  // namespace sf::cli
