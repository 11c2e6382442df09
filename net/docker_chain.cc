// SPDX-License-Identifier: Apache-2.0
#include "net/docker_chain.h"

#include <vector>

#include "net/nftables.h"
#include "node/base/text.h"

namespace sf::net {
namespace {

/// Returns the handles of the rules with this comment, in nft's listing of a chain.
std::vector<std::string> HandlesOf(const std::string& chain, const std::string& comment) {
  constexpr std::string_view kHandle = "# handle ";
  std::vector<std::string> handles;
  for (const std::string& line : SplitAt(chain, '\n')) {
    const auto handle = line.rfind(kHandle);
    if (!line.contains('"' + comment + '"') || handle == std::string::npos) continue;
    handles.push_back(line.substr(handle + kHandle.size()));
  }
  return handles;
}

/// Returns whether only Docker's drop policy is left. firewalld flushes the rest when it starts.
bool HasOnlyPolicy(const std::string& listing) {
  for (const std::string& line : SplitAt(listing, '\n')) {
    const bool is_rule = line.starts_with("\t\t") && line.contains("# handle ");
    if (is_rule && !line.contains("comment \"shakenfist")) return false;
  }
  return listing.contains("policy drop");
}

/// Returns the commands that give `chain` the two rules, or remove them.
std::string ChangesOf(std::string_view chain, const std::string& listing, const std::string& links,
                      const std::string& comment, bool wanted) {
  const auto ours = HandlesOf(listing, comment);
  std::string commands;
  if (wanted && ours.size() == 2) return commands;
  for (const std::string& handle : ours)
    commands += fmt::format("delete rule {} handle {}\n", chain, handle);
  for (const char* direction : {"iifname", "oifname"}) {
    if (!wanted) break;
    // The rules use only features that iptables knows as well, because iptables owns the chain.
    commands += fmt::format("insert rule {} {} \"{}\" counter accept comment \"{}\"\n", chain,
                            direction, links, comment);
  }
  return commands;
}

}  // namespace

Result<void> KeepDockerRules(const std::string& links, const std::string& comment, bool wanted,
                             std::string_view family) {
  const std::string docker_chain = fmt::format("{} {}", family, kDockerChain);
  const std::string forward_chain = fmt::format("{} filter FORWARD", family);
  Nftables nftables = TRY(Nftables::Open());
  const auto docker = nftables.Run(fmt::format("list chain {}", docker_chain));
  std::string commands = docker ? ChangesOf(docker_chain, *docker, links, comment, wanted) : "";
  if (!docker || !wanted) {
    const std::string forward =
        nftables.Run(fmt::format("list chain {}", forward_chain)).value_or("");
    commands += ChangesOf(forward_chain, forward, links, comment, wanted && HasOnlyPolicy(forward));
  }
  if (!commands.empty()) TRY(nftables.Run(commands));
  return {};
}

}  // namespace sf::net
