// SPDX-License-Identifier: Apache-2.0
#include "node/base/open_port.h"

#include <algorithm>
#include <istream>
#include <nlohmann/json.hpp>

#include "node/base/number.h"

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
  const std::uint16_t number = ToNumber<std::uint16_t>(word).value_or(0);
  if (number == 0) return std::nullopt;
  return OpenPort{number, protocol};
}

std::string ToString(const OpenPort& port) {
  return fmt::format("{}{}", port.port, SuffixOf(port.protocol));
}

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

bool LetsIn(const AdmittedPorts& ports, const OpenPort& port) {
  return ports.empty() || std::ranges::any_of(ports, [&port](const OpenPort& open) {
           return open.port == port.port && Overlap(open.protocol, port.protocol);
         });
}

nlohmann::json Encoded(const OpenPort& port) {
  if (port.protocol == Protocol::kBoth) return port.port;
  return ToString(port);
}

Result<void> DecodeInto(const nlohmann::json& from, OpenPort& port, std::string_view what) {
  const auto parsed = OpenPort::Parse(from.is_string() ? from.get<std::string>() : from.dump());
  if (!parsed) return Fail(Code::kInvalid, "{} has an invalid port", what);
  port = *parsed;
  return {};
}

}  // namespace sf
