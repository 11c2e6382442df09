// SPDX-License-Identifier: Apache-2.0
#include "images/config_drive.h"

#include <fmt/ranges.h>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/process/child_process.h"
#include "tests/catch.h"
#include "tests/images/test_images.h"

namespace sf::images {
namespace {

using nlohmann::json;
using namespace std::string_literals;

/// A config drive that is read back by another program.
struct Drive {
  test::TestDirectory directory;

  explicit Drive(const ConfigDriveSpec& spec) {
    REQUIRE(WriteConfigDrive(directory / "drive.iso", spec));
  }
  std::string Read(const std::string& name, const std::string& version = "latest") const {
    const auto text = RunChild({"isoinfo", "-R", "-i", (directory / "drive.iso").string(), "-x",
                                "/openstack/" + version + "/" + name},
                               {.output = 4 << 20});
    REQUIRE(text);
    return *text;
  }
  std::string List() const {
    return *RunChild({"isoinfo", "-R", "-f", "-i", (directory / "drive.iso").string()}, {});
  }
};

ConfigDriveSpec Spec() {
  ConfigDriveSpec spec;
  spec.uuid = InstanceId("5b1c6d3e-0000-4000-8000-000000000001");
  spec.name = "web1";
  spec.hostname = "web1.team";
  spec.owner = NamespaceId("team");
  spec.availability_zone = "north";
  return spec;
}

TEST_CASE("ConfigDrive: the agent comes as a boothook that a shell can read") {
  ConfigDriveSpec spec = Spec();
  spec.has_agent = true;
  const std::string hook = json::parse(Drive(spec).Read("vendor_data.json")).at("cloud-init");
  CHECK(hook.starts_with("#cloud-boothook\n#!/bin/sh\n"));
  CHECK(hook.contains("    main()\nEND_OF_AGENT\n"));
  CHECK(RunChild({"sh", "-n", "-c", hook}, {}));
}

TEST_CASE("ConfigDrive: a password comes beside the agent, as Python's parser of mail sees it") {
  ConfigDriveSpec spec = Spec();
  spec.has_agent = true;
  const std::string hook = json::parse(Drive(spec).Read("vendor_data.json")).at("cloud-init");
  spec.password_hash = "$6$salt$hash";
  const std::string both = json::parse(Drive(spec).Read("vendor_data.json")).at("cloud-init");
  const auto parts = RunChild({"python3", "-c", R"(import email, json, sys
parts = email.message_from_string(sys.argv[1]).get_payload()
print(json.dumps([[part.get_content_type(), part.get_payload()] for part in parts])))",
                               both},
                              {});
  REQUIRE(parts);
  const std::string config = R"(#cloud-config
{"chpasswd":{"expire":false},"password":"$6$salt$hash"}
)";
  const json found = json::parse(*parts);
  REQUIRE(found.size() == 3);
  CHECK(found[0] == json::array({"text/cloud-boothook", hook}));
  CHECK(found[1][0] == "text/cloud-boothook");
  CHECK(found[2] == json::array({"text/cloud-config", config}));
  spec.has_agent = false;
  CHECK(json::parse(Drive(spec).Read("vendor_data.json")).at("cloud-init") == config);
}

TEST_CASE("ConfigDrive: the types of host keys and a password share one cloud-config") {
  ConfigDriveSpec spec = Spec();
  spec.skips_rsa_host_key = true;
  spec.password_hash = "hash";
  const std::string parts = json::parse(Drive(spec).Read("vendor_data.json")).at("cloud-init");
  CHECK_THAT(parts, Catch::Matchers::Contains(R"(Content-Type: text/cloud-config

#cloud-config
{"chpasswd":{"expire":false},"password":"hash","ssh_genkeytypes":["ecdsa","ed25519"]}

--shakenfist-part
Content-Type: text/x-shellscript

#!/bin/sh
)"));
}

TEST_CASE("ConfigDrive: a plain instance gets its name, in both versions of the layout") {
  const Drive drive(Spec());
  for (const char* version : {"latest", "2017-02-22"}) {
    const json meta = json::parse(drive.Read("meta_data.json", version));
    CHECK(meta["uuid"] == "5b1c6d3e-0000-4000-8000-000000000001");
    CHECK(meta["name"] == "web1");
    CHECK(meta["hostname"] == "web1.team");
    CHECK(meta["launch_index"] == 0);
    CHECK(meta["availability_zone"] == "north");
    CHECK(meta["meta"] == json::object());
    CHECK(DecodeBase64(meta["random_seed"].get<std::string>())->size() == 256);
    CHECK(!meta.contains("public_keys"));
    CHECK(
        json::parse(drive.Read("network_data.json", version)) ==
        json({{"links", json::array()}, {"networks", json::array()}, {"services", json::array()}}));
    CHECK(drive.Read("vendor_data.json", version) == "{}");
    CHECK(drive.Read("vendor_data2.json", version) == "{}");
  }
  CHECK(!drive.List().contains("user_data"));
}

TEST_CASE("ConfigDrive: texts of users arrive unchanged") {
  const std::string nasty = "\"'<>&\n\t{{name}}}}</script>\x01\0\xf0\x9f\x98\x80"s;
  ConfigDriveSpec spec = Spec();
  spec.ssh_keys = {"ssh-ed25519 AAAA " + nasty, "ssh-rsa AAAA"};
  spec.user_data = std::string("#!/bin/sh\n") + std::string(1 << 20, 'x') + '\0' + "\xff end";
  spec.metadata = {{nasty, nasty}, {"tags", {"a", "b"}}};
  const Drive drive(spec);
  const json meta = json::parse(drive.Read("meta_data.json"));
  CHECK(meta["public_keys"] ==
        json{{"mykey", spec.ssh_keys[0] + "\n"}, {"mykey2", spec.ssh_keys[1] + "\n"}});
  CHECK(meta["meta"] == spec.metadata);
  CHECK((drive.Read("user_data") == *spec.user_data));
}

TEST_CASE("ConfigDrive: a key is removed in place, also from an entry with several") {
  const auto key = [](char letter) {
    return "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI" + std::string(43, letter) + " who";
  };
  ConfigDriveSpec spec = Spec();
  spec.ssh_keys = {key('A'), key('B') + "\r\n" + key('C'), key('D')};
  spec.user_data = key('A');
  const Drive drive(spec);
  const auto path = drive.directory / "drive.iso";
  const std::string whole = ReadWhole(path).value();
  json expected = json::parse(drive.Read("meta_data.json"));

  REQUIRE(RemoveOtherSshKeys(path, fmt::to_string(fmt::join(spec.ssh_keys, "\n"))));
  CHECK((ReadWhole(path) == whole));

  REQUIRE(RemoveOtherSshKeys(path, key('C') + "\n" + key('D')));
  expected["public_keys"] = {{"mykey2", key('C') + "\n"}, {"mykey3", key('D') + "\n"}};
  for (const char* version : {"latest", "2017-02-22"})
    CHECK(json::parse(drive.Read("meta_data.json", version)) == expected);

  REQUIRE(RemoveOtherSshKeys(path, ""));
  expected.erase("public_keys");
  CHECK(json::parse(drive.Read("meta_data.json")) == expected);
  CHECK(drive.Read("user_data") == key('A'));
  CHECK(std::filesystem::file_size(path) == whole.size());
}

TEST_CASE("ConfigDrive: invalid UTF-8 does not throw") {
  ConfigDriveSpec spec = Spec();
  spec.name = "bad \xff\xfe";
  const Drive drive(spec);
  CHECK(json::parse(drive.Read("meta_data.json"))["name"] == "bad \xef\xbf\xbd\xef\xbf\xbd");
}

TEST_CASE("ConfigDrive: each NIC has its MAC address, and DHCP, an address or neither") {
  ConfigDriveSpec spec = Spec();
  spec.interfaces = {
      {.mac = "02:00:00:00:00:01", .mtu = 1450, .dhcp = true, .ipv4 = "10.0.0.4", .gateway = {}},
      {.mac = "02:00:00:00:00:02",
       .mtu = 9000,
       .dhcp = false,
       .ipv4 = "10.1.0.4",
       .prefix = 22,
       .gateway = "10.1.0.1",
       .dns_servers = {"192.0.2.53", "192.0.2.5"},
       .search_domain = "sf.internal"},
      {.mac = "02:00:00:00:00:03", .dhcp = false, .ipv4 = {}, .gateway = {}}};
  const json network = json::parse(Drive(spec).Read("network_data.json"));
  CHECK(network["links"].size() == 3);
  CHECK(network["links"][1] == json({{"id", "nic1"},
                                     {"type", "phy"},
                                     {"ethernet_mac_address", "02:00:00:00:00:02"},
                                     {"mtu", 9000}}));
  REQUIRE(network["networks"].size() == 2);
  CHECK(network["networks"][0] ==
        json({{"id", "network0"}, {"link", "nic0"}, {"type", "ipv4_dhcp"}}));
  CHECK(network["networks"][1]["ip_address"] == "10.1.0.4");
  CHECK(network["networks"][1]["netmask"] == "255.255.252.0");
  CHECK(network["networks"][1]["routes"][0]["gateway"] == "10.1.0.1");
  CHECK(network["networks"][1]["gateway"] == "10.1.0.1");
  CHECK(network["networks"][1]["dns_nameservers"] == json::array({"192.0.2.53", "192.0.2.5"}));
  CHECK(network["networks"][1]["dns_search"] == json::array({"sf.internal"}));
  CHECK(network["services"] == json::array({{{"type", "dns"}, {"address", "192.0.2.53"}},
                                            {{"type", "dns"}, {"address", "192.0.2.5"}}}));
}

TEST_CASE("ConfigDrive: cloudbase-init, nuageinit and Ignition find what they need") {
  ConfigDriveSpec spec = Spec();
  spec.ssh_keys = {"ssh-ed25519 AAAA a", "ssh-rsa AAAA b"};
  spec.user_data = "{\"ignition\": {\"version\": \"3.4.0\"}}";
  spec.interfaces = {{.mac = "02:00:00:00:00:02",
                      .mtu = 1450,
                      .dhcp = false,
                      .ipv4 = "10.1.0.4",
                      .prefix = 24,
                      .gateway = "10.1.0.1"}};
  const Drive drive(spec);
  // cloudbase-init (osconfigdrive/windows.py) and Ignition (providers/openstack) need the label.
  const auto about =
      RunChild({"isoinfo", "-d", "-i", (drive.directory / "drive.iso").string()}, {});
  CHECK(about->contains("Volume id: config-2\n"));
  // Ignition reads this file unchanged.
  CHECK(drive.Read("user_data") == *spec.user_data);
  // cloudbase-init (baseopenstackservice.py) and nuageinit use all values of public_keys.
  const json meta = json::parse(drive.Read("meta_data.json"));
  CHECK(meta["hostname"].is_string());
  CHECK(meta["public_keys"].size() == 2);
  for (const json& key : meta["public_keys"]) CHECK(key.is_string());
  // nuageinit (config2_network) finds an interface by the MAC address of its link, and the default
  // route by its network only.
  const json network = json::parse(drive.Read("network_data.json"));
  const json& address = network["networks"][0];
  CHECK(address["type"] == "ipv4");
  CHECK(address["link"] == network["links"][0]["id"]);
  CHECK(network["links"][0]["ethernet_mac_address"] == "02:00:00:00:00:02");
  CHECK(address["netmask"] == "255.255.255.0");
  CHECK(address["routes"][0]["network"] == "0.0.0.0");
  CHECK(address["routes"][0]["gateway"] == "10.1.0.1");
}

}  // namespace
}  // namespace sf::images
