// SPDX-License-Identifier: Apache-2.0
#include "node/cli/lab/document.h"

#include <algorithm>
#include <utility>

namespace sf::cli {
namespace {

using nlohmann::json;

/// Returns the place of `at`, or else that of the nearest enclosing value.
template <class AnyPlace>
AnyPlace& NearestPlace(AnyPlace& root, Document::Pointer at) {
  std::vector<std::string> keys;
  for (; !at.empty(); at.pop_back()) keys.insert(keys.begin(), at.back());
  AnyPlace* place = &root;
  for (const std::string& key : keys) {
    const auto part = std::ranges::find(place->parts, key, &Place::key);
    if (part == place->parts.end()) break;
    place = &*part;
  }
  return *place;
}

std::string TooDeep() {
  return fmt::format("the file is nested too deeply (more than {} levels)", kDeepestDocument);
}

}  // namespace

Position Advance(Position position, std::string_view text) {
  for (const char byte : text) {
    const bool continues_letter = (static_cast<unsigned char>(byte) & 0xc0U) == 0x80;
    if (byte == '\n') {
      position = {position.line + 1, 1};
    } else if (!continues_letter) {
      ++position.column;
    }
  }
  return position;
}

std::unexpected<Error> MistakeAt(const std::string& path, Position position,
                                 const std::string& what) {
  return Fail(Code::kInvalid, "{}:{}:{}: {}", path, position.line, position.column, what);
}

std::unexpected<Error> Document::Mistake(const Pointer& at, const std::string& what,
                                         Code code) const {
  auto mistake = MistakeAt(path, NearestPlace(places, at).position, what);
  mistake.error().code = code;
  return mistake;
}

void Document::RenameField(const Pointer& at, const std::string& from, const std::string& to) {
  json& mapping = root[at];
  mapping[to] = std::move(mapping[from]);
  mapping.erase(from);
  for (Place& part : NearestPlace(places, at).parts) {
    if (part.key == from) part.key = to;
  }
}

json ValueOfWord(const std::string& word) {
  if (word.empty() || word == "~" || word == "null" || word == "Null" || word == "NULL")
    return nullptr;
  if (word == "true" || word == "false") return word == "true";
  if (word.find_first_not_of("0123456789+-.e") != std::string::npos) return word;
  json number = json::parse(word, nullptr, /*allow_exceptions=*/false);
  return number.is_number() && number.dump() == word ? std::move(number) : json(word);
}

Result<void> DocumentBuilder::AddScalar(Position position, Scalar scalar,
                                        const std::string& anchor) {
  const std::size_t bytes = kBytesOfValue + scalar.text.size();
  TRY(Count(position, bytes));
  return Add({.content = std::move(scalar), .place = {position}, .bytes = bytes}, anchor);
}

Result<void> DocumentBuilder::AddAlias(Position position, const std::string& anchor) {
  const auto found = anchors_.find(anchor);
  if (found == anchors_.end()) {
    const bool is_open = std::ranges::contains(open_, anchor, &Open::anchor);
    return MistakeAt(path_, position,
                     is_open
                         ? fmt::format("recursive alias *{}: it refers to itself", anchor)
                         : fmt::format("undefined alias: no anchor &{} before this point", anchor));
  }
  if (open_.size() + found->second.height > kDeepestDocument)
    return MistakeAt(path_, position, TooDeep());
  TRY(Count(position, found->second.bytes));
  Node copy = found->second;
  copy.place.position = position;
  return Add(std::move(copy), "");
}

Result<void> DocumentBuilder::Begin(Position position, json empty, const std::string& anchor) {
  if (open_.size() == kDeepestDocument) return MistakeAt(path_, position, TooDeep());
  TRY(Count(position, kBytesOfValue));
  anchors_.erase(anchor);
  Node node{.content = {}, .place = {position}, .bytes = kBytesOfValue, .height = 1};
  node.content.value = std::move(empty);
  open_.push_back({.node = std::move(node), .anchor = anchor});
  return {};
}

Result<void> DocumentBuilder::End() {
  Open done = std::move(open_.back());
  open_.pop_back();
  json& fields = done.node.content.value;
  for (; !done.merged.empty(); done.merged.pop_back()) {
    Node& source = done.merged.back();
    for (Place& part : source.place.parts) {
      if (fields.contains(part.key)) continue;
      fields[part.key] = std::move(source.content.value[part.key]);
      done.node.place.parts.push_back(std::move(part));
    }
  }
  return Add(std::move(done.node), done.anchor);
}

Document DocumentBuilder::Finish() && {
  Document document{.path = std::move(path_), .root = nullptr};
  if (root_) {
    document.root = std::move(root_->content.value);
    document.places = std::move(root_->place);
  }
  return document;
}

Result<void> DocumentBuilder::Count(Position position, std::size_t bytes) {
  bytes_ += bytes;
  if (bytes_ <= kLargestExpansion) return {};
  return MistakeAt(path_, position,
                   fmt::format("the file is too large: more than {} MiB with aliases expanded",
                               kLargestExpansion >> 20));
}

Result<void> DocumentBuilder::Add(Node node, const std::string& anchor) {
  if (!anchor.empty()) {
    TRY(Count(node.place.position, node.bytes));
    anchors_.insert_or_assign(anchor, node);
  }
  if (open_.empty()) {
    if (node.content.value.is_null()) return {};
    if (root_)
      return MistakeAt(path_, node.place.position, "the file must contain only one YAML document");
    root_ = std::move(node);
    return {};
  }
  Node& outer = open_.back().node;
  outer.bytes += node.bytes;
  outer.height = std::max(outer.height, node.height + 1);
  if (outer.content.value.is_object()) return AddToMapping(open_.back(), std::move(node));
  node.place.key = std::to_string(outer.content.value.size());
  outer.content.value.push_back(std::move(node.content.value));
  outer.place.parts.push_back(std::move(node.place));
  return {};
}

Result<void> DocumentBuilder::AddToMapping(Open& mapping, Node node) {
  json& fields = mapping.node.content.value;
  if (!mapping.key) {
    if (node.content.value.is_structured()) {
      return MistakeAt(path_, node.place.position,
                       "a list or a mapping cannot be a key; if this is text, put it in quotes");
    }
    if (!node.content.merges && fields.contains(node.content.text))
      return MistakeAt(path_, node.place.position, "duplicate key " + node.content.text);
    mapping.key = std::move(node);
    return {};
  }
  const Node key = *std::move(mapping.key);
  mapping.key.reset();
  if (key.content.merges) return AddMerged(mapping, std::move(node), key.place.position);
  fields[key.content.text] = std::move(node.content.value);
  mapping.node.place.parts.push_back(
      {key.place.position, key.content.text, std::move(node.place.parts)});
  return {};
}

// In a list, the first mapping wins. Among several merge keys, the last one wins.
Result<void> DocumentBuilder::AddMerged(Open& mapping, Node node, Position position) {
  json& value = node.content.value;
  if (value.is_object()) {
    mapping.merged.push_back(std::move(node));
    return {};
  }
  if (!value.is_array() || !std::ranges::all_of(value, &json::is_object))
    return MistakeAt(path_, position,
                     "<< expects a mapping or a list of mappings, as in '<<: *common'");
  for (std::size_t i = value.size(); i-- > 0;) {
    Node& source = mapping.merged.emplace_back();
    source.content.value = std::move(value[i]);
    source.place = std::move(node.place.parts[i]);
  }
  return {};
}

}  // namespace sf::cli
