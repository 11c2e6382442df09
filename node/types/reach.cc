// SPDX-License-Identifier: Apache-2.0
#include "node/types/reach.h"

#include <algorithm>
#include <set>

#include "node/base/host_name.h"
#include "node/base/ipv6.h"
#include "node/base/netblock.h"
#include "node/base/reserved_netblocks.h"
#include "node/base/text.h"

namespace sf {
namespace {

constexpr std::size_t kMostEntries = 200;
constexpr const char* kInternetWord = "internet";

/// kInternet covers no netblock here, because one beside it may open the cluster's own addresses.
bool Covers(const std::string& wide, const std::string& narrow) {
  if (wide == kInternet) return !IsNetblockEntry(narrow);
  if (IsIpv6Entry(wide) || IsIpv6Entry(narrow)) {
    const auto outer = Ipv6Netblock::Parse(wide), inner = Ipv6Netblock::Parse(narrow);
    return outer && inner && outer->prefix_length <= inner->prefix_length &&
           outer->Contains(inner->network);
  }
  const auto outer = Netblock::Parse(wide), inner = Netblock::Parse(narrow);
  if (!outer && !inner) return narrow == wide || narrow.ends_with('.' + wide);
  return outer && inner && outer->Overlaps(*inner) && outer->size() >= inner->size();
}

/// Leaves out the entries that others include.
Reach Shortest(const std::set<std::string>& entries) {
  Reach reach;
  for (const std::string& entry : entries) {
    const auto includes = [&](const std::string& other) {
      return other != entry && Covers(other, entry);
    };
    if (std::ranges::none_of(entries, includes)) reach.push_back(entry);
  }
  return reach.empty() ? Reach{kNoReach} : reach;
}

}  // namespace

Result<Reach> ParseReach(const nlohmann::json& list) {
  if (list.is_null()) return Reach();
  if (!list.is_array() || list.size() > kMostEntries ||
      !std::ranges::all_of(list, &nlohmann::json::is_string))
    return Fail(Code::kInvalid, "reach must be null or a list of up to {} strings", kMostEntries);
  std::set<std::string> entries;
  for (const std::string typed : list) {
    std::string entry = Lowered(Trimmed(typed));
    if (entry == kInternetWord) {
      entries.insert(kInternet);
      continue;
    }
    if (entry.starts_with("*.")) entry.erase(0, 2);
    if (entry.ends_with('.')) entry.pop_back();
    if (entry == "all")
      return Fail(Code::kInvalid,
                  "reach: 'all' cannot be part of a list; to allow everything, omit the list");
    if (IpAddress::Parse(entry)) entry += "/32";
    if (Ipv6Address::Parse(entry)) entry += "/128";
    if (const auto block = Ipv6Netblock::Parse(entry)) {
      entry = ToString(*block);
    } else if (!IsHostName(entry) && !Netblock::Parse(entry)) {
      return Fail(Code::kInvalid,
                  "reach: invalid entry '{:.80}': expected a name like example.com or a netblock "
                  "like 192.0.2.0/24",
                  typed);
    }
    entries.insert(entry);
  }
  return Shortest(entries);
}

nlohmann::json ReachOfWords(std::string text) {
  std::ranges::replace(text, ',', ' ');
  std::vector<std::string> words = SplitWords(Lowered(text));
  if (words == std::vector<std::string>{"all"}) return nullptr;
  std::erase(words, "none");
  return words;
}

Reach DefaultReach(const std::string& setting) {
  const Reach reach = SplitWords(setting);
  return reach.empty() ? Reach{kInternet} : reach;
}

bool IsIpv6Entry(const std::string& entry) { return entry.contains(':'); }

bool IsNetblockEntry(const std::string& entry) { return entry.contains('/'); }

nlohmann::json ReachView(const Reach& reach) {
  if (reach.empty()) return nullptr;
  Reach shown = reach.front() == kNoReach ? Reach() : reach;
  for (std::string& entry : shown) {
    if (entry == kInternetWord) entry += '.';
    if (entry == kInternet) entry = kInternetWord;
  }
  return shown;
}

bool IsPublicNetblock(const std::string& entry) {
  const auto overlaps = [&entry](const std::string& block) {
    return Covers(block, entry) || Covers(entry, block);
  };
  return IsNetblockEntry(entry) && std::ranges::none_of(kNotInternet, overlaps) &&
         std::ranges::none_of(kNotInternet6, overlaps);
}

Reach Narrowed(const Reach& one, const Reach& other) {
  if (one.empty() || other.empty()) return one.empty() ? other : one;
  std::set<std::string> both;
  for (const std::string& a : one) {
    for (const std::string& b : other) {
      if (Covers(a, b) || Covers(b, a)) both.insert(Covers(a, b) ? b : a);
    }
  }
  const bool one_has_internet = std::ranges::contains(one, kInternet);
  const bool other_has_internet = std::ranges::contains(other, kInternet);
  if (one_has_internet != other_has_internet)
    std::ranges::copy_if(one_has_internet ? other : one, std::inserter(both, both.end()),
                         IsPublicNetblock);
  return Shortest(both);
}

Reach Widened(const Reach& one, const Reach& other) {
  std::set<std::string> all(one.begin(), one.end());
  all.insert(other.begin(), other.end());
  all.erase(kNoReach);
  return Shortest(all);
}

bool AllowsAddress(const Reach& reach, const std::string& address) {
  const Reach wanted = {address + (IsIpv6Entry(address) ? "/128" : "/32")};
  return Narrowed(wanted, reach) == wanted;
}

Reach WithoutInternet(Reach reach) {
  if (std::erase(reach, kInternet) > 0 && reach.empty()) return {kNoReach};
  return reach;
}

}  // namespace sf
