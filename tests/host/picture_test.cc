// SPDX-License-Identifier: Apache-2.0
// The picture of the rows, from which reads are answered, with a MariaDB of these tests' own.
#include <thread>

#include <atomic>
#include <future>
#include "node/store/cache/current_picture.h"
#include "node/store/cache/picture_reader.h"
#include "node/store/metadata.h"
#include "tests/catch.h"
#include "tests/host/test_networks.h"
#include "tests/waiting.h"

namespace {

using namespace sf;
using namespace sf::store;
using namespace std::chrono_literals;
using sf::test::NetworkTestStore;
using sf::test::SharedMariaDb;
using Clock = std::chrono::steady_clock;

/// A reader and the picture that it has read.
struct Reader {
  explicit Reader(Store& store) : reader(store, NodeId("n1")) {}
  const Picture& Read(bool with_nodes = true) {
    auto read = reader.Read(picture, with_nodes);
    INFO((read ? "" : read.error().message));
    REQUIRE(read);
    picture = *std::move(read);
    return picture;
  }
  PictureReader reader;
  Picture picture;
};

/// The rows of the cluster "c1", shared as in a daemon.
struct Shared : CurrentPicture {
  explicit Shared(Store& store) : CurrentPicture(store, NodeId("n1"), "c1", {}) {
    REQUIRE(store.cluster.GetOrMake("id", "c1"));
  }
};

bool Same(const Picture& a, const Picture& b) { return a.changes == b.changes; }

TEST_CASE("PictureReader: each change of a row is in the next picture", "[host]") {
  NetworkTestStore store;
  Reader reader(store);
  REQUIRE(reader.Read().instances.empty());
  CHECK(reader.picture.networks.size() == 1);  // of floating addresses
  CHECK(reader.picture.nodes.size() == 1);
  CHECK(reader.picture.keys.contains(store.web));

  const NetworkId network = store.MakeNatNetwork();
  CHECK(reader.Read().networks.at(network)->name == "front");
  const InstanceId id = store.MakeIn({network});
  const Instance made = *reader.Read(/*with_nodes=*/false).instances.at(id);
  CHECK(made.state == InstanceState::kInitial);
  REQUIRE(made.interfaces.size() == 1);
  CHECK(made.disks.size() == 1);
  CHECK(reader.picture.nodes.at(0).used.cpus == made.spec.cpus);
  CHECK(reader.Read().nodes.at(0).used.cpus == made.spec.cpus);  // Nothing has changed.
  REQUIRE(store.nodes.Register({.name = NodeId("n2"),
                                .ip = "10.0.0.2",
                                .fqdn = "n2",
                                .zone = "z",
                                .release = "1",
                                .limit = {},
                                .used = {}}));
  REQUIRE(reader.Read().nodes.size() == 2);
  CHECK(reader.picture.nodes.at(0).used.cpus == made.spec.cpus);
  CHECK(reader.picture.nodes.at(1).used.cpus == 0);

  REQUIRE(store.instances.Claim(id));
  CHECK(reader.Read().instances.at(id)->state == InstanceState::kCreating);
  REQUIRE(UpdateMetadata(store, sf::store::kInstanceMetadata, id.value, "colour", "blue"));
  CHECK(reader.Read().instances.at(id)->metadata["colour"] == "blue");
  REQUIRE(store.interfaces.Float(made.interfaces[0].uuid));
  CHECK_FALSE(reader.Read().instances.at(id)->interfaces.at(0).floating.empty());
  REQUIRE(store.instances.ReplacePorts(id));
  CHECK(reader.Read().instances.at(id)->console_port == store.Get(id).console_port);
  REQUIRE(store.networks.Delete(network, true));
  CHECK(reader.Read().networks.at(network)->state == NetworkState::kDeleteWait);

  store.Delete(id);
  CHECK_FALSE(reader.Read(/*with_nodes=*/false).instances.contains(id));
  CHECK(reader.picture.nodes.at(0).used.cpus == 0);
  CHECK_FALSE(reader.picture.networks.contains(network));
  const Picture before = reader.picture;
  CHECK(Same(before, reader.Read()));
}

TEST_CASE("PictureReader: keys come and go with their namespace", "[host]") {
  NetworkTestStore store;
  Reader reader(store);
  reader.Read();
  REQUIRE(store.namespaces.PutKey(store.web, {"deploy", "hash", "nonce-1"}));
  REQUIRE(reader.Read().FindKey(store.web, "deploy") != nullptr);
  CHECK(reader.picture.FindKey(store.web, "deploy")->nonce == "nonce-1");
  REQUIRE(store.namespaces.PutKey(store.web, {"deploy", "hash", "nonce-2"}));
  CHECK(reader.Read().FindKey(store.web, "deploy")->nonce == "nonce-2");
  REQUIRE(store.namespaces.DeleteKey(store.web, "deploy"));
  CHECK(reader.Read().FindKey(store.web, "deploy") == nullptr);
  REQUIRE(store.namespaces.Delete(store.web));
  CHECK_FALSE(reader.Read().keys.contains(store.web));
}

TEST_CASE("PictureReader: trust comes and goes with both namespaces", "[host]") {
  NetworkTestStore store;
  const NamespaceId ops("ops");
  REQUIRE(store.namespaces.Create(ops, std::nullopt));
  Reader reader(store);
  CHECK(reader.Read().trusted_by.empty());
  const auto trusted = [&] {
    const auto& trusted_by = reader.Read().trusted_by;
    const auto found = trusted_by.find(ops);
    return found != trusted_by.end() && found->second.contains(store.web);
  };
  REQUIRE(store.namespaces.Trust(store.web, ops));
  CHECK(trusted());
  REQUIRE(store.namespaces.EndTrust(store.web, ops));
  CHECK_FALSE(trusted());
  REQUIRE(store.namespaces.Trust(store.web, ops));
  CHECK(trusted());
  REQUIRE(store.namespaces.Delete(ops));
  CHECK_FALSE(trusted());
}

// Its rows have the times of its statements, which are older than rows that were read meanwhile.
TEST_CASE("PictureReader: the changes of a long transaction are read when it ends", "[host]") {
  NetworkTestStore store;
  Reader reader(store);
  const InstanceId slow = store.Make();
  const InstanceId quick = store.Make();
  reader.Read();
  const auto rename = "UPDATE instances SET error_message = 'changed' WHERE uuid = ?";
  REQUIRE(store.database.Transaction<void>([&](Session& session) -> Result<void> {
    TRY(session.Execute(rename, slow));
    std::this_thread::sleep_for(20ms);
    TRY(store.database.Execute(rename, quick));
    CHECK(reader.Read().instances.at(quick)->error_message == "changed");
    CHECK(reader.picture.instances.at(slow)->error_message.empty());
    return {};
  }));
  CHECK(reader.Read().instances.at(slow)->error_message == "changed");
}

TEST_CASE("PictureReader: a picture has either an instance or its successor", "[host]") {
  sf::test::TestStore store;
  const InstanceId first = store.Make();
  auto replaced = std::async(std::launch::async, [&]() -> Result<void> {
    constexpr int kReplacements = 100;
    Instance old = TRY(store.instances.Find(first));
    for (int i = 0; i < kReplacements; ++i)
      old = TRY(store.instances.Replace(old, store.Wanted(), store.Ranked({"n1"}), {}));
    return {};
  });
  // A new reader reads every row, so many replacements fall between its list and its rows.
  while (replaced.wait_for(0s) != std::future_status::ready)
    REQUIRE(store.Rows().instances.size() == 1);
  REQUIRE(replaced.get());
}

TEST_CASE("PictureReader: remembered objects that no longer exist are dropped by the first reading",
          "[host]") {
  NetworkTestStore store;
  Reader reader(store);
  Instance old = store.Wanted();
  old.uuid = InstanceId(MakeUuid());
  reader.picture.instances[old.uuid] = std::make_shared<const Kept<Instance>>(old);
  reader.picture.keys[NamespaceId("gone")] = {{"k", "h", "n"}};
  CHECK(reader.Read().instances.empty());
  CHECK(reader.picture.keys.size() == 2);
}

TEST_CASE(
    "PictureReader: reading hundreds of instances takes a few statements, and reading them again "
    "one",
    "[host]") {
  sf::test::TestStore store;
  constexpr int kInstances = 300;
  for (int i = 0; i < kInstances; ++i) store.Make();
  Reader reader(store);
  const auto cost = [&] {
    const auto before = store.database.statements();
    reader.Read(/*with_nodes=*/false);
    return store.database.statements() - before;
  };
  CHECK(cost() < 20);
  CHECK(reader.picture.instances.size() == kInstances);
  CHECK(cost() == 1);
}

TEST_CASE("PictureReader: a node reads its own tasks, and not those of others", "[host]") {
  NetworkTestStore store;
  Reader reader(store);
  CHECK(reader.Read().tasks == Tasks());
  store.AddNode("n2", {1000, 1'000'000, 1'000'000});

  const std::string url = sf::test::TestStore::kUrl;
  REQUIRE(store.artifacts.Request(store.web, "http://images.example/b", false, NodeId("n2")));
  CHECK(reader.Read().tasks == Tasks());
  const InstanceId id = store.Make();
  CHECK(reader.Read().tasks.images == std::vector<Tasks::Image>{{url, false}});
  REQUIRE(store.artifacts.RecordFetched(url, sf::test::BlobOf('a'), ""));
  CHECK(reader.Read().tasks.images == std::vector<Tasks::Image>{{url, true}});
  REQUIRE(store.instances.Claim(id));
  REQUIRE(store.instances.Built(store.Get(id), {""}, sf::test::TestStore::Created(id)));
  CHECK(reader.Read().tasks == Tasks());

  REQUIRE(store.snapshots.Request(store.Get(id), {"vda"}));
  CHECK(reader.Read().tasks.snapshots.at(id).is_scheduled == false);
  REQUIRE(store.snapshots.Fail(id, "no room"));
  REQUIRE(store.instances.RecordAgent(id, {"ready", 1, 1}));
  const auto operation =
      store.agent_operations.Create(id, {{{"command", "execute"}, {"commandline", "true"}}});
  REQUIRE(operation);
  CHECK(reader.Read().tasks ==
        Tasks{.images = {}, .snapshots = {}, .agent_operations = {operation->uuid}});
  REQUIRE(store.instances.RequestDelete(id));
  CHECK(reader.Read().tasks == Tasks());
}

TEST_CASE("Picture: lists the same as the stores", "[host]") {
  NetworkTestStore store;
  REQUIRE(store.namespaces.Create(NamespaceId("db"), std::nullopt));
  const NetworkId network = store.MakeNetwork();
  for (int i = 0; i < 3; ++i) store.MakeIn({network});
  Reader reader(store);
  const Picture& picture = reader.Read();
  const auto uuids = [](const auto& list) {
    std::vector<std::string> found;
    for (const auto& one : list) found.push_back(one.uuid.value);
    return found;
  };
  const InstanceId one = picture.instances.begin()->first;
  for (const InstanceFilter& filter : {InstanceFilter{},
                                       {.name_space = store.web},
                                       {.name_space = NamespaceId("db")},
                                       {.name = "box"},
                                       {.uuid = one},
                                       {.node = NodeId("n2")}}) {
    CHECK(uuids(Records(picture.List(filter))) == uuids(store.instances.List(filter).value()));
  }
  for (const NetworkFilter& filter : {NetworkFilter{}, {.name = "front"}, {.uuid = network}}) {
    CHECK(uuids(Records(picture.List(filter))) == uuids(store.networks.List(filter).value()));
  }
  for (const InterfaceFilter& filter :
       {InterfaceFilter{.network = network},
        {.instance = one},
        {.uuid = picture.instances.at(one)->interfaces.at(0).uuid}}) {
    CHECK(uuids(Records(picture.List(filter))) == uuids(store.interfaces.List(filter).value()));
  }
}

TEST_CASE(
    "CurrentPicture: a read after a change includes it, and concurrent reads query the database "
    "once",
    "[host]") {
  NetworkTestStore store;
  Shared current(store);
  REQUIRE_FALSE(current.Read().stale);
  for (int i = 0; i < 20; ++i) {
    const InstanceId id = store.Make();
    const Reading reading = current.Read();
    CHECK_FALSE(reading.stale);
    REQUIRE(reading.picture->instances.contains(id));
  }
  const auto before = store.database.statements();
  (void)sf::test::Race(16, [&](int) { return current.Read().stale; });
  CHECK(store.database.statements() - before <= 2 * 5);
}

TEST_CASE("CurrentPicture: Known() queries the database only if newer rows are needed", "[host]") {
  NetworkTestStore store;
  Shared current(store);
  REQUIRE(current.Known());
  const auto cost = [&](auto read) {
    const auto before = store.database.statements();
    REQUIRE(read());
    return store.database.statements() - before;
  };
  const auto known = [&] { return current.Known(); };
  CHECK(cost(known) == 0);
  CHECK(cost([&] { return current.Fresh(); }) == 1);
  CHECK(cost([&] { return current.Known(Heartbeats::kNeeded); }) == 2);
  const InstanceId id = store.Make();
  CHECK((*current.Known())->instances.contains(id));
  CHECK(cost(known) == 0);

  // Neither of these commits anything.
  REQUIRE(store.database.Execute("DELETE FROM instances WHERE uuid = ''") == 0);
  REQUIRE(
      store.Together(Finish::kRollBack, [&](Store& nested) { return nested.instances.Claim(id); }));
  CHECK(cost(known) == 0);

  REQUIRE(store.instances.Claim(id));  // This is one statement, without a transaction.
  CHECK((*current.Known())->instances.at(id)->state == InstanceState::kCreating);
}

TEST_CASE("CurrentPicture: the listener hears of each change once, whoever reads it", "[host]") {
  NetworkTestStore store;
  std::atomic<int> heard = 0;
  Shared current(store);
  REQUIRE(current.Known());
  current.OnChange([&heard] { ++heard; });

  REQUIRE(store.nodes.Beat(store.n1));
  current.Refresh();
  REQUIRE(current.Fresh(Heartbeats::kNeeded));
  CHECK(heard == 0);

  store.Make();
  REQUIRE(test::Eventually([&] { return !current.Read().stale; }));
  CHECK(heard == 1);

  REQUIRE(store.nodes.SetDrained(store.n1, true));
  current.Refresh();
  REQUIRE(test::Eventually([&] { return heard == 2; }));
  CHECK(current.Last()->nodes.at(0).drained);

  REQUIRE(store.cluster.GetOrMake(kMeshEncryption, "1"));
  REQUIRE(current.Known());
  REQUIRE(current.Fresh());
  CHECK(heard == 3);
}

TEST_CASE("CurrentPicture: Fresh() refuses the rows of another cluster", "[host]") {
  NetworkTestStore store;
  Shared current(store);
  REQUIRE(current.Known());
  REQUIRE(store.cluster.Replace("id", "c1", "c2"));
  const auto refused = current.Fresh();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().message == "the database does not belong to cluster c1");
  REQUIRE(store.database.Execute("DELETE FROM cluster"));
  CHECK_FALSE(current.Fresh());
}

TEST_CASE("CurrentPicture: while the database is away, reads return the last picture", "[host]") {
  NetworkTestStore store;
  const InstanceId id = store.Make();
  Shared current(store);
  REQUIRE(current.Known());

  const bool frozen = GENERATE(false, true);
  CAPTURE(frozen);
  frozen ? SharedMariaDb().Freeze() : SharedMariaDb().Kill();
  std::this_thread::sleep_for(CurrentPicture::kMaxAge);
  // All reads return while the first call to the database still waits. If each of them waited for a
  // tenth of a second, that call would fail before their end.
  STATIC_REQUIRE(CurrentPicture::kPatience < 1500ms);
  for (auto left = test::kDeadline / 100ms; left > 0 && !current.away(); --left) {
    const Reading reading = current.Read();
    CHECK(reading.stale);
    CHECK(reading.picture->instances.contains(id));
  }
  CHECK_FALSE(current.away());
  frozen ? SharedMariaDb().Thaw() : SharedMariaDb().Start();
  CHECK(test::Eventually([&] {
    current.Tick();
    return !current.Read().stale;
  }));
}

}  // namespace
