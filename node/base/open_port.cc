// SPDX-License-Identifier: Apache-2.0
#include "node/base/open_port.h"

#include <algorithm>
#include <istream>
#include <nlohmann/json.hpp>

namespace sf {

std::string_view ToString(Protocol protocol) {
  if (protocol == Protocol::kBoth) return "both";
  return protocol == Protocol::kTcp ? "tcp" : "udp";
}

Result<void> FromText(std::string_view text, Protocol& protocol) {
  for (const Protocol known : {Protocol::kBoth, Protocol::kTcp, Protocol::kUdp}) {
    if (text != ToString(known)) continue;
    protocol = known;
    return {};
  }
  return Fail(Code::kInvalid, "unknown protocol '{:.20}'", text);
}

std::string SuffixOf(Protocol protocol) {
  return protocol == Protocol::kBoth ? "" : fmt::format("/{}", ToString(protocol));
}

Protocol TakeSuffix(std::string& word) {
  for (const Protocol one : {Protocol::kTcp, Protocol::kUdp}) {
    if (!word.ends_with(SuffixOf(one))) continue;
    word.resize(word.rfind('/'));
    return one;
  }
  return Protocol::kBoth;
}

std::optional<Protocol> Without(Protocol open, Protocol closed) {
  if (Includes(closed, open)) return std::nullopt;
  return closed == Protocol::kTcp ? Protocol::kUdp : Protocol::kTcp;
}

std::optional<OpenPort> OpenPort::Parse(std::string word) {
  const Protocol protocol = TakeSuffix(word);
  const auto range = PortRange::Parse(word);
  if (!range) return std::nullopt;
  return OpenPort{*range, protocol};
}

std::string ToString(const OpenPort& port) { return ToString(port.port) + SuffixOf(port.protocol); }

std::istream& operator>>(std::istream& words, OpenPort& port) {
  std::string word;
  // An unreadable port must not leave an empty list, which would open all. Port 0 opens nothing.
  if (words >> word) port = OpenPort::Parse(word).value_or(OpenPort());
  return words;
}

std::string ToString(const AdmittedPorts& ports, std::string_view separator) {
  std::string text;
  for (const OpenPort& port : ports) text.append(text.empty() ? "" : separator) += ToString(port);
  return text;
}

AdmittedPorts Explicit(const AdmittedPorts& ports) {
  return ports.empty() ? AdmittedPorts{{.port = {1, kLastPort}}} : ports;
}

bool HasRange(const AdmittedPorts& ports) {
  return !std::ranges::all_of(ports, &PortRange::is_single, &OpenPort::port);
}

nlohmann::json Encoded(const PortRange& range) {
  if (range.is_single()) return range.first;
  return ToString(range);
}

Result<void> DecodeInto(const nlohmann::json& from, PortRange& range, std::string_view what) {
  const auto parsed = PortRange::Parse(from.is_string() ? from.get<std::string>() : from.dump());
  if (!parsed) return Fail(Code::kInvalid, "{} has an invalid port", what);
  range = *parsed;
  return {};
}

nlohmann::json Encoded(const OpenPort& port) {
  if (port.protocol == Protocol::kBoth) return Encoded(port.port);
  return ToString(port);
}

Result<void> DecodeInto(const nlohmann::json& from, OpenPort& port, std::string_view what) {
  const auto parsed = OpenPort::Parse(from.is_string() ? from.get<std::string>() : from.dump());
  if (!parsed) return Fail(Code::kInvalid, "{} has an invalid port", what);
  port = *parsed;
  return {};
}

}  // namespace sf
