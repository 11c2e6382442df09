// SPDX-License-Identifier: Apache-2.0
#include "node/model/group.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/base/number.h"
#include "node/base/text.h"

namespace sf {

std::string MemberName(const Group& group, std::int64_t number) {
  return fmt::format("{}-{}", group.name, number);
}

std::int64_t MemberNumber(const Group& group, const std::string& name) {
  if (!name.starts_with(group.name + "-")) return 0;
  const auto number = ToNumber<std::int64_t>(std::string_view(name).substr(group.name.size() + 1));
  return number && MemberName(group, *number) == name ? *number : 0;
}

std::optional<std::uint16_t> ReadyPort(std::string_view ready) {
  constexpr std::string_view kTcp = "tcp/";
  if (!ready.starts_with(kTcp)) return std::nullopt;
  const auto port = ToNumber<std::uint16_t>(ready.substr(kTcp.size()));
  return port == 0 ? std::nullopt : port;
}

std::string MarkOf(const nlohmann::json& wanted) {
  constexpr std::size_t kBytes = 16;
  return HexDigest(wanted.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace), kBytes);
}

bool IsThere(const Instance& instance) {
  return instance.state == InstanceState::kInitial || instance.state == InstanceState::kCreating ||
         instance.state == InstanceState::kCreated;
}

bool Serves(const Instance& member) {
  return member.state == InstanceState::kCreated && member.power_state == PowerState::kOn &&
         member.member.ready;
}

bool IsComplete(const Group& group, const std::vector<Instance>& members) {
  const std::string mark = MarkOf(group.wanted);
  return std::ssize(members) == group.keep &&
         std::ranges::all_of(members, [&](const Instance& one) {
           return Serves(one) && one.member.made_from == mark &&
                  MemberNumber(group, one.spec.name) <= group.keep;
         });
}

std::string WhyNotServing(const Group& group, const Instance& member) {
  const std::string& name = member.spec.name;
  if (Serves(member)) return "";
  if (!member.error_message.empty()) return fmt::format("{}: {}", name, member.error_message);
  if (member.state != InstanceState::kCreated) {
    return fmt::format("{} is being {} on {}", name, IsThere(member) ? "built" : "deleted",
                       member.node);
  }
  if (member.power_state == PowerState::kUnknown)
    return fmt::format("{} has not been confirmed by {} since the restore", name, member.node);
  if (member.power_state != PowerState::kOn)
    return fmt::format("{} is {}", name, ToString(member.power_state));
  if (const auto port = ReadyPort(group.ready))
    return fmt::format("{} is not accepting connections on port {}", name, *port);
  if (group.ready == "agent") return name + ": agent is not responding";
  if (member.member.needs_agent && !member.agent.has_answered())
    return name + ": agent is not responding, unlike in the member that it replaces";
  return name + " has just started";
}

}  // namespace sf
