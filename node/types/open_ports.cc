// SPDX-License-Identifier: Apache-2.0
#include "node/types/open_ports.h"

#include <algorithm>

#include "node/base/text.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"

namespace sf {
namespace {

using nlohmann::json;

std::vector<std::string> PortWordsOf(const json& entries) {
  std::vector<std::string> words;
  for (const json& entry : entries) {
    const auto number = ToWholeNumber(entry);
    std::string text = entry.is_string() ? entry.get<std::string>() : entry.dump();
    if (number) text = std::to_string(*number);
    std::ranges::replace(text, ',', ' ');
    for (const std::string& word : SplitWords(Lowered(text))) words.push_back(word);
  }
  return words;
}

}  // namespace

Result<std::optional<AdmittedPorts>> ParseOpenPorts(const json& given, const std::string& field) {
  if (given.is_null()) return std::nullopt;
  const auto words = PortWordsOf(given.is_array() ? given : json::array({given}));
  if (words.size() == 1 && words.front() == "all") return AdmittedPorts();
  // A script with an unset variable must not open all ports.
  if (words.empty()) return WrongField(field, "is empty; name the ports, like 22,443, or all");
  AdmittedPorts ports;
  for (const std::string& word : words) {
    const auto port = OpenPort::Parse(word);
    if (!port) {
      return WrongField(field,
                        "has the invalid entry '{:.40}': expected ports from 1 to {}, like 22,443 "
                        "or 53/udp, a range like 60000-61000, or only the word all",
                        word, kLastPort);
    }
    const auto same = std::ranges::find(ports, port->port, &OpenPort::port);
    if (same == ports.end()) {
      ports.push_back(*port);
    } else {
      same->protocol = Union(same->protocol, port->protocol);
    }
    if (ports.size() > kMaxPorts)
      return WrongField(field, "has more than {} entries; join ports in a range, like 60000-61000",
                        kMaxPorts);
  }
  return ports;
}

json ShowOpenPorts(const AdmittedPorts& ports) {
  json list;
  for (const OpenPort& port : ports) list.push_back(Encoded(port));
  return list;
}

std::unexpected<Error> PortsAreMissing(const std::string& field) {
  return MissingField(field,
                      ": a new floating address needs the ports to open, like 22,443, or "
                      "all for every port");
}

}  // namespace sf
