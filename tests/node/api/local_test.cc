// SPDX-License-Identifier: Apache-2.0
#include "node/api/forwarding/local.h"

#include "node/base/worker_pool.h"
#include "tests/catch.h"

namespace sf::api {
namespace {

TEST_CASE("LocalInstances: the error for a screen on loopback says what to do") {
  store::Store store({}, NodeId("n1"), {});
  compute::Hypervisor hypervisor("test:///default", "cluster");
  WorkerPool workers(1, 1);
  images::BlobFiles blobs("/nowhere");
  const auto own = [] { return std::set<std::string>{"127.0.0.1", "192.0.2.1"}; };
  LocalInstances local({.self = NodeId("n1"),
                        .instances_folder = "/nowhere",
                        .screen_host = "127.0.0.1",
                        .store = store,
                        .hypervisor = hypervisor,
                        .blobs = blobs,
                        .workers = workers,
                        .request_power = {},
                        .own_addresses = own});
  const auto refused = local.OpenScreen({}, "192.0.2.9");
  REQUIRE_FALSE(refused);
  CHECK(refused.error().code == Code::kConflict);
  CHECK_THAT(refused.error().message, Catch::Matchers::Contains("set CONSOLE_ADDRESS"));
}

}  // namespace
}  // namespace sf::api
