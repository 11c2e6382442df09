// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/images/blob_copier.h"

#include <map>
#include <set>
#include <thread>

#include "images/digest.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::reconcile {
namespace {

/// Nodes that have files, and how each answers a request.
struct Peers {
  struct Peer {
    std::string bytes = {};
    std::optional<Error> error = {};  ///< after its bytes
    bool reachable = true;
    std::vector<NodeId> receivers = {};
  };
  std::map<NodeId, Peer> peers;
  std::vector<NodeId> asked;
  Metrics metrics;
  images::ArrivingFiles arriving;
  test::TestDirectory directory;
  BlobCopier copier{
      {.can_reach = [this](const NodeId& node) { return peers.at(node).reachable; },
       .read = [this](const NodeId& node, const BlobId&, std::uint64_t, const BlobPeers::Sink& sink,
                      std::vector<NodeId>& receivers, const std::stop_token&) -> Result<void> {
         asked.push_back(node);
         const Peer& peer = peers.at(node);
         receivers = peer.receivers;
         TRY(sink(peer.bytes));
         if (peer.error) return std::unexpected(*peer.error);
         return {};
       }},
      arriving,
      metrics};

  /// All of them are known to have `content`.
  Result<BlobLocation> Copy(const std::string& content) {
    std::vector<BlobLocation> holders;
    for (const auto& [node, peer] : peers) {
      holders.push_back({node, static_cast<std::int64_t>(content.size()), images::Sha256(content)});
    }
    return copier.Copy(BlobId("b"), holders, directory / "copy", {}, {});
  }
  bool Says(const std::string& line) const { return metrics.Text().contains(line); }
};

const NodeId n1("n1"), n2("n2"), n3("n3");

TEST_CASE("BlobCopier: if a node breaks off or sends wrong bytes, the next one is asked") {
  Peers scene;
  scene.peers = {{n1, {"con", Error{Code::kUnavailable, "it broke off"}}},
                 {n2, {"c0ntent"}},
                 {n3, {"content"}}};
  for (int i = 0; i < 20; ++i) {
    const auto copied = scene.Copy("content");
    REQUIRE(copied);
    CHECK(copied->node == n3);
    CHECK(test::ReadFile(scene.directory / "copy") == "content");
  }
  CHECK(scene.Says("blob_copies_total 20"));
  CHECK_FALSE(scene.Says("blob_copy_failures_total{reason=\"corrupt\"} 0"));
}

TEST_CASE("BlobCopier: the nodes are asked in random order") {
  Peers scene;
  scene.peers = {{n1, {"content"}}, {n2, {"content"}}, {n3, {"content"}}};
  std::set<NodeId> first;
  for (int i = 0; i < 100 && first.size() < 3; ++i) first.insert(scene.Copy("content")->node);
  CHECK(first.size() == 3);
}

TEST_CASE("BlobCopier: kNotReady if a node that has the file is busy") {
  Peers scene;
  scene.peers = {{n1, {"", Error{Code::kNotReady, "busy"}}},
                 {n2, {"", Error{Code::kUnavailable, "away"}}}};
  CHECK(scene.Copy("content").error().code == Code::kNotReady);
}

TEST_CASE("BlobCopier: a node that is getting the file passes it on") {
  Peers scene;
  const Error busy{Code::kNotReady, "busy"};
  scene.peers = {{n1, {"", busy, true, {n2}}}, {n2, {"", busy, true, {n3, n1}}}, {n3, {"content"}}};
  const auto copied = scene.copier.Copy(BlobId("b"), {{n1, 7, images::Sha256("content")}},
                                        scene.directory / "copy", {}, {});
  REQUIRE(copied);
  CHECK(copied->node == n3);
  CHECK(scene.asked == std::vector{n1, n2, n3});
}

TEST_CASE("BlobCopier: others can read a file while it arrives") {
  Peers scene;
  std::string early;
  std::jthread reader;
  BlobCopier copier(
      {.can_reach = [](const NodeId&) { return true; },
       .read = [&](const NodeId&, const BlobId& blob, std::uint64_t, const BlobPeers::Sink& sink,
                   std::vector<NodeId>&, const std::stop_token&) -> Result<void> {
         const auto file = scene.arriving.Find(blob.value);
         REQUIRE(file);
         CHECK(file->bytes == 7);
         reader = std::jthread([&early, file] {
           (void)file->growing.Read(
               file->file,
               [&early](std::string_view bytes) -> Result<void> {
                 early += bytes;
                 return {};
               },
               [] {});
         });
         TRY(sink("con"));
         return sink("tent");
       }},
      scene.arriving, scene.metrics);
  REQUIRE(copier.Copy(BlobId("b"), {{n1, 7, images::Sha256("content")}}, scene.directory / "copy",
                      {}, {}));
  reader.join();
  CHECK(early == "content");
  CHECK_FALSE(scene.arriving.Find("b"));
}

TEST_CASE("BlobCopier: an error names each node with its error") {
  Peers scene;
  scene.peers = {{n1, {"", Error{Code::kUnavailable, "no route"}}}, {n2, {"content", {}, false}}};
  const Error error = scene.Copy("content").error();
  CHECK(error.code == Code::kUnavailable);
  CHECK(error.message == "no node could provide blob b; node n1: no route");
  CHECK(scene.asked == std::vector{n1});
  scene.peers.at(n1).reachable = false;
  CHECK(scene.Copy("content").error().message == "blob b is on n1, n2 (unavailable)");
  scene.peers.clear();
  CHECK(scene.Copy("content").error().message == "blob b is on no node");
}

}  // namespace
}  // namespace sf::reconcile
