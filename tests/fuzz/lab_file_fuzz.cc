// SPDX-License-Identifier: Apache-2.0
// Reads files of sf apply, writes them again, checks them, and turns them into steps.
#include "node/api/api.h"
#include "node/api/openapi/openapi.h"
#include "node/base/check.h"
#include "node/cli/lab/lab_file.h"
#include "node/cli/lab/lab_plan.h"
#include "node/cli/lab/yaml_reader.h"
#include "node/cli/lab/yaml_writer.h"
#include "tests/fuzz/target.h"

namespace sf::fuzz {

void Try(std::string_view input) {
  auto file = cli::ParseYaml("lab.yaml", std::string(input));
  if (!file) {
    // An error of the encoding has no position.
    const std::string& message = file.error().message;
    SF_CHECK(message.starts_with("lab.yaml:") ||
             (message.starts_with("lab.yaml is ") && message.ends_with("save it as UTF-8")));
    return;
  }
  // Without aliases, a large file may be past the limits.
  constexpr std::size_t kSmall = 100'000;
  if (file->root.dump().size() < kSmall) {
    const auto again = cli::ParseYaml("copy.yaml", cli::ToYaml(file->root));
    SF_CHECK(again && again->root == file->root);
  }
  static const nlohmann::json description =
      nlohmann::json::parse(api::DescribeApi(api::AllRoutes()));
  if (!cli::CheckLab(*file, description)) return;
  const auto steps = cli::StepsFor(*file, {}, {.name_space = "team"}).steps;
  SF_CHECK(cli::InOrder(steps, cli::Deletions::kLast).size() == steps.size());
}

std::vector<std::string> Seeds() {
  return {
      R"(---
x-common: &common {image: "debian:13", memory: 2G, networks: [front, {name: back, float: yes}]}
name: lab
networks: [front, {name: back, netblock: 10.0.0.0/24, dns: [{name: db, value: 10.0.0.9}]}]
instances:
  - <<: [*common, {cpus: 2}]
    name: one
    ports: [80, "443:8443"]
    metadata: {tags: [a], ? b : !!str 1.5}
    user_data: |
      #cloud-config
groups:
  - {name: web, keep: 2, instance: *common}
)",
      R"({"name": "lab", "instances": [{"name": "a", "cpus": 1, "memory": 64.0, "disk": [{"size": 1}],
              "network": [{"network_uuid": "n", "address": null}], "metadata": {"a": "\ud83d\ude00\r"}}]})"};
}

}  // namespace sf::fuzz
