// SPDX-License-Identifier: Apache-2.0
#include "node/store/instances/agent_operation_store.h"

#include "node/store/access/leftovers.h"
#include "node/store/reap.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"
#include "tests/trusted_time.h"

namespace {

using namespace sf;
using namespace sf::test;
using nlohmann::json;
using State = AgentOperationState;

const json kList = json::array({ExecuteCommand("ls")});

InstanceId MakeReady(TestStore& store) {
  const InstanceId id = store.MakeBuilt();
  REQUIRE(store.instances.RecordAgent(id, {"ready", 1'700'000'000.5, 1200.25}));
  return id;
}

State StateOf(TestStore& store, const AgentOperation& operation) {
  return store.agent_operations.Find(operation.uuid).value().state;
}

TEST_CASE("InstanceStore: the state of an agent is written only when it changes", "[host]") {
  TestStore store;
  const InstanceId id = store.MakeBuilt();
  CHECK(store.Get(id).agent == AgentFacts{});
  REQUIRE(store.instances.RecordAgent(id, {"ready", 1'700'000'000.5, 1200.25}));
  CHECK(store.Get(id).agent == AgentFacts{"ready", 1'700'000'000.5, 1200.25});
  const auto version = store.Get(id).version;
  REQUIRE(store.instances.RecordAgent(id, {"ready", 1'700'000'000.5, 1200.25}));
  CHECK(store.Get(id).version == version);
}

TEST_CASE("AgentOperationStore: operations are executed in order, and kept with their results",
          "[host]") {
  TestStore store;
  auto& operations = store.agent_operations;
  const InstanceId id = store.MakeBuilt();
  CHECK(operations.Create(id, kList).error().code == Code::kInvalid);
  REQUIRE(store.instances.RecordAgent(id, {"ready (degraded)", 0, 0}));
  const AgentOperation first = operations.Create(id, kList).value();
  const AgentOperation second = operations.Create(id, kList).value();
  CHECK(first.state == State::kQueued);
  CHECK(first.name_space == store.web);
  CHECK(first.commands == kList);
  const auto next = [&] { return operations.NextOn(store.n1).value(); };
  REQUIRE(next().size() == 1);
  CHECK(next()[0].uuid == first.uuid);
  CHECK(operations.NextOn(NodeId("n2"))->empty());

  REQUIRE(operations.BeginPreflight(first.uuid));
  REQUIRE(operations.BeginPreflight(first.uuid));
  CHECK(StateOf(store, first) == State::kPreflight);
  REQUIRE(operations.Claim(first.uuid));
  CHECK(operations.Claim(first.uuid).error().code == Code::kConflict);
  CHECK(operations.BeginPreflight(first.uuid).error().code == Code::kConflict);
  const json results = {{"0", {{"stdout", "x"}}}};
  REQUIRE(operations.Complete(first, results, {}, 0.5));
  CHECK(operations.Complete(first, results, {}, 0.5).error().code == Code::kConflict);
  CHECK(operations.Find(first.uuid)->results == results);
  REQUIRE(operations.Fail(first, "too late"));
  CHECK(StateOf(store, first) == State::kComplete);

  REQUIRE(next().size() == 1);
  CHECK(next()[0].uuid == second.uuid);
  REQUIRE(operations.Fail(second, "because"));
  CHECK(next().empty());
  CHECK(operations.Find(second.uuid)->error_message == "because");
  CHECK(operations.List(id, /*all=*/false)->empty());
  CHECK(operations.List(id, /*all=*/true)->size() == 2);
  REQUIRE(operations.Delete(second.uuid));
  REQUIRE(operations.Delete(second.uuid));
  CHECK(StateOf(store, second) == State::kDeleted);
  CHECK(operations.List(id, /*all=*/true)->size() == 1);
  std::vector<std::string> told;
  const auto events =
      store.events.List({.object_type = "instance", .object = id.value, .limit = 100}).value();
  for (const Event& event : events) {
    if (event.extra.contains("agentoperation")) told.push_back(event.message);
  }
  CHECK(told ==
        std::vector<std::string>{"agent operation failed: because", "agent operation complete",
                                 "agent operation requested: ls", "agent operation requested: ls"});
}

TEST_CASE("AgentOperationStore: input is erased however its operation begins or ends", "[host]") {
  TestStore store;
  auto& operations = store.agent_operations;
  const InstanceId id = MakeReady(store);
  const std::string input("\0\xff", 2);
  const json commands = json::array({RunLimitedCommand("cat", input.size(), 5)});
  const std::function<bool(const AgentOperation&)> endings[] = {
      [&](const AgentOperation& one) { return operations.Claim(one.uuid).has_value(); },
      [&](const AgentOperation& one) { return operations.Fail(one, "because").has_value(); },
      [&](const AgentOperation& one) { return operations.Delete(one.uuid).has_value(); },
      [&](const AgentOperation&) {
        store.Age("agent_operations", "created_at", 2 * 86400);
        return operations.Reap(100).has_value();
      },
      [&](const AgentOperation&) { return store.instances.RequestDelete(id).has_value(); }};
  for (const auto& end : endings) {
    const AgentOperation made = operations.Create(id, commands, input).value();
    CHECK(operations.Find(made.uuid)->commands == commands);
    CHECK(operations.Find(made.uuid)->version == made.version);
    CHECK(operations.Input(made.uuid) == input);
    REQUIRE(end(made));
    CHECK(store.Count("SELECT COUNT(input) FROM agent_operations") == 0);
  }
}

TEST_CASE("AgentOperationStore: inline files are kept briefly, up to a size for each namespace",
          "[host]") {
  TestStore store;
  auto& operations = store.agent_operations;
  const InstanceId id = MakeReady(store);
  const auto read = [&]() -> Result<AgentOperationId> {
    const AgentOperation made = TRY(operations.Create(id, json::array({ReadFileCommand("/x")})));
    TRY(operations.Claim(made.uuid));
    TRY(operations.Complete(made, {{"0", {{"size", 2}}}}, {}, 0, "hi"));
    return made.uuid;
  };
  const AgentOperationId first = read().value();
  CHECK(operations.Find(first)->results["0"] == json{{"size", 2}, {"content", "aGk="}});
  CHECK(operations.List(id, /*all=*/true)->at(0).results["0"] == json{{"size", 2}});
  REQUIRE(store.database.Execute("UPDATE agent_inline_files SET bytes = ?",
                                 store::AgentOperationStore::kInlineBytesOfNamespace - 4096));
  const AgentOperationId second = read().value();
  CHECK(CodeOf(read()) == Code::kNoCapacity);
  REQUIRE(operations.Delete(second));
  CHECK(read());

  store.Age("agent_inline_files", "expires_at", store::AgentOperationStore::kInlineSeconds);
  CHECK(operations.Find(first)->results["0"] == json{{"size", 2}, {"content_expired", true}});
  REQUIRE(read());
  REQUIRE(store::Reap(store, TrustedTimes::Now(), /*event_days=*/1));
  CHECK(store.Count("SELECT COUNT(*) FROM agent_inline_files") == 1);
}

TEST_CASE("AgentOperationStore: only one of several concurrent claims succeeds", "[host]") {
  TestStore store;
  const auto made = store.agent_operations.Create(MakeReady(store), kList).value();
  REQUIRE(store.agent_operations.BeginPreflight(made.uuid));
  CHECK(Succeeded(Race(8, [&](int) { return store.agent_operations.Claim(made.uuid); })) == 1);
}

TEST_CASE("AgentOperationStore: the number of unfinished operations of an instance is limited",
          "[host]") {
  TestStore store;
  const InstanceId id = MakeReady(store);
  for (int i = 0; i < store::AgentOperationStore::kMostUnfinished; ++i) {
    REQUIRE(store.agent_operations.Create(id, kList));
  }
  CHECK(store.agent_operations.Create(id, kList).error().code == Code::kNoCapacity);
}

TEST_CASE("AgentOperationStore: the number of finished operations of an instance is limited",
          "[host]") {
  TestStore store;
  const InstanceId id = MakeReady(store);
  const auto ask = [&] { return store.agent_operations.Create(id, kList).value(); };
  const AgentOperation waiting = ask(), first = ask();
  REQUIRE(store.agent_operations.Fail(first, "because"));
  for (int i = 0; i < 200; ++i) REQUIRE(store.agent_operations.Fail(ask(), "because"));
  CHECK(store.agent_operations.Find(first.uuid).error().code == Code::kNotFound);
  CHECK(store.agent_operations.Find(waiting.uuid));
  CHECK(store.agent_operations.List(id, /*all=*/true)->size() <= 202);
}

TEST_CASE("AgentOperationStore: operations end when their instance is deleted", "[host]") {
  TestStore store;
  const InstanceId id = MakeReady(store);
  const auto made = store.agent_operations.Create(id, kList).value();
  REQUIRE(store.agent_operations.BeginPreflight(made.uuid));
  REQUIRE(store.agent_operations.Claim(made.uuid));
  REQUIRE(store.instances.RequestDelete(id));
  CHECK(StateOf(store, made) == State::kError);
  CHECK(store.agent_operations.Create(id, kList).error().code == Code::kInvalid);
  CHECK(store.agent_operations.Complete(made, {}, {}, 0).error().code == Code::kConflict);
}

TEST_CASE("AgentOperationStore: its namespace can see its blobs for as long as it exists",
          "[host]") {
  TestStore store;
  auto& operations = store.agent_operations;
  const Blob put = store.blobs.Store(store.n1, BlobOf('a')).value();
  const Blob result = store.blobs.Store(store.n1, BlobOf('b')).value();
  const InstanceId id = MakeReady(store);
  const auto visible = [&](const char* to) {
    return store.blobs.List({.of = {NamespaceId(to)}, .or_shared = true})->size();
  };
  const json commands = json::array({PutBlobCommand(put.uuid, "/x")});
  const auto made = operations.Create(id, commands).value();
  REQUIRE(operations.BeginPreflight(made.uuid));
  REQUIRE(operations.Claim(made.uuid));
  REQUIRE(operations.Complete(made, {}, {result.uuid}, 0));
  CHECK(visible("web") == 2);
  CHECK(visible("other") == 0);
  CHECK(operations.Create(id, json::array({PutBlobCommand(BlobId("none"), "/x")})).error().code ==
        Code::kNotFound);

  store.Age("blobs", "last_used", 7200);
  REQUIRE(store.artifacts.Reap(3600, 100));
  CHECK(visible("web") == 2);
  store.Age("agent_operations", "updated_at", 2 * 86400);
  REQUIRE(operations.Reap(100));
  CHECK(operations.Find(made.uuid).error().code == Code::kNotFound);
  CHECK(visible("web") == 0);
  REQUIRE(store.artifacts.Reap(3600, 100));
  CHECK(store.blobs.List({})->empty());
}

TEST_CASE("AgentOperationStore: an operation that has waited for a day fails", "[host]") {
  TestStore store;
  const auto old = store.agent_operations.Create(MakeReady(store), kList).value();
  store.Age("agent_operations", "created_at", 2 * 86400);
  const auto young = store.agent_operations.Create(MakeReady(store), kList).value();
  REQUIRE(store.agent_operations.Reap(100));
  CHECK(StateOf(store, old) == State::kError);
  CHECK(StateOf(store, young) == State::kQueued);
}

TEST_CASE("AgentOperationStore: its files need no replicas", "[host]") {
  TestStore store;
  const BlobId blob = store.blobs.Store(store.n1, BlobOf('a'))->uuid;
  CHECK(store.blob_copies.UseOf(blob) == store::BlobUse::kNone);
  CHECK(store.blob_copies.List()->empty());
  REQUIRE(
      store.agent_operations.Create(MakeReady(store), json::array({PutBlobCommand(blob, "/x")})));
  CHECK(store.blob_copies.UseOf(blob) == store::BlobUse::kTransfer);
  CHECK(store.blob_copies.List()->empty());
  CHECK(store.blob_copies.List(store.n1)->size() == 1);
  CHECK(store.blob_copies.StrandedOn(store.n1)->at(0).is_last_copy);
}

TEST_CASE("AgentOperationStore: a file counts once for the quota, also one of an older release",
          "[host]") {
  TestStore store;
  const Blob blob = store.blobs.Store(store.n1, BlobOf('a')).value();
  const InstanceId id = MakeReady(store);
  REQUIRE(store.namespaces.SetLimits(store.web, {{"disk", 1}}));
  const auto room = [&] { return store.namespaces.RoomForAgentFiles(store.web, 0)->value_or(0); };
  const std::int64_t all = room();
  for (const char* path : {"/x", "/y"})
    REQUIRE(store.agent_operations.Create(id, json::array({PutBlobCommand(blob.uuid, path)})));
  CHECK(room() == all - blob.size);
  CHECK(store::CheckRoomForAgentFile(store.database, store.web, room()));
  CHECK(CodeOf(store::CheckRoomForAgentFile(store.database, store.web, room() + 1)) ==
        Code::kNoCapacity);
  REQUIRE(
      store.database.Execute("UPDATE agent_operation_blobs SET namespace = NULL, bytes = NULL"));
  REQUIRE(store::Reap(store, TrustedTimes::Now(), /*event_days=*/1));
  CHECK(room() == all - blob.size);
}

TEST_CASE("AgentOperationStore: children share the default quota for such files", "[host]") {
  TestStore store;
  const NamespaceId child("web.ann");
  REQUIRE(store.namespaces.SetHasDefaultQuota(store.web, "disk", true));
  REQUIRE(store.namespaces.SetBudget(store.web, {{"cpus", 8}}));
  REQUIRE(store.namespaces.CreateChild(child, store.web));
  const auto room = [&] { return store.namespaces.RoomForAgentFiles(child, 0)->value_or(0); };
  const std::int64_t all = room();
  const Blob blob = store.blobs.Store(store.n1, BlobOf('a')).value();
  REQUIRE(store.agent_operations.Create(MakeReady(store),
                                        json::array({PutBlobCommand(blob.uuid, "/x")})));
  CHECK(room() == all - blob.size);
  CHECK(CodeOf(store::CheckRoomForAgentFile(store.database, child, all)) == Code::kNoCapacity);
}

TEST_CASE("Reap: without time, each kind gets one batch, and searches cover the whole table",
          "[host]") {
  TestStore store;
  REQUIRE(store.database.Execute("INSERT INTO tombstones SELECT seq, 0 FROM seq_1_to_1700"));
  REQUIRE(
      store.database.Execute("INSERT INTO agent_operation_blobs (operation_uuid, blob_uuid)"
                             " SELECT MD5(seq), '' FROM seq_1_to_11000"));
  REQUIRE(store::Reap(store, TrustedTimes::Now(), /*event_days=*/1, /*budget=*/{}));
  CHECK(store.Count("SELECT COUNT(*) FROM tombstones") == 1200);
  CHECK(store.Count("SELECT COUNT(*) FROM agent_operation_blobs") == 0);
}

}  // namespace
