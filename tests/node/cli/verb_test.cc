// SPDX-License-Identifier: Apache-2.0
#include "node/cli/args/verb.h"

#include <algorithm>
#include <fstream>
#include <set>

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::cli {
namespace {

using Catch::Matchers::Contains;
using nlohmann::json;

const Verb& Find(std::string_view noun, std::string_view verb) {
  for (const Noun& n : Nouns()) {
    for (const Verb& v : n.verbs) {
      if (n.name == noun && v.name == verb) return v;
    }
  }
  FAIL("no verb " << noun << " " << verb);
  std::abort();
}

json Body(std::string_view noun, std::string_view verb, const Arguments& given) {
  const auto body = BodyOf(Find(noun, verb), given);
  REQUIRE(body);
  return *body;
}

std::string PathOf(std::string_view name, const Arguments& given) {
  Verb verb = Find("instance", name);
  if (verb.adapt != nullptr) REQUIRE(verb.adapt(verb, given));
  const endpoints::Operation& endpoint = verb.calls.front();
  return client::PathOf(endpoint, NamesFor(endpoint, verb, given));
}

json Instance(Arguments given) {
  given.insert({{"name", {"web1"}}, {"cpus", {"1"}}, {"memory", {"256"}}, {"disk", {"8"}}});
  return Body("instance", "create", given);
}

std::string InstanceError(Arguments given) {
  given.insert({{"name", {"web1"}}, {"cpus", {"1"}}, {"memory", {"256"}}});
  const auto body = BodyOf(Find("instance", "create"), given);
  return body ? "no error" : body.error().message;
}

TEST_CASE("Verb: arguments become fields of the request's body") {
  CHECK(Body("instance", "list", {}).is_null());
  CHECK(Body("instance", "list", {{"all", {}}}) == json{{"all", true}});
  CHECK(Body("instance", "events", {{"instance", {"web1"}}, {"limit", {"5"}}}) ==
        json{{"limit", 5}});
  CHECK(Body("namespace", "add-key",
             {{"namespace", {"t"}}, {"keyname", {"k"}}, {"key", {"a long secret"}}}) ==
        json{{"key_name", "k"}, {"key", "a long secret"}, {"replace", false}});
  CHECK(Body("network", "create",
             {{"name", {"front"}}, {"netblock", {"10.0.0.0/24"}}, {"no-nat", {}}}) ==
        json{{"name", "front"},
             {"netblock", "10.0.0.0/24"},
             {"provide_dhcp", true},
             {"provide_dns", true},
             {"provide_nat", false}});
  CHECK(Body("namespace", "clean", {{"confirm", {}}}) == json{{"confirm", true}});
  CHECK_FALSE(BodyOf(Find("instance", "events"), {{"limit", {"five"}}}));
}

TEST_CASE("Verb: the values of tags and affinity are JSON, all others are text") {
  const auto value = [](const char* key, const char* text) {
    return Body("instance", "set-metadata", {{"key", {key}}, {"value", {text}}}).at("value");
  };
  CHECK(value("size", "7") == "7");
  CHECK(value("tags", R"(["web"])") == json{"web"});
  CHECK_FALSE(MetadataValue("affinity", "web"));
}

TEST_CASE("Verb: an argument in a path is escaped, so that it stays one part of it") {
  CHECK(PathOf("show", {{"instance", {"web1"}}}) == "/instances/web1");
  CHECK(PathOf("show", {{"instance", {"a/b?c#d e%"}}}) == "/instances/a%2Fb%3Fc%23d%20e%25");
  CHECK(PathOf("show", {{"instance", {".."}}}) == "/instances/%2E%2E");

  CHECK(PathOf("reboot", {{"instance", {"w"}}}) == "/instances/w/rebootsoft");
  CHECK(PathOf("reboot", {{"instance", {"w"}}, {"hard", {}}}) == "/instances/w/reboothard");
}

TEST_CASE("Verb: a disk has a size, a base, or both") {
  const json disks = Instance({{"disk", {"8@http://u@h/i.qcow2", "2"}},
                               {"diskspec", {"size=1,type=cdrom,base=http://h/c.iso"}}})["disk"];
  CHECK(disks ==
        json{{{"size", 8}, {"base", "http://u@h/i.qcow2"}, {"bus", nullptr}, {"type", "disk"}},
             {{"size", 2}, {"base", nullptr}, {"bus", nullptr}, {"type", "disk"}},
             {{"size", 1}, {"base", "http://h/c.iso"}, {"type", "cdrom"}}});
  CHECK(Instance({{"disk", {"1T@http://h/i"}}})["disk"][0]["size"] == 1024);
  const json whole = Instance({{"disk", {"http://u@h/i.qcow2", "label:gold"}}})["disk"];
  CHECK(whole[0]["base"] == "http://u@h/i.qcow2");
  CHECK(whole[0]["size"].is_null());
  CHECK(whole[1]["base"] == "label:gold");
  CHECK_THAT(InstanceError({{"disk", {"8x"}}}), Contains("disk size"));
  CHECK(Instance({{"disk", {"cirros"}}})["disk"][0]["base"] == "cirros");
  CHECK_THAT(InstanceError({{"diskspec", {"size"}}}),
             Contains("invalid --diskspec 'size': expected key=value"));
  CHECK_THAT(InstanceError({}), Contains("an instance requires a disk"));
}

TEST_CASE("Verb: networks are in the order --floated, --network, --networkspec") {
  const json networks = Instance(
      {{"network", {"front@10.0.0.20"}},
       {"floated", {"back"}},
       {"ports", {"22,53/udp"}},
       {"networkspec", {"network_uuid=dmz,float=True,open_ports=all,model=e1000"}}})["network"];
  CHECK(
      networks ==
      json{{{"network_uuid", "back"}, {"float", true}, {"open_ports", {22, "53/udp"}}},
           {{"network_uuid", "front"}, {"address", "10.0.0.20"}},
           {{"network_uuid", "dmz"}, {"float", true}, {"open_ports", "all"}, {"model", "e1000"}}});
}

TEST_CASE("Verb: the address in a network may follow a colon") {
  const json networks = Instance({{"network", {"front:10.0.0.20", "a:b"}}})["network"];
  CHECK(networks[0]["network_uuid"] == "front");
  CHECK(networks[0]["address"] == "10.0.0.20");
  CHECK(networks[1]["network_uuid"] == "a:b");
}

TEST_CASE("Verb: the other flags of `instance create`") {
  const test::TestDirectory directory;
  const std::string path = directory / "file";
  std::ofstream(path) << "#!/bin/sh\n";
  const json body = Instance({{"userdata", {path}},
                              {"sshkey", {path}},
                              {"videospec", {"model=qxl,memory=1024"}},
                              {"metadata", {"a=b=c", R"(tags=["x"])"}},
                              {"side-channel", {"one", "two"}},
                              {"placement", {"n2"}},
                              {"uefi", {}}});
  CHECK(body["user_data"] == "IyEvYmluL3NoCg==");
  CHECK(body["ssh_key"] == "#!/bin/sh\n");
  CHECK(body["video"] == json{{"model", "qxl"}, {"memory", 1024}});
  CHECK(body["metadata"] == json{{"a", "b=c"}, {"tags", {"x"}}});
  CHECK(body["side_channels"] == json{"one", "two"});
  CHECK(body["placed_on"] == "n2");
  CHECK(body["uefi"] == true);
  CHECK_FALSE(body.contains("secure_boot"));

  // The node has the defaults.
  const json plain = Instance({});
  CHECK(plain["user_data"].is_null());
  CHECK_FALSE(plain.contains("video"));
  CHECK_FALSE(plain.contains("side_channels"));
  CHECK_FALSE(plain.contains("placed_on"));
  CHECK_THAT(InstanceError({{"disk", {"1"}}, {"sshkey", {"/none"}}}),
             Contains("cannot read /none"));
}

TEST_CASE("Verb: an instance with little memory needs --force") {
  Arguments given = {{"name", {"w"}}, {"cpus", {"1"}}, {"memory", {"64"}}, {"disk", {"1"}}};
  CHECK_FALSE(BodyOf(Find("instance", "create"), given));
  given["memory"] = {"2G"};
  CHECK(BodyOf(Find("instance", "create"), given)->at("memory") == 2048);
  given["memory"] = {"64"};
  given["force"] = {};
  CHECK(BodyOf(Find("instance", "create"), given));
}

TEST_CASE("Verb: only verbs that need just an object and show nothing accept several") {
  CHECK(Find("instance", "delete").TakesSeveral());
  CHECK(Find("instance", "reboot").TakesSeveral());
  CHECK(Find("network", "delete").TakesSeveral());
  CHECK_FALSE(Find("instance", "show").TakesSeveral());
  CHECK_FALSE(Find("instance", "delete-all").TakesSeveral());
  CHECK_FALSE(Find("instance", "set-metadata").TakesSeveral());
}

TEST_CASE("Verb: a number may end in .0, and a size may have a unit") {
  int numbers = 0;
  for (const Noun& noun : Nouns()) {
    for (const Verb& verb : noun.verbs) {
      for (const Parameter& number : verb.parameters) {
        if (number.type != Type::kNumber && number.type != Type::kMegabytes) continue;
        INFO(noun.name << " " << verb.name << " " << number.name);
        Arguments given = {{"disk", {"8"}}};
        for (const Parameter& other : verb.parameters) {
          if (other.IsRequired()) given[other.Key()] = {"1024"};
        }
        given[number.Key()] = {"1024"};
        const json plain = BodyOf(verb, given).value();
        given[number.Key()] = {"1024.0"};
        CHECK(BodyOf(verb, given).value() == plain);
        ++numbers;
        if (number.type != Type::kMegabytes) continue;
        for (const char* typed : {"1G", "1024M", "1 GiB", "1.0g"}) {
          given[number.Key()] = {typed};
          CHECK(BodyOf(verb, given).value() == plain);
        }
      }
    }
  }
  CHECK(numbers >= 6);
}

TEST_CASE("Verb: a time may have a unit") {
  CHECK(Seconds("t", "90").value() == 90);
  CHECK(Seconds("t", "90s").value() == 90);
  CHECK(Seconds("t", "30m").value() == 1800);
  CHECK(Seconds("t", "2h").value() == 7200);
  CHECK(Seconds("t", "7d").value() == 604800);
  CHECK(Seconds("t", "1h30m").value() == 5400);
  CHECK(Seconds("t", "1.1 hours").value() == 3960);
  for (const char* const wrong : {"", "h", "0", "-1h", "1.5s", "1h30", "2y", "1M", "5ms"}) {
    CAPTURE(wrong);
    CHECK_FALSE(Seconds("t", wrong));
  }
  CHECK(Body("instance", "delete-after", {{"time", {"never"}}}) == json{{"delete_after", nullptr}});
}

TEST_CASE("Verb: limits have units, and can be removed") {
  const json body =
      Body("namespace", "limit", {{"cpus", {"none"}}, {"memory", {"64G"}}, {"disk", {"1T"}}});
  CHECK(body == json{{"cpus", nullptr}, {"memory", 65536}, {"disk", 1024}});
  CHECK_FALSE(BodyOf(Find("namespace", "limit"), {}));
}

TEST_CASE("Verb: each one has help, an example, and the parameters in its path") {
  for (const Noun& noun : Nouns()) {
    std::set<std::string_view> verbs;
    for (const Verb& verb : noun.verbs) {
      INFO(noun.name << " " << verb.name);
      CHECK(verbs.insert(verb.name).second);
      CHECK(!verb.help.empty());
      CHECK_THAT(std::string(verb.example), Contains(std::string(verb.name)));
      std::set<std::string> keys;
      for (const Parameter& parameter : verb.parameters) {
        CHECK(!parameter.help.empty());
        CHECK(keys.insert(parameter.Key()).second);
      }
      if (verb.run != nullptr) continue;
      CHECK(std::ssize(NamesFor(verb.calls.front(), verb, {})) ==
            std::ranges::count(verb.calls.front().path, '{'));
    }
  }
}

}  // namespace
}  // namespace sf::cli
