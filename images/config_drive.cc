// SPDX-License-Identifier: Apache-2.0
#include "images/config_drive.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include "images/archive.h"
#include "images/ssh_keys.h"
#include "images/user_data.h"
#include "node/base/check.h"
#include "node/base/file.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "templates/builtin_texts.h"

namespace sf::images {
namespace {

using nlohmann::json;

/// cloud-init looks for the newest version that it knows, and other readers for "latest".
constexpr std::array kVersions = {"latest", "2017-02-22"};

/// By a JSON library and not a template, so that a user's text always remains one string. Invalid
/// UTF-8 is replaced instead of throwing, although the API has refused it before.
std::string Dump(const json& document) {
  return document.dump(-1, ' ', /*ensure_ascii=*/false, json::error_handler_t::replace);
}

/// A seed for the guest's random generator, which has few other sources at boot.
std::string RandomSeed() {
  std::array<unsigned char, 256> bytes;
  randombytes_buf(bytes.data(), bytes.size());
  std::string text(sodium_base64_encoded_len(bytes.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
  sodium_bin2base64(text.data(), text.size(), bytes.data(), bytes.size(),
                    sodium_base64_VARIANT_ORIGINAL);
  text.pop_back();  // the final NUL
  return text;
}

json MetaData(const ConfigDriveSpec& spec) {
  json document = {{"uuid", spec.uuid.value},
                   {"name", spec.name},
                   {"hostname", spec.hostname},
                   {"launch_index", 0},
                   {"availability_zone", spec.availability_zone},
                   {"project_id", spec.owner.value},
                   {"random_seed", RandomSeed()},
                   {"meta", spec.metadata}};
  // One entry per key, because readers use only one key of an entry. cirros joins the entries as
  // they are, so each ends its line.
  for (std::size_t i = 0; i < spec.ssh_keys.size(); ++i) {
    document["public_keys"][i == 0 ? "mykey" : fmt::format("mykey{}", i + 1)] =
        spec.ssh_keys[i] + "\n";
  }
  return document;
}

std::string Netmask(int prefix) {
  const auto bits =
      static_cast<std::uint32_t>(prefix <= 0 ? 0 : ~std::uint64_t{0} << (32 - prefix));
  return fmt::format("{}.{}.{}.{}", bits >> 24, bits >> 16 & 255, bits >> 8 & 255, bits & 255);
}

json Network(const ConfigDriveInterface& interface, const std::string& id, const std::string& link,
             bool has_first_gateway) {
  if (interface.dhcp) return {{"id", id}, {"link", link}, {"type", "ipv4_dhcp"}};
  json routes = json::array();
  if (!interface.gateway.empty()) {
    routes.push_back(
        {{"network", "0.0.0.0"}, {"netmask", "0.0.0.0"}, {"gateway", interface.gateway}});
  }
  json network = {{"id", id},
                  {"link", link},
                  {"type", "ipv4"},
                  {"ip_address", interface.ipv4},
                  {"netmask", Netmask(interface.prefix)},
                  {"routes", routes}};
  // Not part of OpenStack's format, but cloud-init knows it (convert_net_json).
  if (!interface.search_domain.empty()) network["dns_search"] = {interface.search_domain};
  // Nor is this. With ifupdown, cloud-init adds `routes` by net-tools, which an image may lack. A
  // second gateway would make ifup fail.
  if (has_first_gateway) network["gateway"] = interface.gateway;
  return network;
}

/// Our advertisements send guests to DHCPv6. The type ipv6_dhcp would do so directly, but Debian
/// 13's ifupdown fails on it, unless the image has ISC's client.
json Ipv6Network(const std::string& id, const std::string& link) {
  return {{"id", id}, {"link", link}, {"type", "ipv6_slaac"}};
}

/// With sysconfig, cloud-init writes the drive's name servers into resolv.conf for good, and turns
/// off those of DHCP. So the drive names either all, or none.
std::vector<std::string> NameServers(const std::vector<ConfigDriveInterface>& interfaces) {
  std::vector<std::string> servers;
  bool is_needed = false;
  for (const ConfigDriveInterface& one : interfaces) {
    if (one.dns_servers.empty() || (!one.dhcp && one.ipv4.empty())) continue;
    is_needed = is_needed || !one.dhcp;
    for (const std::string& server : one.dns_servers) {
      if (!std::ranges::contains(servers, server)) servers.push_back(server);
    }
  }
  return is_needed ? servers : std::vector<std::string>{};
}

json NetworkData(const ConfigDriveSpec& spec) {
  json links = json::array();
  json networks = json::array();
  json services = json::array();
  for (const std::string& server : NameServers(spec.interfaces))
    services.push_back({{"type", "dns"}, {"address", server}});
  int gateways = 0;
  for (std::size_t i = 0; i < spec.interfaces.size(); ++i) {
    const ConfigDriveInterface& interface = spec.interfaces[i];
    const std::string link = fmt::format("nic{}", i);
    links.push_back({{"id", link},
                     {"type", "phy"},
                     {"ethernet_mac_address", interface.mac},
                     {"mtu", interface.mtu}});
    if (interface.dhcp || !interface.ipv4.empty()) {
      const bool has_first_gateway = !interface.gateway.empty() && ++gateways == 1;
      networks.push_back(Network(interface, fmt::format("network{}", i), link, has_first_gateway));
      // With netplan, a network that has a search domain ignores `services`.
      if (!services.empty() && !interface.dns_servers.empty())
        networks.back()["dns_nameservers"] = interface.dns_servers;
    }
    if (interface.has_ipv6) networks.push_back(Ipv6Network(fmt::format("network{}-ipv6", i), link));
  }
  return {{"links", links}, {"networks", networks}, {"services", services}};
}

std::string GuestText(std::string_view name) {
  return std::string(std::ranges::find(GuestTexts(), name, &BuiltinText::name)->text);
}

/// Only a boothook runs at each boot, and survives user data with commands of its own.
std::string AgentHook() {
  constexpr std::string_view kPlace = "@guest_agent.py@\n";
  std::string hook = GuestText("guest_agent.sh");
  hook.replace(hook.find(kPlace), kPlace.size(), GuestText("guest_agent.py"));
  return "#cloud-boothook\n" + hook;
}

std::string NameServersHook(const std::vector<std::string>& servers) {
  std::string hook = "#cloud-boothook\n#!/bin/sh\nset --";
  for (const std::string& server : servers) hook += " " + ShellQuoted(server);
  return hook + "\n" + GuestText("name_servers.sh");
}

std::string MachineIdHook(const std::vector<ConfigDriveInterface>& interfaces) {
  const bool has_ipv6 = std::ranges::any_of(interfaces, &ConfigDriveInterface::has_ipv6);
  return fmt::format("#cloud-boothook\n#!/bin/sh\nset -- {}\n{}", has_ipv6 ? "ipv6" : "ipv4",
                     GuestText("machine_id.sh"));
}

/// cloud-init applies these settings at the first boot. The same settings in the user data win.
json CloudConfig(const ConfigDriveSpec& spec) {
  json config = json::object();
  if (!spec.password_hash.empty()) {
    config["password"] = spec.password_hash;
    config["chpasswd"] = {{"expire", false}};
  }
  if (spec.skips_rsa_host_key) config["ssh_genkeytypes"] = json::array({"ecdsa", "ed25519"});
  return config;
}

/// If the user data leaves out the default user, cloud-init sets no password. The agent then does.
std::string PasswordHook(const std::string& hash) {
  return fmt::format(
      "#cloud-boothook\n#!/bin/sh\n[ -e /var/lib/cloud/instance/sem/config_set_passwords ] ||\n"
      "  (umask 077; echo {} >/run/sf-first-password)\n",
      ShellQuoted(hash));
}

constexpr char kUserManagerHook[] = "#cloud-boothook\n#!/bin/sh\n: >/run/sf-start-user-manager\n";

std::vector<std::string> VendorParts(const ConfigDriveSpec& spec) {
  std::vector<std::string> parts;
  if (spec.may_be_copy) parts.push_back(MachineIdHook(spec.interfaces));
  if (spec.has_agent) parts.push_back(AgentHook());
  if (spec.has_agent && spec.starts_user_manager) parts.emplace_back(kUserManagerHook);
  if (spec.has_agent && !spec.password_hash.empty())
    parts.push_back(PasswordHook(spec.password_hash));
  if (const json config = CloudConfig(spec); !config.empty())
    parts.push_back("#cloud-config\n" + Dump(config) + "\n");
  if (spec.skips_rsa_host_key) parts.push_back("#!/bin/sh\n" + GuestText("rsa_host_key.sh"));
  const std::vector<std::string> servers = NameServers(spec.interfaces);
  if (!servers.empty() || std::ranges::any_of(spec.interfaces, &ConfigDriveInterface::dhcp))
    parts.push_back(NameServersHook(servers));
  return parts;
}

/// Except in a script, the first line of a part is cloud-init's name for its type.
std::string TypeOfPart(const std::string& part) {
  return part.starts_with("#!") ? "x-shellscript" : part.substr(1, part.find('\n') - 1);
}

/// Several parts need MIME, because cloud-init 25.1 crashes on a JSON list.
json VendorData(const ConfigDriveSpec& spec) {
  const std::vector<std::string> parts = VendorParts(spec);
  if (parts.empty()) return json::object();
  if (parts.size() == 1) return {{"cloud-init", parts[0]}};
  constexpr std::string_view kBoundary = "shakenfist-part";
  std::string mime =
      fmt::format("Content-Type: multipart/mixed; boundary={}\nMIME-Version: 1.0\n\n", kBoundary);
  for (const std::string& part : parts)
    mime += fmt::format("--{}\nContent-Type: text/{}\n\n{}\n", kBoundary, TypeOfPart(part), part);
  return {{"cloud-init", fmt::format("{}--{}--\n", mime, kBoundary)}};
}

/// An older release has put all keys into one entry.
json WithoutOtherKeys(json meta_data, std::string_view wanted) {
  const std::vector<NamedSshKey> kept = FindSshKeys(WithUnixLineEnds(DecodeStoredText(wanted)));
  const auto is_kept = [&kept](const NamedSshKey& key) {
    return std::ranges::contains(kept, key.data, &NamedSshKey::data);
  };
  const auto has_only_kept = [&is_kept](const std::string& text) {
    return std::ranges::all_of(FindSshKeys(WithUnixLineEnds(text)), is_kept);
  };
  const json entries = meta_data.value("public_keys", json::object());
  for (const auto& [name, text] : entries.items()) {
    if (!text.is_string() || has_only_kept(text)) continue;
    std::string rest;
    for (const std::string& line : SplitAt(WithUnixLineEnds(text.get<std::string>()), '\n')) {
      if (!line.empty() && has_only_kept(line)) rest += line + '\n';
    }
    meta_data["public_keys"].erase(name);
    if (!rest.empty()) meta_data["public_keys"][name] = rest;
    if (meta_data["public_keys"].empty()) meta_data.erase("public_keys");
  }
  return meta_data;
}

}  // namespace

Result<void> WriteConfigDrive(const std::filesystem::path& path, const ConfigDriveSpec& spec) {
  std::map<std::string, std::string> texts = {{"meta_data.json", Dump(MetaData(spec))},
                                              {"network_data.json", Dump(NetworkData(spec))},
                                              {"vendor_data.json", Dump(VendorData(spec))},
                                              {"vendor_data2.json", "{}"}};
  if (spec.user_data) texts["user_data"] = *spec.user_data;
  std::map<std::string, std::string> files;
  for (const char* version : kVersions) {
    for (const auto& [name, text] : texts) {
      files[fmt::format("openstack/{}/{}", version, name)] = text;
    }
  }
  return WriteIso(path, "config-2", files);
}

Result<void> RemoveOtherSshKeys(const std::filesystem::path& path, std::string_view wanted) {
  constexpr std::size_t kLargestDrive = 64 << 20;
  const std::string image = TRY(ReadWhole(path, kLargestDrive));
  for (const char* version : kVersions) {
    const std::string old =
        TRY(ReadFromIso(image, fmt::format("openstack/{}/meta_data.json", version)));
    const json before = json::parse(old, nullptr, /*allow_exceptions=*/false);
    if (!before.is_object()) return Fail(Code::kCorrupt, "{} is damaged", path.string());
    const json after = WithoutOtherKeys(before, wanted);
    if (after == before) continue;
    std::string text = Dump(after);
    if (text.size() > old.size()) return Fail(Code::kCorrupt, "{} is damaged", path.string());
    text.resize(old.size(), ' ');
    File file = TRY(File::OpenForWriting(path));
    // The random seed makes the text unique, except for its copy in the other version.
    for (std::size_t at = 0; (at = image.find(old, at)) != std::string::npos; at += old.size())
      TRY(file.WriteAt(at, text));
    TRY(file.Sync());
  }
  return {};
}

}  // namespace sf::images
