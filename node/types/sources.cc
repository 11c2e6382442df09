// SPDX-License-Identifier: Apache-2.0
#include "node/types/sources.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "node/base/ipv6.h"
#include "node/base/netblock.h"
#include "node/base/text.h"
#include "node/types/error.h"
#include "node/types/reach.h"

namespace sf {
namespace {

using nlohmann::json;

constexpr const char* kAll = "all";

std::vector<std::string> WordsOf(const json& texts) {
  std::vector<std::string> words;
  for (std::string text : texts) {
    std::ranges::replace(text, ',', ' ');
    for (const std::string& word : SplitWords(Lowered(text))) words.push_back(word);
  }
  return words;
}

Result<void> CheckIsSource(const std::string& word) {
  if (IpAddress::Parse(word) || Ipv6Address::Parse(word)) return {};
  if (word == kAll) return Fail(Code::kInvalid, "'all' cannot be part of a list");
  if (!IsNetblockEntry(word))
    return Fail(Code::kInvalid, "'{:.60}' is not an address or a netblock like 192.0.2.0/24", word);
  if (IsIpv6Entry(word)) {
    TRY(Ipv6Netblock::Parse(word));
  } else {
    TRY(Netblock::Parse(word));
  }
  return {};
}

}  // namespace

Result<std::optional<Sources>> ParseSources(const json& given, const std::string& field) {
  if (given.is_null()) return std::nullopt;
  const json texts = given.is_array() ? given : json::array({given});
  if (!std::ranges::all_of(texts, &json::is_string))
    return WrongField(field, "must be a list of addresses and netblocks, or all");
  const std::vector<std::string> words = WordsOf(texts);
  if (words == std::vector<std::string>{kAll}) return Sources::All();
  // A script with an unset variable must not open the port.
  if (words.empty()) return WrongField(field, "is empty; to admit anybody, specify all");
  if (words.size() > kMaxSources)
    return WrongField(field, "has {} entries; at most {} are allowed", words.size(), kMaxSources);
  for (const std::string& word : words) {
    if (const auto valid = CheckIsSource(word); !valid)
      return WrongField(field, "has an invalid entry: {:.200}", valid.error().message);
  }
  return Sources::Only(TRY(ParseReach(words)));  // It spells and orders netblocks in the same way.
}

std::string SourcesInWords(const Sources& sources) {
  return sources.is_all() ? kAll : fmt::to_string(fmt::join(sources.netblocks(), ", "));
}

}  // namespace sf
