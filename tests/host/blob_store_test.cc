// SPDX-License-Identifier: Apache-2.0
#include "node/store/images/blob_store.h"

#include "node/store/metadata.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace {

using namespace sf;
using namespace sf::test;

struct BlobTest : TestStore {
  BlobTest() {
    REQUIRE(artifacts.Request(web, kUrl, false, n1));
    REQUIRE(artifacts.RecordFetched(kUrl, BlobOf('a'), ""));
  }
  StoredBlob Only(store::BlobFilter filter = {}) {
    filter.with_users = true;
    const auto found = blobs.List(filter).value();
    REQUIRE(found.size() == 1);
    return found.front();
  }
  void Held(const NodeId& node, const store::HeldFiles& files) {
    REQUIRE(blobs.RecordHeld(node, [&] { return Result<store::HeldFiles>(files); }));
  }
};

TEST_CASE("BlobStore: a node has the files that it reported last, except those of missing blobs",
          "[host]") {
  BlobTest store;
  CHECK(store.Only().locations.empty());
  const std::string a(64, 'a');
  store.Held(store.n1, {{{a, {100}}, {std::string(64, 'f'), {5}}}, {}});
  CHECK(store.Only().locations.at(0).bytes == 100);
  store.Held(store.n1, {{{a, {101}}}, {}});
  CHECK(store.Only({.on = store.n1}).locations.at(0).bytes == 101);
  CHECK(store.blobs.List({.on = NodeId("n2")})->empty());
  store.Held(NodeId("gone"), {{{a, {100}}}, {}});
  CHECK(store.Only().locations.size() == 1);
  store.Held(store.n1, {});
  CHECK(store.Only().locations.empty());
}

TEST_CASE("BlobStore: a namespace sees the blobs of its own artifacts and of shared ones",
          "[host]") {
  BlobTest store;
  const NamespaceId other("other");
  CHECK(store.Only({.of = {store.web}}).references == 1);
  CHECK(store.blobs.List({.of = {other}, .or_shared = true})->empty());
  REQUIRE(store.artifacts.Request(kSystemNamespace, "http://x/shared", true, store.n1));
  REQUIRE(store.artifacts.RecordFetched("http://x/shared", BlobOf('a'), ""));
  CHECK(store.Only({.of = {other}, .or_shared = true}).references == 1);
  CHECK(store.blobs.List({.of = {other}})->empty());
  CHECK(store.Only({.sha512 = std::string(128, 'a')}).blob.sha256 == std::string(64, 'a'));
}

TEST_CASE("BlobStore: a namespace does not see who else uses an image", "[host]") {
  BlobTest store;
  const NamespaceId other("other");
  REQUIRE(store.namespaces.Create(other, std::nullopt));
  REQUIRE(store.artifacts.Request(other, "http://x/same", false, store.n1));
  REQUIRE(store.artifacts.RecordFetched("http://x/same", BlobOf('a'), ""));
  const std::string user = store.MakeBuilt(std::string(64, 'a')).value;
  CHECK(store.Only({.of = {store.web}}).instances == std::vector{user});
  CHECK(store.Only({.of = {other}}).instances.empty());
  const auto named = [&](const std::vector<NamespaceId>& reader) {
    const auto artifacts = store.artifacts.List({.visible_to = reader, .with_users = true}).value();
    REQUIRE(artifacts.size() == 1);
    return artifacts[0].versions.at(0).instances;
  };
  CHECK(named({store.web}) == std::vector{user});
  CHECK(named({other}).empty());
}

TEST_CASE("BlobStore: a file stored on two nodes is one blob with two locations", "[host]") {
  BlobTest store;
  const Blob given = BlobOf('b');
  const auto kept =
      Race(4, [&](int i) { return store.blobs.Store(NodeId(i % 2 == 0 ? "n1" : "n2"), given); });
  REQUIRE(Succeeded(kept) == 4);
  for (const auto& blob : kept) CHECK(blob->uuid == kept[0]->uuid);
  store.AddNode("n2", {1, 1, 1});
  const StoredBlob stored = store.Only({.uuid = kept[0]->uuid});
  CHECK(stored.blob.stored);
  CHECK(stored.blob.fetched_size == given.size);
  REQUIRE(stored.locations.size() == 2);
  CHECK(stored.locations[1].bytes == given.size);
  CHECK(store.Count("SELECT COUNT(*) FROM blob_locations WHERE file_sha256 = ?", given.sha256) ==
        2);
  std::vector<std::string> digests(150, std::string(64, 'f'));
  digests.push_back(given.sha256);
  CHECK(store.blobs.StoredAmong(digests).value() == std::set<std::string>{given.sha256});
}

TEST_CASE("BlobStore: the blob of an image becomes a stored one if a node stores its content",
          "[host]") {
  BlobTest store;
  const std::string a(64, 'a');
  store.Held(store.n1, {{{a, {100}}}, {}});
  store.AddNode("n2", {1, 1, 1});
  Blob given = BlobOf('a');
  given.size = 200;
  given.sha512 = "only known now";
  REQUIRE(store.blobs.Store(NodeId("n2"), given));
  const StoredBlob stored = store.Only();
  CHECK(stored.blob.stored);
  CHECK(stored.blob.size == 200);
  CHECK(stored.blob.sha512 == given.sha512);
  REQUIRE(stored.locations.size() == 1);
  CHECK(stored.locations[0].node == NodeId("n2"));
  // The qcow2 file that n1 made is no longer a file of this blob.
  store.Held(store.n1, {{{a, {100}}}, {}});
  CHECK(store.Only().locations.size() == 1);
  store.Held(store.n1, {{{a, {100}}}, {{a, {200, a}}}});
  CHECK(store.Only().locations.size() == 2);
  store.Held(NodeId("n2"), {});
  CHECK(store.Only().locations.size() == 1);
}

// The rows were once compared with an older list of files, so a blob that had just been stored had
// no location until the next round.
TEST_CASE("BlobStore: a blob that is stored while files are listed keeps its location", "[host]") {
  BlobTest store;
  const Blob given = BlobOf('b');
  REQUIRE(store.blobs.RecordHeld(store.n1, [&]() -> Result<store::HeldFiles> {
    REQUIRE(store.blobs.Store(store.n1, given));
    return store::HeldFiles{};
  }));
  CHECK(store.Only({.on = store.n1}).blob.sha256 == given.sha256);
}

TEST_CASE("BlobStore: metadata can be set and removed", "[host]") {
  BlobTest store;
  const BlobId id = store.Only().blob.uuid;
  REQUIRE(UpdateMetadata(store, sf::store::kBlobMetadata, id.value, "owner", "ops"));
  CHECK(store.Only({.uuid = id}).metadata == nlohmann::json({{"owner", "ops"}}));
  REQUIRE(UpdateMetadata(store, sf::store::kBlobMetadata, id.value, "owner", std::nullopt));
  CHECK(store.Only().metadata.empty());
}

TEST_CASE("BlobStore: metadata of schema 25 stays with the namespaces that had the blob",
          "[host]") {
  BlobTest store;
  const BlobId id = store.Only().blob.uuid;
  const nlohmann::json old = {{"os", "debian"}};
  REQUIRE(store.database.Execute("UPDATE blobs SET metadata = ?", old.dump()));
  const NamespaceId early("early"), late("late");
  for (const NamespaceId& name : {early, late}) {
    REQUIRE(store.database.Execute("UPDATE schema_steps SET applied_at = UNIX_TIMESTAMP(NOW(6))"));
    REQUIRE(store.namespaces.Create(name, {}));
    REQUIRE(
        store.artifacts.Publish({name, "label", "sf://label/x/y", id, false, Action::kLabelSet}));
  }
  const auto seen_by = [&](const NamespaceId& name) {
    return store.Only({.of = {name}, .reader = name}).metadata;
  };
  CHECK(seen_by(early) == old);
  CHECK(seen_by(late).empty());
  REQUIRE(UpdateBlobMetadata(store, id.value, early, old, "a", "b"));
  CHECK(seen_by(early) == nlohmann::json({{"os", "debian"}, {"a", "b"}}));
  CHECK(seen_by(store.web) == old);
}

TEST_CASE("BlobStore: what a thin snapshot depends on is kept for as long as it is there",
          "[host]") {
  BlobTest store;
  std::vector<Blob> chain;
  for (const char letter : {'b', 'c', 'd'}) {
    Blob blob = BlobOf(letter);
    if (!chain.empty()) blob.depends_on = chain.back().uuid;
    chain.push_back(store.blobs.Store(store.n1, blob).value());
    REQUIRE(store.blobs.Store(store.n1, chain.back()));  // again, as after a lost answer
  }
  const auto bases = store.blobs.BasesOf(chain[2].uuid).value();
  REQUIRE(bases.size() == 2);
  CHECK(bases[0].uuid == chain[1].uuid);
  CHECK(bases[0].depends_on == chain[0].uuid);
  CHECK(bases[1].uuid == chain[0].uuid);
  CHECK(store.Only({.uuid = chain[0].uuid}).references == 2);

  // Its owner can read all of them.
  REQUIRE(store.artifacts.Publish({.name_space = store.web,
                                   .type = "snapshot",
                                   .source_url = "sf://instance/x/vda",
                                   .blob = chain[2].uuid,
                                   .action = Action::kSnapshotStored}));
  CHECK(store.Only({.of = {store.web}, .uuid = chain[0].uuid}).blob.sha256 == chain[0].sha256);

  const auto left = [&] {
    REQUIRE(store.artifacts.Reap(-1, 100));
    return store.Count("SELECT COUNT(*) FROM blobs WHERE `stored`");
  };
  CHECK(left() == 3);
  REQUIRE(store.artifacts.Delete(
      store.artifacts.List({.source_url = "sf://instance/x/vda"})->at(0).uuid));
  // One file can go only after all that depend on it.
  for (std::size_t i = 0; i < chain.size(); ++i) left();
  CHECK(left() == 0);
}

}  // namespace
