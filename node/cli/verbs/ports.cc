// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/ports.h"

#include <algorithm>
#include <sstream>
#include <utility>

#include "node/base/text.h"
#include "node/cli/client.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/interfaces.h"

namespace sf::cli {

using nlohmann::json;

/// Removes "/tcp" or "/udp", as Docker has them.
static std::string WithoutProtocol(const std::string& typed) {
  const std::string port = Lowered(Trimmed(typed));
  if (!port.ends_with("/tcp") && !port.ends_with("/udp")) return port;
  Warn(typed + ": a port is always open for both TCP and UDP");
  return port.substr(0, port.rfind('/'));
}

Result<json> PortRequest(const std::string& typed) {
  const std::string ports = WithoutProtocol(typed);
  const std::size_t colon = std::min(ports.find(':'), ports.size());
  json request = {{"port", nullptr}};
  request["port"] = TRY(WholeNumber("port", ports.substr(0, colon)));
  if (colon < ports.size()) request["to"] = TRY(WholeNumber("port", ports.substr(colon + 1)));
  return request;
}

Part PublicAddressesPart() {
  return {"Public at",
          &PortView::public_addresses,
          {{"NODE", &PublicAddress::node}, {"ADDRESS", &PublicAddress::address}}};
}

static View PublishedView() {
  return Record({{"Address", &PortView::address},
                 {"Port", &PortView::port},
                 {"Leads to port", &PortView::to}},
                {PublicAddressesPart()});
}

Verb PublishVerb(const endpoints::Operation& endpoint, const endpoints::Operation& public_endpoint,
                 std::string_view help, std::string_view example,
                 std::vector<Parameter> parameters) {
  parameters.push_back(
      {"--public", "publish the port on each node's own address", {}, Type::kSwitch});
  return {.name = "publish",
          .calls = {Call{endpoint}, Call{public_endpoint}},
          .help = help,
          .example = example,
          .view = PublishedView(),
          .parameters = std::move(parameters),
          .body = [](const Arguments& given) { return PortRequest(Text(given, "port")); },
          .adapt = [](Verb& verb, const Arguments& given) -> Result<void> {
            verb.calls = {Has(given, "public") ? verb.calls.back() : verb.calls.front()};
            return {};
          }};
}

std::vector<Verb> PortVerbs() {
  const Parameter instance = {"instance", "its name or UUID"};
  const std::vector<Column> columns = {
      {"ADDRESS", &PortView::address}, {"PORT", &PortView::port}, {"TO", &PortView::to}};
  return {PublishVerb(endpoints::kPublishInstancePort, endpoints::kPublishPublicInstancePort,
                      "Publish a port of an instance, for TCP and UDP, and print its address.",
                      "publish web1 443:8443",
                      {instance,
                       {"port", "external port; 443:8443 if the instance uses another one"},
                       {"--network", "network of the interface (default: the first with NAT)",
                        &InstancePublishRequest::network}}),
          MakeVerb("unpublish", endpoints::kUnpublishInstancePort, "Close a published port.",
                   "unpublish web1 443", Nothing(), {instance, {"port", "external port"}}),
          MakeVerb("ports", endpoints::kListInstancePorts, "List the published ports.",
                   "ports web1", Table(columns), {instance})};
}

Parameter OpenPortsFlag() {
  return {"--ports",
          "allow only these inbound ports, like 22,443, or all to allow every port again"};
}

Result<json> OpenPortOfWord(const std::string& typed) {
  return json(TRY(WholeNumber("ports", WithoutProtocol(typed))));
}

Result<json> OpenPortsRequest(const Arguments& given) {
  if (!Has(given, "ports")) return json::object();
  if (Text(given, "ports") == "all") return json{{"ports", "all"}};
  json request = {{"ports", json::array()}};
  std::istringstream ports(Text(given, "ports"));
  for (std::string port; std::getline(ports, port, ',');) {
    const json number = TRY(OpenPortOfWord(port));
    request["ports"].push_back(number);
  }
  return request;
}

}  // namespace sf::cli
