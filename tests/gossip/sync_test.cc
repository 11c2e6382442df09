// SPDX-License-Identifier: Apache-2.0
#include "gossip/sync.h"

#include "gossip/codec.h"
#include "tests/catch.h"

namespace sf::gossip {
namespace {

constexpr std::size_t kSyncLimit = 1200;

struct Node {
  Config config;
  Membership members;
  std::vector<Event> events;
  Time now = Time(seconds(100));

  explicit Node(const std::string& name)
      : members(config, {.name = NodeId(name), .address = {}, .boot = 1}) {}
  void Hear(const Statement& statement) {
    if (statement.name != members.self().said.name) members.Apply(statement, now, events);
  }
  void HearOf(const std::string& name, Incarnation incarnation = 0) {
    Hear({.name = NodeId(name), .address = {}, .boot = 1, .incarnation = incarnation});
  }
  void HearItem(const std::string& owner, std::uint32_t key, std::uint64_t version) {
    members.Apply(Announced{NodeId(owner), 1, {key, version, std::string(50, 'x')}, {}}, events);
  }
  /// Its answer to one part of a comparison.
  std::vector<Part> On(const Part& part) {
    if (const auto* buckets = std::get_if<Buckets>(&part))
      return Answer(members, *buckets, kSyncLimit);
    if (const auto* delta = std::get_if<Delta>(&part)) members.Apply(*delta, events);
    if (const auto* want = std::get_if<Want>(&part)) {
      return ItemsSince(*members.Find(want->owner), want->since, kSyncLimit);
    }
    if (const auto* entries = std::get_if<Entries>(&part)) {
      for (const Entries::Entry& entry : entries->entries) Hear(entry.statement);
      return Reconcile(members, *entries, kSyncLimit);
    }
    return {};
  }
};

/// Exchanges parts until nobody answers any more, without those for which `lost` returns true.
/// Returns the number of parts.
template <class Lost>
std::size_t CompareViews(Node& asker, Node& other, const Lost& lost) {
  std::vector<Part> to_other = {Summarise(asker.members)};
  std::size_t parts = 0;
  for (Node* hearer = &other; !to_other.empty(); hearer = hearer == &other ? &asker : &other) {
    std::vector<Part> answers;
    for (const Part& part : to_other) {
      CHECK(EncodePart(part).size() <= kSyncLimit);
      if (lost(parts++)) continue;
      for (Part& answer : hearer->On(part)) answers.push_back(std::move(answer));
    }
    to_other = std::move(answers);
    REQUIRE(parts < 10000);
  }
  return parts;
}

std::size_t CompareViews(Node& asker, Node& other) {
  return CompareViews(asker, other, [](std::size_t) { return false; });
}

TEST_CASE("Sync: after one comparison, a joiner has the full view with all items") {
  for (const bool joiner_asks : {true, false}) {
    Node joiner("joiner");
    Node other("other");
    for (int i = 0; i < 300; ++i) other.HearOf("n" + std::to_string(i));
    for (std::uint32_t i = 1; i <= 60; ++i) other.HearItem("n7", i, i);
    joiner_asks ? CompareViews(joiner, other) : CompareViews(other, joiner);
    CHECK(joiner.members.view() == other.members.view());
    CHECK(joiner.members.members().size() == 302);
    CHECK(joiner.members.Find(NodeId("n7"))->items().size() == 60);
  }
}

TEST_CASE("Sync: if both nodes lack something, both receive it") {
  Node a("a");
  Node b("b");
  for (int i = 0; i < 100; ++i) {
    a.HearOf("n" + std::to_string(i), i % 3 == 0);
    b.HearOf("n" + std::to_string(i), i % 5 == 0);
  }
  a.HearOf("only-a");
  b.HearOf("only-b");
  Statement accused = {.name = NodeId("n1"), .address = {}, .boot = 1};
  accused.state = MemberState::kSuspect;
  accused.witnesses = {{NodeId("n2"), Evidence::kSilent}};
  a.Hear(accused);
  a.HearItem("n4", 1, 1);
  b.HearItem("n8", 1, 1);
  CompareViews(a, b);
  CHECK(a.members.view() == b.members.view());
}

TEST_CASE("Sync: only differences are sent") {
  Node a("a");
  Node b("b");
  for (int i = 0; i < 1000; ++i) {
    a.HearOf("n" + std::to_string(i));
    b.HearOf("n" + std::to_string(i));
  }
  CompareViews(a, b);
  CHECK(CompareViews(a, b) == 2);  // the hashes, and the answer that they are equal
  a.HearOf("one-more");
  const auto answer = b.On(Summarise(a.members));
  REQUIRE(answer.size() == 1);
  CHECK(std::get<Entries>(answer[0]).entries.size() < 30);  // one bucket of 1002 members
}

TEST_CASE("Sync: a lost part only costs time") {
  for (const std::size_t lost : {0U, 1U, 2U, 3U, 5U, 8U}) {
    Node a("a");
    Node b("b");
    for (int i = 0; i < 200; ++i) {
      (i % 2 == 0 ? a : b).HearOf("n" + std::to_string(i));
    }
    CompareViews(a, b, [lost](std::size_t part) { return part == lost; });
    CompareViews(a, b);
    CHECK(a.members.view() == b.members.view());
  }
}

TEST_CASE("Sync: dead members are not sent") {
  Node a("a");
  Node b("b");
  for (const char* name : {"x", "y", "z"}) a.HearOf(name);
  a.Hear({.name = NodeId("x"), .address = {}, .boot = 1, .state = MemberState::kLeft});
  CompareViews(b, a);
  CHECK(b.members.Find(NodeId("y")) != nullptr);
  CHECK(b.members.Find(NodeId("x")) == nullptr);
}

TEST_CASE("Sync: items are sent in consecutive deltas without gaps") {
  Node a("a");
  a.HearOf("owner");
  for (std::uint32_t i = 1; i <= 100; ++i) a.HearItem("owner", i, i);
  const Member& owner = *a.members.Find(NodeId("owner"));
  std::uint64_t reached = 40;
  std::size_t items = 0;
  const auto parts = ItemsSince(owner, reached, kSyncLimit);
  CHECK(parts.size() > 1);
  for (const Part& part : parts) {
    const auto& delta = std::get<Delta>(part);
    CHECK(EncodePart(part).size() <= kSyncLimit);
    CHECK(delta.since == reached);
    reached = delta.through;
    items += delta.items.size();
  }
  CHECK(reached == 100);
  CHECK(items == 60);
}

}  // namespace
}  // namespace sf::gossip
