// SPDX-License-Identifier: Apache-2.0
// Request bodies: parsed, printed, and checked as instances, networks and metadata.
#include "node/api/body.h"
#include "node/base/check.h"
#include "node/control/instances/instance_request.h"
#include "node/control/metadata.h"
#include "node/control/networks/network_request.h"
#include "tests/fuzz/target.h"

namespace sf::fuzz {

using nlohmann::json;

void Try(std::string_view input) {
  const Result<json> body = api::ParseBody(input);
  if (!body) return;
  SF_CHECK(body->is_object());
  // Every accepted body can be printed, and is the same after parsing it again.
  const Result<json> again = api::ParseBody(body->dump());
  SF_CHECK(again && *again == *body);
  (void)control::ParseInstanceRequest(*body, Caller::System());
  (void)control::ParseInstanceRequest(*body, Caller::Within(NamespaceId("me")));
  (void)control::ParseNetworkRequest(*body, Caller::Within(NamespaceId("me")));
  for (const auto& [key, value] : body->items()) {
    (void)control::CheckInstanceMetadata(key, value);
    (void)control::CheckMetadata(key, value);
  }
}

std::vector<std::string> Seeds() {
  return {
      R"({})",
      R"({"name": "front", "netblock": "10.0.0.0/24", "provide_dhcp": "true", "provide_nat": false,
              "provide_dns": true, "namespace": null})",
      R"({"tags": ["a"], "affinity": {"cpu": {"a": 1}}, "deep": [[[[[[{}]]]]]]})",
      R"({"name": "one", "cpus": "2", "memory": 1024, "namespace": "me", "ssh_key": "ssh-rsa A",
              "network": [{"network_uuid": "x", "address": "10.0.0.1", "macaddress": "02:00:00:00:00:01",
                           "model": "virtio", "float": true}],
              "disk": [{"base": "https://h/i#sha256=0", "size": 8, "bus": "virtio", "type": "disk"},
                       {"base": null, "size": "1", "type": "cdrom"}],
              "user_data": "Iw==", "video": {"model": "cirrus", "memory": 16384, "vdi": "vnc"},
              "placed_on": "n1", "uefi": "true", "secure_boot": false, "configdrive": "openstack-disk",
              "nvram_template": "", "metadata": {"tags": []}, "side_channels": ["sf-agent"]})"};
}

}  // namespace sf::fuzz
