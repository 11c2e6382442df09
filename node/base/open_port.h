// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <cstdint>
#include <iosfwd>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "node/base/port_ranges.h"
#include "node/base/result.h"

namespace sf {

/// The protocols for which a port is open.
enum class Protocol : std::uint8_t { kBoth, kTcp, kUdp };

/// Returns "both", "tcp" or "udp".
std::string_view ToString(Protocol protocol);
Result<void> FromText(std::string_view text, Protocol& protocol);
/// Returns "/tcp" or "/udp", and nothing for both.
std::string SuffixOf(Protocol protocol);
/// Removes such a suffix from `word`, and returns its protocol.
Protocol TakeSuffix(std::string& word);

inline bool Includes(Protocol open, Protocol one) { return open == Protocol::kBoth || open == one; }
inline bool Overlap(Protocol a, Protocol b) { return Includes(a, b) || Includes(b, a); }
inline Protocol Union(Protocol a, Protocol b) { return a == b ? a : Protocol::kBoth; }
/// Returns what remains of `open` after `closed` is closed.
std::optional<Protocol> Without(Protocol open, Protocol closed);

/// A port or a range that a floating address lets in.
struct OpenPort {
  PortRange port;
  Protocol protocol = Protocol::kBoth;

  /// Reads "22", "53/udp" or "60000-61000/udp".
  static std::optional<OpenPort> Parse(std::string word);

  bool Overlaps(const OpenPort& other) const {
    return port.Overlaps(other.port) && Overlap(protocol, other.protocol);
  }

  auto operator<=>(const OpenPort&) const = default;
};
/// An empty list opens all ports.
using AdmittedPorts = std::vector<OpenPort>;

std::string ToString(const OpenPort& port);
std::istream& operator>>(std::istream& words, OpenPort& port);
/// Returns the ports with `separator` between them.
std::string ToString(const AdmittedPorts& ports, std::string_view separator);

/// Returns `ports`, or the range of all ports if the list is empty.
AdmittedPorts Explicit(const AdmittedPorts& ports);
bool HasRange(const AdmittedPorts& ports);

/// In JSON, a single port for both protocols is a number, and any other entry is a text.
nlohmann::json Encoded(const PortRange& range);
Result<void> DecodeInto(const nlohmann::json& from, PortRange& range, std::string_view what);
nlohmann::json Encoded(const OpenPort& port);
Result<void> DecodeInto(const nlohmann::json& from, OpenPort& port, std::string_view what);

}  // namespace sf
