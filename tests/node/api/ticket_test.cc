// SPDX-License-Identifier: Apache-2.0
#include "node/api/auth/ticket.h"

#include "node/api/auth/used_once.h"
#include "tests/catch.h"

namespace sf::api {
namespace {

using namespace std::chrono_literals;

const Ticket::Time kIssued{1'700'000'000s};

ClusterKeys Keys(std::uint8_t byte) {
  ClusterKeys::value_type key;
  key.fill(byte);
  return {key};
}

std::string TicketRefusal(const ClusterKeys& keys, std::string_view text,
                          Ticket::Time now = kIssued) {
  const auto ticket = Ticket::Open(keys, text, now);
  if (ticket) return "accepted";
  CHECK(ticket.error().code == Code::kUnauthorized);
  return ticket.error().message;
}

}  // namespace

TEST_CASE("Ticket: another node reads what the first one has written") {
  const Ticket ticket{.to = Ticket::To::kTcp,
                      .node = NodeId("n2"),
                      .instance = InstanceId("i"),
                      .instance_name = "web1",
                      .network = NetworkId("n"),
                      .address = IpAddress::Parse("10.0.0.4").value(),
                      .port = 22,
                      .takes_over = true,
                      .user = "team/deploy from 192.0.2.1"};
  const std::string text = ticket.Seal(Keys(1), kIssued);
  const auto read = Ticket::Open(Keys(1), text, kIssued + Ticket::kLifetime);
  REQUIRE(read);
  CHECK(read->to == Ticket::To::kTcp);
  CHECK(read->node == ticket.node);
  CHECK(read->instance == ticket.instance);
  CHECK(read->network == ticket.network);
  CHECK(read->address == ticket.address);
  CHECK(read->port == 22);
  CHECK(read->takes_over);
  CHECK(read->user == ticket.user);
  CHECK(read->Target() == "port 22");
}

TEST_CASE("Ticket: late, changed and foreign ones are refused") {
  const std::string text = Ticket{.node = NodeId("n2")}.Seal(Keys(1), kIssued);
  CHECK(TicketRefusal(Keys(1), text, kIssued + Ticket::kLifetime + 1s) ==
        "ticket refused: expired after 30 s; request a new one");
  CHECK(TicketRefusal(Keys(2), text) ==
        "ticket refused: not issued by this cluster for this request");
  std::string other = text;
  other[10] = other[10] == 'A' ? 'B' : 'A';
  CHECK(TicketRefusal(Keys(1), other).starts_with("ticket refused: not issued"));
  CHECK(TicketRefusal(Keys(1), "x") == "ticket refused: malformed");
  // Claims for another purpose.
  const std::string call = SealClaims(Keys(1), Sealed::kCall, {{"to", 0}});
  CHECK(TicketRefusal(Keys(1), call).starts_with("ticket refused: not issued"));
  CHECK(TicketRefusal(Keys(1), SealClaims(Keys(1), Sealed::kStream, {{"to", 0}})) ==
        "ticket refused: a claim is missing");
}

TEST_CASE("UsedOnce: forgets what has expired, and refuses too many") {
  UsedOnce used(10s, 2);
  CHECK(used.Use("a", kIssued));
  CHECK(used.Use("a", kIssued).error().message == "already used");
  CHECK(used.Use("b", kIssued + 1s));
  CHECK(used.Use("c", kIssued + 2s).error().message == "too many requests within 10 s");
  CHECK(used.Use("c", kIssued + 11s));
}

}  // namespace sf::api
