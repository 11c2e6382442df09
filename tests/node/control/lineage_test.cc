// SPDX-License-Identifier: Apache-2.0
#include "node/model/lineage.h"

#include "tests/catch.h"

namespace sf {
namespace {

Interface NicAt(int order, const char* network, Ingress open = {}) {
  Interface nic;
  nic.order = order;
  nic.network = NetworkId(network);
  nic.ingress() = std::move(open);
  return nic;
}

TEST_CASE(
    "WithIngressOf: ports follow their interface, and a new one gives its own to its position") {
  const Ingress web{.floating = "192.0.2.7", .published = {{443, 443}}};
  const Ingress ssh{.published = {{22, 22}}};
  const std::vector then = {NicAt(0, "gone", ssh), NicAt(1, "front"), NicAt(2, "back")};
  const auto last = WithIngressOf({NicAt(0, "front", web), NicAt(2, "new", ssh)}, then);
  CHECK(last.at(0).is_closed());
  CHECK(last.at(1).ingress() == web);
  CHECK(last.at(2).ingress() == ssh);
}

TEST_CASE("ReturningInterfaces: one that was gone gets only what it had, and is still open") {
  const Sources office = Sources::Only({"203.0.113.0/24"});
  const Ingress now{.floating = "192.0.2.7",
                    .open_ports = {{.port = 443}},
                    .published = {{22, 22}, {443, 443, false, office}}};
  const std::vector present = {NicAt(0, "new", now), NicAt(1, "back", {.published = {{80, 80}}})};
  std::vector then = {NicAt(0, "old", {.published = {{80, 80}, {443, 443}, {8080, 8080}}}),
                      NicAt(1, "back")};

  const auto returning = ReturningInterfaces(present, then);
  CHECK(returning.at(0).ingress() == Ingress{.published = {{443, 443, false, office}}});
  CHECK(returning.at(1).published == std::vector<PublishedPort>{{80, 80}});

  then[0].floating = "192.0.2.9";
  CHECK(ReturningInterfaces(present, then).at(0).open_ports == now.open_ports);
}

}  // namespace
}  // namespace sf
