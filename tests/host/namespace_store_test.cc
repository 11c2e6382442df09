// SPDX-License-Identifier: Apache-2.0
#include "node/store/access/namespace_store.h"

#include "node/store/metadata.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace {

using namespace sf;
using namespace sf::test;

const NamespaceId kLab{"lab"};
const NamespaceKey kKey{"deploy", "$argon2id$'hash'", "0123456789abcdef0123456789abcdef"};

TEST_CASE("GrantStore: the reaper keeps an ended grant while it leads to a live one", "[host]") {
  TestStore store;
  constexpr int kLinks = 150;  // A search needs several batches for them.
  REQUIRE(store.namespaces.PutKey(store.web, {"ann", "hash", "ann"}));
  for (int i = 0; i < kLinks; ++i) {
    const std::string link = fmt::format("link{}", i);
    REQUIRE(store.namespaces.PutKey(store.web, {link, "hash", link}, {store.web, "ann", "ann"}));
    REQUIRE(store.namespaces.PutKey(store.web, {"of-" + link, "hash", "of-" + link},
                                    {store.web, link, link}));
    REQUIRE(store.namespaces.DeleteKey(store.web, link));
  }
  const auto reap = [&store] { return store.grants.Reap(/*age_s=*/-1, 1000).value(); };
  CHECK(reap() == 0);
  CHECK(store.grants.FindGrantsOf(store.web, "ann", NamespaceScope::All())->keys.size() == kLinks);
  REQUIRE(store.namespaces.Delete(store.web));
  CHECK(reap() == kLinks);
  CHECK(reap() == kLinks);
  CHECK(reap() == 1);
}

TEST_CASE("NamespaceStore: a name is unique, and free again after deletion", "[host]") {
  TestStore store;
  const auto made = Race(8, [&](int) { return store.namespaces.Create(kLab, kKey); });
  CHECK(Succeeded(made) == 1);
  for (const auto& result : made) {
    if (!result) CHECK(result.error().code == Code::kConflict);
  }
  REQUIRE(store.namespaces.Create(NamespaceId("Lab"), std::nullopt));
  REQUIRE(UpdateMetadata(store, sf::store::kNamespaceMetadata, kLab.value, "old", 1));
  REQUIRE(store.namespaces.Delete(kLab));
  CHECK(store.namespaces.Delete(kLab).error().code == Code::kNotFound);
  CHECK(store.namespaces.Find(kLab)->state == "deleted");
  CHECK(store.namespaces.Keys(kLab).error().code == Code::kNotFound);
  CHECK(store.namespaces.PutKey(kLab, kKey).error().code == Code::kNotFound);
  REQUIRE(store.database.Execute("UPDATE namespaces SET updated_at = updated_at - 11"));
  CHECK(store.namespaces.Find(kLab).error().code == Code::kNotFound);

  REQUIRE(store.namespaces.Create(kLab, std::nullopt));
  const Namespace anew = store.namespaces.Find(kLab).value();
  CHECK(anew.state == "created");
  CHECK(anew.key_names.empty());
  CHECK(anew.metadata.empty());
}

TEST_CASE("NamespaceStore: keys are added, replaced and deleted", "[host]") {
  TestStore store;
  REQUIRE(store.namespaces.Create(kLab, kKey));
  REQUIRE(store.namespaces.PutKey(kLab, {"another", "hash", "nonce"}));
  REQUIRE(store.namespaces.PutKey(kLab, {"deploy", "new hash", "new nonce"}));
  CHECK(store.namespaces.Find(kLab)->key_names == std::vector<std::string>{"another", "deploy"});
  const auto keys = store.namespaces.Keys(kLab).value();
  REQUIRE(keys.size() == 2);
  CHECK(keys[1].hash == "new hash");
  CHECK(keys[1].nonce == "new nonce");
  REQUIRE(store.namespaces.DeleteKey(kLab, "deploy"));
  CHECK(store.namespaces.DeleteKey(kLab, "deploy").error().code == Code::kNotFound);
  CHECK(store.namespaces.Keys(kLab)->size() == 1);
  CHECK(store.namespaces.Keys(NamespaceId("none")).error().code == Code::kNotFound);
}

TEST_CASE("NamespaceStore: trust is recorded once, and ends with either namespace", "[host]") {
  TestStore store;
  const NamespaceId ops("ops");
  CHECK(store.namespaces.Trust(store.web, ops).error().code == Code::kNotFound);
  REQUIRE(store.namespaces.Create(ops, std::nullopt));
  REQUIRE(store.namespaces.Trust(store.web, ops));
  const auto version = store.namespaces.Find(store.web)->version;
  REQUIRE(store.namespaces.Trust(store.web, ops));
  CHECK(store.namespaces.Find(store.web)->version == version);
  CHECK(store.namespaces.Find(store.web)->trusted == std::vector{ops});
  CHECK(store.namespaces.Find(ops)->trusted.empty());
  CHECK(store.namespaces.TrustedBy()->at(ops) == std::set{store.web});
  CHECK(store.namespaces.EndTrust(ops, store.web).error().code == Code::kNotFound);
  REQUIRE(store.namespaces.EndTrust(store.web, ops));
  CHECK(store.namespaces.EndTrust(store.web, ops).error().code == Code::kNotFound);

  // A new namespace with an old name does not inherit any trust.
  for (const NamespaceId& gone : {ops, store.web}) {
    REQUIRE(store.namespaces.Trust(store.web, ops));
    REQUIRE(store.namespaces.Delete(gone));
    REQUIRE(store.namespaces.Create(gone, std::nullopt));
    CHECK(store.namespaces.TrustedBy()->empty());
  }
}

TEST_CASE("NamespaceStore: concurrent writers of metadata all succeed", "[host]") {
  TestStore store;
  const auto written = Race(8, [&](int i) {
    return UpdateMetadata(store, sf::store::kNamespaceMetadata, store.web.value,
                          fmt::format("key{}", i), i);
  });
  CHECK(Succeeded(written) == 8);
  CHECK(store.namespaces.Find(store.web)->metadata.size() == 8);
}

TEST_CASE("NamespaceStore: a lost instance uses nothing after its namespace was deleted",
          "[host]") {
  TestStore store;
  const InstanceId lost = store.MakeBuilt();
  REQUIRE(store.database.Execute(
      "UPDATE instances SET state = 'error', lost_from = 'created' WHERE uuid = ?", lost));
  CHECK(store.nodes.Find(store.n1)->used.cpus == 1);
  REQUIRE(store.namespaces.Delete(store.web));
  REQUIRE(store.instances.Deleted(lost));
  CHECK(store.nodes.Find(store.n1)->used.cpus == 0);
}

TEST_CASE("NamespaceStore: a namespace with instances cannot be deleted", "[host]") {
  TestStore store;
  const InstanceId id = store.MakeBuilt();
  CHECK(store.namespaces.Delete(store.web).error().code == Code::kConflict);
  REQUIRE(store.instances.RequestDelete(id));
  CHECK(store.namespaces.Delete(store.web).error().code == Code::kConflict);
  REQUIRE(store.instances.Deleted(id));
  CHECK(store.namespaces.Delete(store.web));
  CHECK(store.namespaces.List()->size() == 1);
  CHECK(store.namespaces.List()->at(0).name == kSystemNamespace);
  CHECK(store.namespaces.List({kSystemNamespace, NamespaceId("other")})->size() == 1);
  CHECK(store.namespaces.List({NamespaceId("other")})->empty());
}

TEST_CASE("NamespaceStore: a new namespace has nothing of an earlier one with its name", "[host]") {
  TestStore store;
  const InstanceId deleted = store.MakeBuilt(), failed = store.Make();
  REQUIRE(store.instances.RequestDelete(deleted));
  REQUIRE(store.instances.Deleted(deleted));
  REQUIRE(store.instances.Fail(failed, "broken"));
  REQUIRE(store.namespaces.Delete(store.web));
  const store::InstanceFilter all{.name_space = store.web, .with_deleted = true};
  CHECK(store.instances.List(all)->size() == 2);
  REQUIRE(store.namespaces.Create(store.web, std::nullopt));
  CHECK(store.instances.List(all)->empty());
  CHECK(store.State(deleted) == InstanceState::kDeleted);  // for those who wait
  REQUIRE(store.instances.Deleted(failed));
}

// Failed instances once stayed with their ports, and versions kept their blobs for ever.
TEST_CASE("NamespaceStore: nothing of a deleted namespace is left", "[host]") {
  TestStore store;
  const InstanceId failed = store.Make();
  REQUIRE(store.instances.Fail(failed, "broken"));
  REQUIRE(store.artifacts.RecordFetched(store.kUrl, BlobOf('a'), ""));
  REQUIRE(store.namespaces.Delete(store.web));
  CHECK(store.artifacts.List({})->empty());
  CHECK(store.State(failed) == InstanceState::kDeleteWait);
  REQUIRE(store.instances.Deleted(failed));
  REQUIRE(store.instances.Reap(-1, 9));
  REQUIRE(store.artifacts.Reap(-1, 9));
  REQUIRE(store.namespaces.Reap(-1));
  for (const char* table : {"instances", "instance_disks", "ports", "artifacts",
                            "artifact_versions", "blobs", "namespace_keys"}) {
    INFO(table);
    CHECK(store.Count(fmt::format("SELECT COUNT(*) FROM {}", table)) == 0);
  }
  CHECK(store.namespaces.Find(store.web).error().code == Code::kNotFound);
}

TEST_CASE(
    "NamespaceStore: only one succeeds of a deletion and a concurrent create in the namespace",
    "[host]") {
  TestStore store;
  for (int round = 0; round < 20; ++round) {
    const NamespaceId name(fmt::format("race{}", round));
    REQUIRE(store.namespaces.Create(name, std::nullopt));
    Instance wanted = store.Wanted();
    wanted.spec.name_space = name;
    const auto results = Race(2, [&](int i) -> Result<void> {
      if (i == 0) return store.namespaces.Delete(name);
      TRY(store.Record(wanted));
      return {};
    });
    CHECK(Succeeded(results) == 1);
    CHECK(store.artifacts.List({.visible_to = {name}})->size() == (results[1] ? 1 : 0));
  }
}

}  // namespace
