// SPDX-License-Identifier: Apache-2.0
#include "net/wireguard.h"

#include <linux/ip.h>
#include <sodium.h>

#include <array>
#include <ctime>
#include <sstream>

#include "net/netlink.h"
#include "node/base/file.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/process/child_process.h"

namespace sf::net {
namespace {

constexpr std::string_view kStage = "# stage ";
/// Peers shake hands every two minutes, at one of the keepalives.
constexpr std::time_t kHandshakeAge = 200;
constexpr std::size_t kKeyBytes = 32;

Result<std::string> Wg(std::vector<std::string> words, std::string_view input = {}) {
  words.insert(words.begin(), "wg");
  auto said = RunChild(words, {.deadline = std::chrono::seconds(20)}, {}, input);
  if (said) return said;
  return Fail(Code::kInternal, "wg (package wireguard-tools): {}", said.error().message);
}

}  // namespace

Result<std::string> WireGuard::PrivateKey() const {
  const auto path = settings_.folder / "wireguard.key";
  auto key = DecodeBase64(Trimmed(ReadWhole(path).value_or(""))).value_or("");
  if (key.size() == kKeyBytes) return key;
  key.resize(kKeyBytes);
  randombytes_buf(key.data(), key.size());
  TRY(WriteWhole(path, EncodeBase64(key) + "\n", Readable::kByOwner, Durability::kLasting));
  return key;
}

Result<std::string> WireGuard::PublicKey() const {
  const std::string own = TRY(PrivateKey());
  std::string key(kKeyBytes, '\0');
  crypto_scalarmult_base(reinterpret_cast<unsigned char*>(key.data()),
                         reinterpret_cast<const unsigned char*>(own.data()));
  return EncodeBase64(key);
}

std::optional<Encryption> WireGuard::Remembered() const {
  const auto text = ReadWhole(settings_.folder / "wireguard.conf");
  if (!text) return std::nullopt;
  const auto stage =
      text->starts_with(kStage) ? ToNumber<int>(text->substr(kStage.size(), 1)) : std::nullopt;
  return stage ? static_cast<Encryption>(*stage) : Encryption::kOnly;
}

Result<void> WireGuard::SetRules(bool present) const {
  const Change rules[] = {PortRule{settings_.gossip_port, settings_.port, 0, present},
                          PortRule{settings_.gossip_port, settings_.port, port(), present}};
  return TRY(Netlink::Open()).Do(rules);
}

Result<void> WireGuard::MakeLink() const {
  Netlink netlink = TRY(Netlink::Open());
  if (!netlink.FindLink(link())) {
    TRY(Wg({"--version"}));
    const auto added = netlink.Do(AddWireGuard{link()});
    if (!added)
      return Fail(Code::kInternal, "this kernel does not support WireGuard ({})",
                  added.error().message);
  }
  const Link own = TRY(netlink.FindLink(link()));
  // WireGuard pads a packet up to the MTU of its link, so that must leave room for its headers.
  const int mtu = TRY(netlink.FindLink(settings_.nic)).mtu - kWireGuardOverhead;
  const Change first[] = {NoLinkLocal{own.index},
                          SetLink{.index = own.index, .mtu = mtu, .up = true}};
  if (!own.up || own.mtu != mtu) TRY(netlink.Do(first));
  // A link without an address fails the kernel's check of source addresses, also the loose one.
  // Tools of the host may make that check strict at any time.
  const Change always[] = {
      SetInet{own.index, IPV4_DEVCONF_RP_FILTER, 2},
      AddAddress{.link = own.index, .address = kDummyAddress, .source = false},
      AddRoute{.to = *Netblock::Parse("0.0.0.0/0"), .link = own.index, .table = port()}};
  return netlink.Do(always);
}

Result<std::string> WireGuard::InterfaceSection() const {
  const std::string key = TRY(PrivateKey());
  return fmt::format("[Interface]\nPrivateKey={}\nListenPort={}\n", EncodeBase64(key), port());
}

Result<void> WireGuard::Configure(std::string_view text) const {
  TRY(MakeLink());
  // AppArmor may let wg open only the files in /etc/wireguard. It allows a pipe, as wg-quick needs.
  TRY(Wg({"syncconf", link(), "/dev/stdin"}, text));
  return {};
}

Result<void> WireGuard::Try() const {
  auto configured = Configure(TRY(InterfaceSection()));
  if (!configured) (void)RemoveLink();
  return configured;
}

Result<void> WireGuard::RemoveLink() const {
  TRY(SetRules(false));
  Netlink netlink = TRY(Netlink::Open());
  const auto own = netlink.FindLink(link());
  return own && own->kind == "wireguard" ? netlink.Do(net::RemoveLink{own->index}) : Result<void>();
}

Result<std::set<IpAddress>> WireGuard::Keep(Encryption stage,
                                            const std::optional<std::map<IpAddress, Peer>>& peers) {
  const auto path = settings_.folder / "wireguard.conf";
  std::set<IpAddress> silent;
  const std::string before = ReadWhole(path).value_or("");
  if (stage == Encryption::kOff) {
    if (!before.empty()) TRY(RemoveLink());
    if (!before.empty()) TRY(RemoveAll(path));
    return silent;
  }
  TRY(SetRules(true));
  std::string text =
      fmt::format("{}{}\n{}", kStage, static_cast<int>(stage), TRY(InterfaceSection()));
  if (!peers) text += before.substr(std::min(before.find("[Peer]"), before.size()));
  for (const auto& [address, peer] : peers.value_or(std::map<IpAddress, Peer>())) {
    silent.insert(address);
    if (DecodeBase64(peer.key).value_or("").size() != kKeyBytes) continue;
    text += fmt::format(
        "[Peer]\nPublicKey={0}\nEndpoint={1}:{2}\nAllowedIPs={1}/32\nPersistentKeepalive=25\n",
        peer.key, ToString(address), peer.port);
  }
  if (text != before) TRY(WriteWhole(path, text, Readable::kByOwner, Durability::kLasting));
  TRY(Configure(text));
  std::istringstream lines(TRY(Wg({"show", link(), "latest-handshakes"})));
  std::map<std::string, std::time_t> handshakes;
  for (std::string key; lines >> key;) lines >> handshakes[key];
  std::erase_if(silent, [&](IpAddress address) {
    return std::time(nullptr) - handshakes[peers->at(address).key] < kHandshakeAge;
  });
  return silent;
}

}  // namespace sf::net
