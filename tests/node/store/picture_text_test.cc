// SPDX-License-Identifier: Apache-2.0
#include "node/store/cache/picture_text.h"

#include <random>

#include "node/base/file.h"
#include "node/store/cache/node_use.h"
#include "node/store/cache/picture_file.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace {

using namespace sf;
using namespace sf::store;

Picture Everything() {
  Instance instance;
  instance.uuid = InstanceId("i1");
  instance.spec.name = "box";
  instance.spec.name_space = NamespaceId("web");
  instance.spec.memory_mb = 64;
  instance.spec.disks = {{"http://a.example/x", {}, 2, "disk"}};
  instance.metadata = {{"colour", "blue"}};
  instance.disks = {
      {"vda", "virtio", "disk", 2, "http://a.example/x", ArtifactId("a"), BlobId("b")}};
  Interface& nic = instance.interfaces.emplace_back();
  nic.uuid = InterfaceId("f1");
  nic.network = NetworkId("n1");
  nic.instance = instance.uuid;
  nic.mac = "02:00:00:00:00:01";
  nic.ipv4 = "10.0.0.2";
  nic.model = "virtio";
  nic.version = 3;
  nic.published = {{443, 8443}, {80, 80, false, Sources::Only({"192.0.2.0/24"})}};
  nic.floating_from = Sources::Only({"198.51.100.7/32"});
  nic.open_ports = {{.port = 22}, {53, Protocol::kUdp}};
  instance.node = NodeId("h1");
  instance.state = InstanceState::kError;
  instance.lost_from = InstanceState::kCreated;
  instance.error_message = "\xff is no UTF-8";
  instance.agent = {"ready", 1700000000.25, 1200};
  instance.created_at = 1700000000.123456;
  instance.delete_at = 1700003600.5;
  Network network;
  network.uuid = NetworkId("n1");
  network.netblock = Netblock::Parse("10.0.0.0/24").value();
  network.vni = 77;
  network.isolated = true;
  network.routed = {"192.0.2.7", "192.0.2.9"};
  network.dns_records = {{"db.internal", IpAddress::Parse("10.0.0.9").value()}};
  network.state = NetworkState::kDeleteWait;
  Picture picture;
  picture.as_of = 1700000001.5;
  picture.instances[instance.uuid] = std::make_shared<const Kept<Instance>>(instance);
  picture.networks[network.uuid] = std::make_shared<const Kept<Network>>(network);
  picture.keys[NamespaceId("web")] = {{"deploy", "hash", "nonce"},
                                      {"look", "hash", "nonce", /*read_only=*/true, 1700000000}};
  picture.keys[NamespaceId("empty")] = {};
  picture.trusted_by[NamespaceId("web")] = {NamespaceId("empty"), NamespaceId("lab")};
  NodeRecord node;
  node.name = NodeId("h1");
  node.ip = "192.0.2.1";
  node.limit = {1, 2, 3};
  picture.nodes = {node};
  CountUse(picture);
  return picture;
}

TEST_CASE("Picture: a picture is complete when it is read back") {
  const std::string text = ToText(Everything());
  const Picture back = ParsePicture(text).value();
  CHECK(ToText(back) == text);
  const Instance& instance = *back.instances.at(InstanceId("i1"));
  CHECK(instance.spec.disks.at(0).size_gb == 2);
  CHECK_FALSE(instance.spec.disks.at(0).bus);
  CHECK(instance.lost_from == InstanceState::kCreated);
  CHECK(instance.interfaces.at(0).ipv4 == "10.0.0.2");
  CHECK(instance.interfaces.at(0).published ==
        std::vector<PublishedPort>{{443, 8443}, {80, 80, false, Sources::Only({"192.0.2.0/24"})}});
  CHECK(instance.interfaces.at(0).floating_from == Sources::Only({"198.51.100.7/32"}));
  CHECK(back.networks.at(NetworkId("n1"))->isolated);
  CHECK(instance.interfaces.at(0).open_ports == AdmittedPorts{{.port = 22}, {53, Protocol::kUdp}});
  CHECK(instance.agent == AgentFacts{"ready", 1700000000.25, 1200});
  CHECK(instance.created_at == 1700000000.123456);
  CHECK(back.networks.at(NetworkId("n1"))->vni == 77);
  CHECK(back.networks.at(NetworkId("n1"))->routed.at(1) == "192.0.2.9");
  CHECK(back.networks.at(NetworkId("n1"))->dns_records ==
        Everything().networks.at(NetworkId("n1"))->dns_records);
  CHECK(back.FindKey(NamespaceId("web"), "deploy")->nonce == "nonce");
  CHECK(back.FindKey(NamespaceId("web"), "look")->expires_at == 1700000000);
  CHECK(back.FindKey(NamespaceId("web"), "other") == nullptr);
  CHECK(back.keys.size() == 2);
  CHECK(back.trusted_by.at(NamespaceId("web")).contains(NamespaceId("lab")));
  CHECK(back.nodes.at(0).limit.disk_gb == 3);
}

TEST_CASE("Picture: a damaged text is refused, wherever the damage is") {
  const std::string text = ToText(Everything());
  for (std::size_t i = 0; i < text.size(); ++i) {
    std::string damaged = text;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    CAPTURE(i);
    REQUIRE(ParsePicture(damaged).error().code == Code::kCorrupt);
    REQUIRE_FALSE(ParsePicture(text.substr(0, i)));
  }
}

TEST_CASE("Picture: the text of a record is made once") {
  int made = 0;
  const auto make = [&](const Network& network) { return network.name + std::to_string(++made); };
  Network network;
  network.name = "front";
  const Kept<Network> kept(network);
  CHECK(kept.Text(make) == "front1");
  CHECK(kept.Text(make) == "front1");
}

/// Adds, replaces or removes an instance, and sometimes changes a key.
Picture ChangedAtRandom(const Picture& before, std::minstd_rand& random) {
  Picture picture = before;
  Instance instance = *Everything().instances.begin()->second;
  instance.uuid = InstanceId(fmt::format("i{}", random() % 20));
  instance.version = static_cast<std::int64_t>(++picture.changes);
  picture.instances[instance.uuid] = std::make_shared<const Kept<Instance>>(instance);
  picture.instances.erase(InstanceId(fmt::format("i{}", random() % 40)));
  if (random() % 5 == 0)
    picture.keys[NamespaceId("web")] = {{"k", "hash", std::to_string(random())}};
  CountUse(picture);
  return picture;
}

TEST_CASE("Picture: a cut last change is ignored, but damage before it is refused") {
  const Picture first = Everything();
  Picture second = first;
  second.networks.erase(NetworkId("n1"));
  const std::string whole = ToText(first), change = ChangesToText(first, second);
  CHECK(ToText(ParsePicture(whole + change).value()) == ToText(second));
  for (std::size_t size = 0; size < change.size(); ++size)
    REQUIRE(ParsePicture(whole + change.substr(0, size))->networks.size() == 1);
  CHECK(ParsePicture(whole + "x" + change.substr(1) + change).error().code == Code::kCorrupt);
}

TEST_CASE("Picture: heartbeats and use alone do not append the nodes") {
  const Picture first = Everything();
  Picture second = first;
  Instance added = *first.instances.begin()->second;
  added.uuid = InstanceId("i2");
  added.state = InstanceState::kCreated;
  added.spec.cpus = 3;
  second.instances[added.uuid] = std::make_shared<const Kept<Instance>>(added);
  CountUse(second);
  second.nodes[0].last_seen += 10;
  second.nodes[0].silent_for += 1;
  const auto read_back = [&] {
    return ParsePicture(ToText(first) + ChangesToText(first, second)).value().nodes.at(0);
  };
  CHECK(!ChangesToText(first, second).contains("\"nodes\""));
  CHECK(read_back().used.cpus == first.nodes[0].used.cpus + 3);
  SECTION("but silence does") {
    second.nodes[0].silent_for = kMaxNodeSilence + 1;
    CHECK(read_back().silent_for > kMaxNodeSilence);
  }
  SECTION("and so does any other field") {
    second.nodes[0].zone = "cellar";
    CHECK(read_back().zone == "cellar");
  }
}

TEST_CASE("PictureFile: always has the last picture, and stays small") {
  const test::TestDirectory folder;
  const auto path = folder.path() / "picture.json";
  std::minstd_rand random(1);
  PictureFile file(folder.path());
  Picture picture = Everything();
  for (int step = 0; step < 40; ++step) {
    if (step == 7) std::filesystem::resize_file(path, std::filesystem::file_size(path) - 3);
    if (step == 9) std::filesystem::remove(path);
    picture = ChangedAtRandom(picture, random);
    REQUIRE(file.Save(picture));
    const std::string text = ToText(picture);
    REQUIRE(ToText(RecallPicture(folder.path())) == text);
    REQUIRE(std::filesystem::file_size(path) < 3 * text.size());
  }
}

}  // namespace
