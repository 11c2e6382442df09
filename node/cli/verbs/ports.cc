// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/ports.h"

#include <algorithm>
#include <cstdint>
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
                 {"Leads to port", &PortView::to},
                 {"Open to", &PortView::from, Format::kOptional}},
                {PublicAddressesPart()});
}

static Result<json> PublishRequestOf(const Arguments& given) {
  json request = TRY(PortRequest(Text(given, "port")));
  if (Has(given, "from") && Has(given, "public")) request["public"] = true;
  return request;
}

Parameter SourcesFlag() {
  return {
      "--from LIST",
      "admit only these addresses and netblocks, comma-separated; or all to admit anybody again",
      &FloatRequest::from, Type::kMany};
}

Verb PublishVerb(const PublishEndpoints& publish, std::string_view help, std::string_view example,
                 std::vector<Parameter> parameters) {
  parameters.push_back(
      {"--public", "publish the port on each node's own address", {}, Type::kSwitch});
  parameters.push_back(SourcesFlag());
  return {.name = "publish",
          .calls = {Call{publish.plain}, Call{publish.with_public}, Call{publish.with_sources}},
          .help = help,
          .example = example,
          .view = PublishedView(),
          .parameters = std::move(parameters),
          .body = &PublishRequestOf,
          .adapt = [](Verb& verb, const Arguments& given) -> Result<void> {
            enum : std::uint8_t { kPlain, kWithPublic, kWithSources };  // as in `calls`
            const auto other = Has(given, "public") ? kWithPublic : kPlain;
            verb.calls = {verb.calls.at(Has(given, "from") ? kWithSources : other)};
            return {};
          }};
}

std::vector<Verb> PortVerbs() {
  const Parameter instance = {"instance", "its name or UUID"};
  const std::vector<Column> columns = {{"ADDRESS", &PortView::address},
                                       {"PORT", &PortView::port},
                                       {"TO", &PortView::to},
                                       {"FROM", &PortView::from, Format::kOptional}};
  return {PublishVerb({endpoints::kPublishInstancePort, endpoints::kPublishPublicInstancePort,
                       endpoints::kRestrictInstancePort},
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
