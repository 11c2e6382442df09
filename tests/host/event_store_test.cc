// SPDX-License-Identifier: Apache-2.0
// The actions of events, and the order in which followers get them.
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace {

using namespace sf;
using namespace sf::test;

NewEvent EventSaying(const std::string& text) {
  return {Action::kNodeLost, NodeId("n1"), {{"reason", text}}};
}

struct EventFollower {
  explicit EventFollower(const store::EventStore& followed)
      : events(followed), position(followed.WindowAfter(std::nullopt).value().last) {}

  /// Returns the new messages, each followed by a semicolon.
  std::string Next() {
    const store::EventWindow window = events.WindowAfter(position).value();
    position = window.last;
    std::string messages;
    const auto found = events.List({.window = window}).value();
    for (const Event& event : found) messages += event.message + ";";
    return messages;
  }

  const store::EventStore& events;
  std::int64_t position;
};

TEST_CASE("EventStore: a follower gets an event that commits after a later one", "[host]") {
  TestStore store;
  EventFollower follower(store.events), absent(store.events);
  const auto slow = [&](store::Session& session) -> Result<void> {
    TRY(store.events.Add(session, EventSaying("slow")));
    TRY(store.events.Add(EventSaying("quick")));
    CHECK(follower.Next() == "quick;");
    CHECK(follower.Next().empty());
    return {};
  };
  REQUIRE(store.database.Transaction<void>(slow));
  const auto rolled_back = [&](store::Session& session) -> Result<void> {
    TRY(store.events.Add(session, EventSaying("never")));
    return Fail(Code::kConflict, "refused");
  };
  REQUIRE_FALSE(store.database.Transaction<void>(rolled_back));
  REQUIRE(store.events.Add(EventSaying("last")));
  CHECK(follower.Next() == "slow;last;");
  CHECK(follower.Next().empty());
  CHECK(absent.Next() == "quick;slow;last;");
}

TEST_CASE("EventStore: a cursor outlasts the restore of an older database", "[host]") {
  TestStore store;
  EventFollower follower(store.events);
  const std::int64_t at_backup = follower.position;
  for (const char* const text : {"a", "b", "c"}) REQUIRE(store.events.Add(EventSaying(text)));
  CHECK(follower.Next() == "a;b;c;");
  REQUIRE(store.database.Execute("DELETE FROM events WHERE position > ?", at_backup));
  REQUIRE(store.database.Execute("UPDATE event_feed SET last_position = ?", at_backup));
  CHECK(follower.Next().empty());
  REQUIRE(store.events.Add(EventSaying("new")));
  CHECK(follower.Next() == "new;");
  CHECK(CodeOf(store.events.WindowAfter(2 * follower.position)) == Code::kInvalid);
}

TEST_CASE("EventStore: an event of release 0.6.0 keeps its text, and reaches followers", "[host]") {
  TestStore store;
  EventFollower follower(store.events);
  REQUIRE(store.database.Execute(
      "INSERT INTO events (object_type, object, timestamp, type, node, message, extra)"
      " VALUES ('namespace', 'web', UNIX_TIMESTAMP(), 'audit', 'n1', 'key a set', '{}')"));
  CHECK(follower.Next() == "key a set;");
  CHECK_FALSE(store.events.List({.limit = 1})->at(0).action);
}

TEST_CASE("EventStore: the query of a URL is in neither the message nor extra", "[host]") {
  TestStore store;
  REQUIRE(store.events.Add(EventSaying("no answer from http://a/b?token=secret")));
  const Event event = store.events.List({.limit = 1})->at(0);
  CHECK(event.action == "node.lost");
  CHECK(event.message == "no answer from http://a/b?...");
  CHECK(event.extra.at("reason") == event.message);
}

TEST_CASE("EventStore: logins displace only logins", "[host]") {
  TestStore store;
  store.Make();
  const auto count = [&](const char* pattern) {
    return store.Count("SELECT COUNT(*) FROM events WHERE namespace = 'web' AND action LIKE ?",
                       pattern);
  };
  for (int i = 0; i < 5; ++i)
    REQUIRE(store.events.Add({Action::kLoginSucceeded, store.web, {{"method", "a key"}}}));
  const auto others = count("%") - 5;
  REQUIRE(others < 5);
  REQUIRE(store.events.Trim(others));
  CHECK(count("login.%") == others);
  CHECK(count("%") == 2 * others);
  CHECK(count("namespace.created") == 1);
  CHECK(count("instance.placed") == 1);
}

TEST_CASE("ProgramOf: only a plain path counts", "[host]") {
  const auto program = [](const std::string& line) {
    AgentOperation operation;
    operation.commands.push_back(ExecuteCommand(line));
    return ProgramOf(operation);
  };
  CHECK(program("mysql -psecret") == "mysql");
  CHECK(program(" /usr/bin/g++-12\tsecret") == "/usr/bin/g++-12");
  CHECK(program("./run.sh\nsecret") == "./run.sh");
  for (const char* const line : {"", "TOKEN=secret deploy", "'secret' a", "$(secret)", "a;secret",
                                 "a<<<secret", "https://ann:secret@host", "set -e\nsecret"})
    CHECK(program(line).empty());
  CHECK(program(std::string(256, 'a')).empty());
}

}  // namespace
