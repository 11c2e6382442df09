// SPDX-License-Identifier: Apache-2.0
#include "node/control/instances/affinity.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "node/types/error.h"

namespace sf {
namespace {

using nlohmann::json;

constexpr char kRequireWith[] = "require_with_tag";
constexpr char kRequireWithout[] = "require_without_tag";
constexpr char kPreferWith[] = "prefer_with_tag";
constexpr char kPreferWithout[] = "prefer_without_tag";
constexpr std::array<std::string_view, 4> kTagLists = {kRequireWith, kRequireWithout, kPreferWith,
                                                       kPreferWithout};

bool IsListName(std::string_view key) { return std::ranges::contains(kTagLists, key); }

bool HasAnyTag(const Neighbour& neighbour, const std::set<std::string>& tags) {
  return std::ranges::any_of(neighbour.tags,
                             [&tags](const std::string& tag) { return tags.contains(tag); });
}

}  // namespace

bool HasTagLists(const json& affinity) {
  return std::ranges::any_of(kTagLists, [&affinity](std::string_view name) {
    const auto list = affinity.find(std::string(name));
    return list != affinity.end() && !list->is_number();
  });
}

Result<void> CheckTagLists(const json& affinity) {
  const auto is_text = [](const json& tag) { return tag.is_string(); };
  for (const auto& [key, list] : affinity.items()) {
    if (list.is_number()) {
      return WrongField("metadata.affinity",
                        "mixes weights with lists of tags; use one of the two");
    }
    if (!IsListName(key)) {
      return WrongField("metadata.affinity", "has the unknown list {:.60}; use {}, {}, {} or {}",
                        key, kRequireWith, kRequireWithout, kPreferWith, kPreferWithout);
    }
    if (!list.is_array() || !std::all_of(list.begin(), list.end(), is_text)) {
      return WrongField("metadata.affinity." + key, "is not a list of tags");
    }
  }
  return {};
}

Affinity::Affinity(const json& metadata) {
  const auto affinity = metadata.find("affinity");
  if (affinity == metadata.end()) return;
  if (HasTagLists(*affinity)) {
    require_with_ = affinity->value(kRequireWith, Tags());
    require_without_ = affinity->value(kRequireWithout, Tags());
    prefer_with_ = affinity->value(kPreferWith, Tags());
    prefer_without_ = affinity->value(kPreferWithout, Tags());
    return;
  }
  for (const auto& [tag, weight] : affinity->items()) weights_[tag] = weight.get<std::int64_t>();
}

std::string Affinity::Objection(const NodeId& node,
                                const std::vector<Neighbour>& neighbours) const {
  if (!has_requirements()) return "";
  Tags present;
  for (const Neighbour& neighbour : neighbours) {
    if (neighbour.node == node) present.insert(neighbour.tags.begin(), neighbour.tags.end());
  }
  for (const std::string& tag : require_with_) {
    if (!present.contains(tag)) return fmt::format("has no instance with the tag {:.60}", tag);
  }
  for (const std::string& tag : require_without_) {
    if (present.contains(tag)) return fmt::format("has an instance with the tag {:.60}", tag);
  }
  return "";
}

std::map<NodeId, std::int64_t> Affinity::Scores(const std::vector<Neighbour>& neighbours) const {
  std::map<NodeId, std::int64_t> scores;
  for (const Neighbour& neighbour : neighbours) {
    std::int64_t& score = scores[neighbour.node];
    if (HasAnyTag(neighbour, prefer_with_)) ++score;
    if (HasAnyTag(neighbour, prefer_without_)) --score;
    for (const std::string& tag : neighbour.tags) {
      if (const auto weight = weights_.find(tag); weight != weights_.end()) score += weight->second;
    }
  }
  return scores;
}

}  // namespace sf
