// SPDX-License-Identifier: Apache-2.0
#include "node/control/context.h"

#include <set>
#include "node/control/images/disk_bases.h"
#include "node/types/codec.h"
#include "node/types/error.h"
#include "node/types/json_fields.h"
#include "node/types/scope.h"

namespace sf::control {

Result<void> Request::CheckLacks(std::initializer_list<const char*> fields,
                                 std::string_view why) const {
  for (const char* const field : fields) {
    if (IsGiven(body, field) && body[field] != false) return WrongField(field, "{}", why);
  }
  return {};
}

Result<NamespaceId> ManagedNamespace(const Caller& caller,
                                     const std::optional<std::string>& named) {
  NamespaceId name_space(named.value_or(caller.name_space.value));
  if (caller.Manages(name_space)) return name_space;
  return Fail(Code::kNotFound, "namespace {:.63} not found", name_space);
}

Result<nlohmann::json> InNamespace(nlohmann::json body, const NamespaceId& owner) {
  if (TRY(ReadRequest<Scope>(body)).name_space.value_or(owner.value) != owner.value) {
    return WrongField("namespace", "cannot be changed");
  }
  body["namespace"] = owner.value;
  return body;
}

// The keeper of groups asks again whenever it is woken, so only a new request wakes the node.
Result<void> RequestImage(store::Store& store, const NodeId& self, const Wake& wake,
                          const NamespaceId& owner, const std::string& url) {
  if (const auto blob = images::BlobOf(TRY(images::ParseImageSource(url)))) {
    if (TRY(store.blobs.RequestInspection(BlobId(*blob), self))) wake(self);
    return {};
  }
  const auto before = FindArtifact(store.artifacts, Caller::Within(owner), owner, "image", url);
  const Artifact requested = TRY(store.artifacts.Request(owner, url, /*shared=*/false, self));
  if (!before || requested.version != before->version) wake(self);
  return {};
}

Result<void> Together(Context& context, store::Finish finish,
                      const std::function<Result<void>(Context&)>& body) {
  std::set<NodeId> concerned;
  std::set<std::pair<NamespaceId, std::string>> images;
  const auto fetch_later = [&images](const NamespaceId& owner,
                                     const std::string& url) -> Result<void> {
    images.emplace(owner, url);
    return {};
  };
  auto done = context.store.Together(finish, [&](store::Store& nested) {
    Context within{.store = nested,
                   .rows = context.rows,
                   .short_names = context.short_names,
                   .cluster = context.cluster,
                   .wake = [&concerned](const NodeId& node) { concerned.insert(node); },
                   .fetch_image = fetch_later,
                   .check_image = context.check_image,
                   .shares_ports = context.shares_ports,
                   .gives_agent = context.gives_agent,
                   .architecture = context.architecture,
                   .lost_grace = context.lost_grace};
    return body(within);
  });
  for (const auto& [owner, url] : images) TRY(context.fetch_image(owner, url));
  if (done && finish == store::Finish::kCommit) {
    for (const NodeId& node : concerned) context.wake(node);
  }
  return done;
}

bool Answers(const ClusterView& cluster, const NodeId& node) {
  const MemberView* const member = cluster.Find(node);
  return member != nullptr && member->state <= gossip::MemberState::kSuspect;
}

void WakeHolder(const Context& context) { context.wake(context.cluster()->role.holder); }

void WakeAll(const Context& context) {
  const auto view = context.cluster();
  context.wake(view->role.holder);
  for (const MemberView& member : view->members) context.wake(member.name);
}

}  // namespace sf::control
