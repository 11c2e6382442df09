// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/ports.h"

#include <algorithm>
#include <utility>

#include "node/base/text.h"
#include "node/cli/client.h"
#include "node/types/codec.h"
#include "node/types/endpoints/interfaces.h"

namespace sf::cli {

using nlohmann::json;

Result<json> PortRequest(const std::string& typed) {
  std::string ports = Lowered(Trimmed(typed));
  const Protocol protocol = TakeSuffix(ports);
  const std::size_t colon = std::min(ports.find(':'), ports.size());
  json request = {{"port", nullptr}};
  if (ports.find('-', 1) != std::string::npos) {
    const auto range = PortRange::Parse(ports);
    if (!range) {
      return Fail(
          Code::kInvalid,
          "invalid range '{:.40}': expected one like 60000-61000, whose ports keep their numbers",
          typed);
    }
    request = {{"port", range->first}, {"last_port", range->last}};
  } else {
    request["port"] = TRY(WholeNumber("port", ports.substr(0, colon)));
    if (colon < ports.size()) request["to"] = TRY(WholeNumber("port", ports.substr(colon + 1)));
  }
  if (protocol != Protocol::kBoth) request["protocol"] = ToString(protocol);
  return request;
}

Result<json> UnpublishRequestOf(const Arguments& given) {
  std::string port = Lowered(Text(given, "port"));
  const UnpublishRequest request{TakeSuffix(port)};
  if (port.contains('/'))
    return Fail(Code::kInvalid, "invalid port '{}': expected 443, 443/tcp or 443/udp", port);
  return ToApi(request);
}

Part PublicAddressesPart() {
  return {"Public at",
          &PortView::public_addresses,
          {{"NODE", &PublicAddress::node}, {"ADDRESS", &PublicAddress::address}}};
}

static View PublishedView() {
  return Record({{"Address", &PortView::address},
                 {"Port", &PortView::port, Format::kPorts},
                 {"Leads to port", &PortView::to, Format::kPorts},
                 {"Protocol", &PortView::protocol, Format::kOptional},
                 {"Open to", &PortView::from, Format::kOptional}},
                {PublicAddressesPart()});
}

static Result<json> PublishRequestOf(const Arguments& given) {
  json request = TRY(PortRequest(Text(given, "port")));
  if (Has(given, "public")) request["public"] = true;
  return request;
}

Parameter SourcesFlag() {
  return {
      "--from LIST",
      "admit only these addresses and netblocks, comma-separated; or all to admit anybody again",
      &FloatRequest::from, Type::kMany};
}

Verb PublishVerb(const endpoints::Operation& publish, std::string_view help,
                 std::string_view example, std::vector<Parameter> parameters) {
  parameters.push_back(
      {"--public", "publish the port on each node's own address", {}, Type::kSwitch});
  parameters.push_back(SourcesFlag());
  return MakeVerb("publish", publish, help, example, PublishedView(), std::move(parameters),
                  &PublishRequestOf);
}

std::vector<Verb> PortVerbs() {
  const Parameter instance = {"instance", "its name or UUID"};
  const std::vector<Column> columns = {{"ADDRESS", &PortView::address},
                                       {"PORT", &PortView::port, Format::kPorts},
                                       {"TO", &PortView::to, Format::kPorts},
                                       {"FROM", &PortView::from, Format::kOptional},
                                       {"ONLY", &PortView::protocol, Format::kOptional}};
  return {
      PublishVerb(endpoints::kPublishInstancePort,
                  "Publish a port of an instance, and print its address.", "publish web1 443:8443",
                  {instance,
                   {"port",
                    "external port, or a range like 60000-61000; 443:8443 if the instance uses "
                    "another port; add /tcp or /udp to "
                    "open only that protocol"},
                   {"--network", "network of the interface (default: the first with NAT)",
                    &InstancePortCreate::network}}),
      MakeVerb(
          "unpublish", endpoints::kUnpublishInstancePort, "Close a published port.",
          "unpublish web1 443", Nothing(),
          {instance,
           {"port", "external port or whole range; add /tcp or /udp to close only that protocol"},
           {"--network", "close it only on this network (default: on all)",
            &InstanceUnpublishRequest::network}},
          &UnpublishRequestOf),
      MakeVerb("ports", endpoints::kListInstancePorts, "List the published ports.", "ports web1",
               Table(columns), {instance})};
}

Parameter OpenPortsFlag() {
  return {"--ports LIST",
          "the ports to open at the floating address, like 22,443, 53/udp or 60000-61000, or all; "
          "a new address "
          "needs them"};
}

Result<json> NeededPorts(const Arguments& given) {
  if (!Has(given, "ports")) return PortsAreMissing("--ports");
  const auto ports = TRY(ParseOpenPorts(Text(given, "ports"), "--ports")).value_or(AdmittedPorts());
  return ports.empty() ? json("all") : ShowOpenPorts(ports);
}

// With only --from, the node can tell whether the address is new.
Result<json> FloatRequestOf(const Arguments& given) {
  json request = json::object();
  if (Has(given, "from")) request["from"] = All(given, "from");
  if (Has(given, "ports") || request.empty()) request["ports"] = TRY(NeededPorts(given));
  return request;
}

}  // namespace sf::cli
