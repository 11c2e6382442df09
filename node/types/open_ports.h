// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "node/base/open_port.h"
#include "node/base/result.h"
#include "node/types/enum_names.h"
#include "node/types/field.h"

namespace sf {

/// An interface has at most this many published ports, and this many open ports at its floating
/// address. A range counts as one.
inline constexpr std::size_t kMaxPorts = 32;

constexpr auto NamesOf(Protocol /*any*/) {
  return std::to_array<Named<Protocol>>(
      {{Protocol::kBoth, "both"}, {Protocol::kTcp, "tcp"}, {Protocol::kUdp, "udp"}});
}

/// Describe the open ports of a floating address, in a response and in a request.
using OpenPortList = std::vector<std::variant<std::string, int>>;
using OpenPortsShape = DescribedAs<std::variant<OpenPortList, std::string>>;

/// Reads "all", or ports like 22, "53/udp" and "100-200" in a list or with commas. Returns nothing
/// for null, which leaves the ports unchanged. kInvalid blames `field`.
Result<std::optional<AdmittedPorts>> ParseOpenPorts(const nlohmann::json& given,
                                                    const std::string& field);

/// Returns the list of the API, or null for all ports.
nlohmann::json ShowOpenPorts(const AdmittedPorts& ports);

/// Refuses a new floating address whose request lacks `field`, which may be a flag.
std::unexpected<Error> PortsAreMissing(const std::string& field);

}  // namespace sf
