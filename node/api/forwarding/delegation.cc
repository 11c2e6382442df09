// SPDX-License-Identifier: Apache-2.0
#include "node/api/forwarding/delegation.h"

#include <algorithm>

#include "node/base/log.h"
#include "node/base/release.h"
#include "node/http/status.h"

namespace sf::api {

std::optional<MemberView> Delegation::Choose() {
  // Without the database, this node could not show the change that it has confirmed.
  if (database_.round_trip() < store::kFarRoundTrip || rows_.away()) return std::nullopt;
  const std::string host = database_.host_name();
  const auto cluster = cluster_();
  const auto member = std::ranges::find_if(cluster->members, [&](const MemberView& one) {
    return one.state == gossip::MemberState::kAlive && ToString(IpAddress{one.address.ip}) == host;
  });
  if (member == cluster->members.end() || member->self || !member->advert) return std::nullopt;
  // A node with another release might have other rules.
  const gossip::Identity& identity = member->advert->identity;
  if (identity.version != ThisRelease() || identity.api_tls != https_) return std::nullopt;
  const std::lock_guard lock(mutex_);
  if (pause_.node == member->name && pause_.alive_since == member->since &&
      Clock::now() < pause_.until)
    return std::nullopt;
  return *member;
}

void Delegation::PassOver(const MemberView& member, const Error& error) {
  constexpr std::chrono::seconds kPause{30};
  log::Warn(
      "changes are slower, because the node beside the database does not answer node={} error={}",
      member.name, error.message);
  const std::lock_guard lock(mutex_);
  pause_ = {member.name, member.since, Clock::now() + kPause};
}

Result<std::optional<http::Response>> Delegation::Try(const Route& route,
                                                      const http::Request& request,
                                                      const Caller& caller) {
  const auto member = Choose();
  if (!member) return std::nullopt;
  auto onward = forward_.Onward(member->name, request, caller);
  if (!onward) return std::nullopt;
  onward->is_wanted = [&] { return forward_.CanReach(member->name); };
  // Each call has a new connection. On one that was kept, a node that has stopped meanwhile would
  // look like one that failed during the call.
  HttpClient client;
  auto answer = client.Request(*onward);
  if (answer && answer->head.status == http::ToStatus(Code::kUnauthorized)) {
    log::Info("a change was handed back node={} answer={}", member->name, answer->body);
    return std::nullopt;
  }
  if (answer) return ToResponse(*std::move(answer));
  PassOver(*member, answer.error());
  if (!client.WasSent() || route.endpoint.form == Form::kRead) return std::nullopt;
  return WithUnknownOutcome(Fail(Code::kUnavailable,
                                 "this request was forwarded to node {}, which did not respond; "
                                 "the change may or may not have been made",
                                 member->name));
}

}  // namespace sf::api
