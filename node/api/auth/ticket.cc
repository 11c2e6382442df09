// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/ticket.h"

#include <array>
#include <nlohmann/json.hpp>

#include "node/base/uuid.h"

namespace sf::api {
namespace {

using nlohmann::json;

constexpr std::size_t kTicketNonceBytes = 8;

std::int64_t ToSeconds(Ticket::Time time) {
  return std::chrono::duration_cast<std::chrono::seconds>(time.time_since_epoch()).count();
}

}  // namespace

std::string Ticket::Target() const {
  if (to == To::kTcp) return fmt::format("port {}", port);
  return to == To::kConsole ? "its console" : "its screen";
}

std::string Ticket::Seal(const ClusterKeys& keys, Time now) const {
  return SealClaims(keys, Sealed::kStream,
                    {{"to", static_cast<int>(to)},
                     {"node", node.value},
                     {"instance", instance.value},
                     {"name", instance_name},
                     {"network", network.value},
                     {"address", address.value},
                     {"port", port},
                     {"take", takes_over},
                     {"user", user},
                     {"key_nonce", key_nonce},
                     {"actor", {actor.part, actor.name_space, actor.key, actor.address}},
                     {"until", ToSeconds(now + kLifetime)},
                     {"nonce", RandomHex(kTicketNonceBytes)}});
}

Result<Ticket> Ticket::Open(const ClusterKeys& keys, std::string_view text, Time now) {
  const auto claims = OpenClaims(keys, Sealed::kStream, text);
  if (!claims) return Fail(Code::kUnauthorized, "ticket refused: {}", claims.error().message);
  try {
    if (claims->at("until").get<std::int64_t>() < ToSeconds(now)) {
      return Fail(Code::kUnauthorized, "ticket refused: expired after {} s; request a new one",
                  kLifetime.count());
    }
    Ticket ticket;
    ticket.to = static_cast<To>(claims->at("to").get<int>());
    ticket.node = NodeId(claims->at("node").get<std::string>());
    ticket.instance = InstanceId(claims->at("instance").get<std::string>());
    ticket.instance_name = claims->at("name").get<std::string>();
    ticket.network = NetworkId(claims->at("network").get<std::string>());
    ticket.address = {claims->at("address").get<std::uint32_t>()};
    ticket.port = claims->at("port").get<std::uint16_t>();
    ticket.takes_over = claims->at("take").get<bool>();
    ticket.user = claims->at("user").get<std::string>();
    const auto actor = claims->at("actor").get<std::array<std::string, 4>>();
    ticket.actor = {actor[0], actor[1], actor[2], actor[3]};
    ticket.key_nonce = claims->at("key_nonce").get<std::string>();
    return ticket;
  } catch (const json::exception&) {
    return Fail(Code::kUnauthorized, "ticket refused: a claim is missing");
  }
}

}  // namespace sf::api
