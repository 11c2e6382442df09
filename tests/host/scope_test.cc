// SPDX-License-Identifier: Apache-2.0
// Each filter of the store that takes a scope selects all, some or nothing.
#include "node/model/scope.h"

#include "tests/catch.h"
#include "tests/host/test_networks.h"

namespace sf::test {
namespace {

TEST_CASE("Scope: an empty one selects no namespace and no grant", "[host]") {
  TestStore store;
  CHECK(store.namespaces.List(NamespaceScope::All())->size() == 2);
  CHECK(store.namespaces.List({store.web})->size() == 1);
  CHECK(store.namespaces.List(NamespaceScope())->empty());

  REQUIRE(store.namespaces.PutKey(store.web, {"first", "hash", "1"}));
  REQUIRE(store.namespaces.PutKey(store.web, {"second", "hash", "2"}, {store.web, "first", "1"}));
  const auto granted = [&](const NamespaceScope& scope) {
    return store.grants.FindGrantsOf(store.web, "first", scope).value().keys.size();
  };
  CHECK(granted(NamespaceScope::All()) == 1);
  CHECK(granted({store.web}) == 1);
  CHECK(granted({}) == 0);
}

TEST_CASE("Scope: an empty one selects no artifact and no blob, not even a shared one", "[host]") {
  TestStore store;
  REQUIRE(store.artifacts.Request(store.web, "http://x/own", false, store.n1));
  REQUIRE(store.artifacts.RecordFetched("http://x/own", BlobOf('a'), ""));
  REQUIRE(store.artifacts.Request(kSystemNamespace, "http://x/shared", true, store.n1));
  REQUIRE(store.artifacts.RecordFetched("http://x/shared", BlobOf('b'), ""));
  const auto seen_by = [&](const NamespaceScope& scope) {
    return std::pair(
        store.artifacts.List({.visible_to = scope, .with_users = true}).value().size(),
        store.blobs.List({.of = scope, .or_shared = true, .with_users = true}).value().size());
  };
  using Counts = std::pair<std::size_t, std::size_t>;
  CHECK(seen_by(NamespaceScope::All()) == Counts(2, 2));
  CHECK(seen_by({store.web}) == Counts(2, 2));
  CHECK(seen_by({NamespaceId("other")}) == Counts(1, 1));
  CHECK(seen_by({}) == Counts(0, 0));

  CHECK(store.blobs.List({.among = {store.blobs.List({})->at(0).blob.uuid}})->size() == 1);
  CHECK(store.blobs.List({.among = {}})->empty());
}

TEST_CASE("Scope: an empty one records a download for no artifact", "[host]") {
  TestStore store;
  const BlobId blob = store.blobs.Store(store.n1, BlobOf('a')).value().uuid;
  REQUIRE(store.artifacts.Publish(
      {store.web, "label", "sf://label/web/x", blob, false, Action::kLabelSet}));
  const auto downloads_after = [&](const NamespaceScope& scope) {
    REQUIRE(store.artifacts.RecordDownload(blob, scope, /*is_part=*/false));
    return store.Count("SELECT COUNT(*) FROM events WHERE message LIKE '% downloaded'");
  };
  CHECK(downloads_after({}) == 0);
  CHECK(downloads_after({store.web}) == 1);
}

TEST_CASE("Scope: an empty one selects no instance and no network, also in the cache", "[host]") {
  NetworkTestStore store;
  const InstanceId instance = store.Make();
  const NetworkId network = store.MakeNetwork();
  store.Make();
  store.MakeNetwork("10.0.1.0/24");
  const store::Picture rows = store.Rows();
  const auto count = [&](const auto& table, const auto& filter) {
    const std::size_t stored = table.List(filter).value().size();
    CHECK(rows.List(filter).size() == stored);
    return stored;
  };
  CHECK(count(store.instances, store::InstanceFilter()) == 2);
  CHECK(count(store.instances, store::InstanceFilter{.among = {instance}}) == 1);
  CHECK(count(store.instances, store::InstanceFilter{.among = {}}) == 0);
  CHECK(count(store.networks, store::NetworkFilter{.name_space = store.web}) == 2);
  CHECK(count(store.networks, store::NetworkFilter{.among = {network}}) == 1);
  CHECK(count(store.networks, store::NetworkFilter{.among = {}}) == 0);
}

}  // namespace
}  // namespace sf::test
