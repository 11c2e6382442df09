// SPDX-License-Identifier: Apache-2.0
#include "node/control/images/image_names.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <tuple>
#include <utility>
#include <variant>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/typed_value.h"
#include "node/base/uuid.h"
#include "node/types/json_fields.h"

namespace sf::control {
namespace {

using nlohmann::json;

constexpr std::string_view kLabelPrefix = "label:";

/// Holds an image, and the blobs of all its versions.
struct NamedImage {
  ImageView view;
  std::set<BlobId> blobs = {};
};

bool IsBareName(const std::string& text) {
  const auto ref = images::ParseImageRef(text);
  return ref && std::holds_alternative<images::ShortName>(*ref);
}

std::string LastPartOf(const std::string& url) { return url.substr(url.rfind('/') + 1); }

/// Returns an empty text if `word` is no short name.
std::string VendorUrlOf(const Context& context, const std::string& word) {
  const auto found = context.short_names.find(Lowered(word));
  return found == context.short_names.end() ? "" : ToString(found->second);
}

std::optional<ImageKind> KindOf(const Artifact& artifact) {
  if (artifact.versions.empty()) return std::nullopt;
  const bool is_disk = artifact.versions.back().blob.virtual_size > 0;
  if (artifact.type == "label") return ImageKind::kLabel;
  if (artifact.type == "snapshot" && is_disk) return ImageKind::kSnapshot;
  if (artifact.type != "image") return std::nullopt;
  // The size of a packed upload is not known before its inspection.
  if (artifact.source_url.starts_with(fmt::format("sf://upload/{}/", artifact.name_space)))
    return ImageKind::kUpload;
  return is_disk && artifact.source_url.starts_with("http") ? std::optional(ImageKind::kUrl)
                                                            : std::nullopt;
}

/// Only labels and uploads have a name.
std::string BareNameOf(const Artifact& artifact) {
  const auto kind = KindOf(artifact);
  return kind == ImageKind::kLabel || kind == ImageKind::kUpload ? LastPartOf(artifact.source_url)
                                                                 : "";
}

void AddArtifact(NamedImage& image, const Artifact& artifact) {
  const Blob& blob = artifact.versions.back().blob;
  image.view.name_space = artifact.name_space.value;
  image.view.shared = artifact.shared;
  image.view.shared_with_children = artifact.shared_with_children;
  image.view.artifact_uuid = artifact.uuid.value;
  image.view.blob_uuid = blob.uuid.value;
  image.view.size = blob.size;
  // A URL can be fetched again, even if a name has lost the same file.
  image.view.missing = blob.is_missing && (blob.stored || KindOf(artifact) != ImageKind::kUrl);
  image.view.versions = std::ssize(artifact.versions);
  if (blob.virtual_size > 0) image.view.disk_size = blob.virtual_size;
  for (const ArtifactVersion& version : artifact.versions) image.blobs.insert(version.blob.uuid);
}

/// Returns the artifacts that `name_space` may use, in the order in which they get bare names. Its
/// own snapshots get no such name, so it includes only the one that `text` refers to.
Result<std::vector<Artifact>> UsableArtifacts(Context& context, const NamespaceId& name_space,
                                              const std::string& text) {
  const Caller user = Caller::Within(name_space, context.rows.Last()->ParentOf(name_space));
  auto artifacts = TRY(context.store.artifacts.List(
      {.visible_to = {name_space}, .parent = user.parent, .without_own_snapshots = true}));
  const ArtifactId id(LastPartOf(text));
  if (IsUuid(id.value) && !std::ranges::contains(artifacts, id, &Artifact::uuid)) {
    for (Artifact& own : TRY(context.store.artifacts.List({.uuid = id, .owner = name_space}))) {
      if (own.state != "deleted") artifacts.push_back(std::move(own));
    }
  }
  for (Artifact& artifact : artifacts) {
    if (!user.Manages(artifact.name_space)) artifact.HideUnsharedVersions();
  }
  std::erase_if(artifacts, [&](const Artifact& one) { return !KindOf(one) || !user.MayUse(one); });
  std::ranges::sort(artifacts, {}, [&](const Artifact& one) {
    return std::tuple(one.name_space != name_space, one.name_space != user.parent, KindOf(one),
                      one.source_url);
  });
  return artifacts;
}

Result<std::vector<NamedImage>> NameImages(Context& context, const NamespaceId& name_space,
                                           const std::string& text = "") {
  const std::vector<Artifact> artifacts = TRY(UsableArtifacts(context, name_space, text));
  std::vector<NamedImage> named;
  std::multimap<std::string, std::size_t> short_names_by_url;
  for (const auto& [name, image] : context.short_names) {
    if (image.is_fallback && std::ranges::contains(artifacts, name, BareNameOf)) continue;
    short_names_by_url.emplace(ToString(image), named.size());
    ImageView& view = named.emplace_back().view;
    view.name = name;
    view.origin = view.url = WithoutQueries(ToString(image));
  }
  std::set<std::string> taken;
  for (const Artifact& artifact : artifacts) {
    const auto [first, end] = short_names_by_url.equal_range(artifact.source_url);
    for (auto one = first; one != end; ++one) {
      if (!named[one->second].view.artifact_uuid) AddArtifact(named[one->second], artifact);
    }
    if (first != end || !taken.insert(artifact.source_url).second) continue;

    NamedImage& image = named.emplace_back();
    AddArtifact(image, artifact);
    ImageView& view = image.view;
    view.kind = KindOf(artifact).value_or(ImageKind::kUrl);
    view.origin = ToString(view.kind);
    if (const std::string origin = TextAt(artifact.metadata, kOriginKey);
        view.kind == ImageKind::kSnapshot && !origin.empty())
      view.origin = origin;
    view.name = view.url = view.kind == ImageKind::kSnapshot
                               ? "sf://snapshot/" + artifact.uuid.value
                               : artifact.source_url;
    const std::string bare = BareNameOf(artifact);
    if (IsBareName(bare) && !IsReserved(context, bare) && taken.insert(bare).second)
      view.name = bare;
  }
  return named;
}

/// Returns whether `base` means `image` when it stands in the request of a group in `owner`.
bool Means(const std::string& base, const NamespaceId& owner, const ImageView& image) {
  if (image.kind == ImageKind::kShortName && Lowered(base) == image.name) return true;
  if (base == image.url || base == "sf://artifact/" + image.artifact_uuid.value_or("")) return true;
  return image.kind == ImageKind::kLabel && base.starts_with(kLabelPrefix) &&
         base.substr(kLabelPrefix.size()) == LastPartOf(image.url) &&
         (image.name_space == owner.value || image.shared || image.shared_with_children);
}

/// Administrators and parents also see which instances and groups use the image in the namespaces
/// that they govern.
void AddUsers(NamedImage& image, const store::Picture& rows, const Caller& reader) {
  ImageView& view = image.view;
  const auto add = [&](std::vector<std::string>& users, const NamespaceId& owner,
                       const std::string& name) {
    if (owner == reader.name_space) {
      users.push_back(name);
    } else if (reader.Governs(owner) && view.kind != ImageKind::kShortName) {
      users.push_back(fmt::format("{}/{}", owner, name));
    }
  };
  for (const auto& [id, instance] : rows.instances) {
    const auto is_from_it = [&image](const InstanceDisk& disk) {
      return image.blobs.contains(disk.blob);
    };
    if (!IsEnding(instance->state) && std::ranges::any_of(instance->disks, is_from_it))
      add(view.instances, instance->spec.name_space, instance->spec.name);
  }
  for (const Group& group : rows.groups) {
    const auto names_it = [&](const json& disk) {
      return Means(TextAt(disk, "base"), group.name_space, view);
    };
    const json disks = group.wanted.value("disk", json::array());
    if (std::ranges::any_of(disks, names_it)) add(view.groups, group.name_space, group.name);
  }
  std::ranges::sort(view.instances);
  std::ranges::sort(view.groups);
}

/// Lists the bare names that are most like `text`, or the first names if none is similar.
std::string NearNames(std::vector<ImageView> images, const std::string& text) {
  constexpr std::size_t kMostMistakes = 2;
  constexpr std::size_t kMostNames = 10;
  const std::string typed = Lowered(text);
  std::ranges::stable_sort(images, {}, ListingRank);
  std::vector<std::string> all;
  std::vector<std::string> near;
  for (const ImageView& image : images) {
    if (!IsBareName(image.name)) continue;
    all.push_back(image.name);
    const std::string name = Lowered(image.name);
    const std::string_view family = std::string_view(name).substr(0, name.find(':'));
    if (name.starts_with(typed) || typed.starts_with(family) ||
        EditDistance(typed, name) <= kMostMistakes || EditDistance(typed, family) <= kMostMistakes)
      near.push_back(image.name);
  }
  std::vector<std::string>& shown = near.empty() ? all : near;
  const char* const more = shown.size() > kMostNames ? " and more" : "";
  shown.resize(std::min(shown.size(), kMostNames));
  if (shown.empty()) return "";
  return fmt::format("; {} {}{}",
                     near.empty() ? "available images:" : "similar names:", fmt::join(shown, ", "),
                     more);
}

std::vector<ImageView> ViewsOf(std::vector<NamedImage> named) {
  std::vector<ImageView> views;
  views.reserve(named.size());
  for (NamedImage& image : named) views.push_back(std::move(image.view));
  return views;
}

/// Returns the views with the origin, the age and the users of each image.
Result<std::vector<ImageView>> Describe(Context& context, const NamespaceId& name_space,
                                        std::vector<NamedImage> named) {
  const Caller reader = context.rows.Last()->CallerFor(name_space);
  std::vector<BlobId> newest;
  for (const NamedImage& image : named) {
    if (image.view.blob_uuid) newest.emplace_back(*image.view.blob_uuid);
  }
  const store::BlobFilter filter{.of = {name_space},
                                 .or_shared = true,
                                 .parent = reader.parent,
                                 .reader = name_space,
                                 .among = std::move(newest)};
  std::map<std::string, StoredBlob> blobs;
  for (StoredBlob& stored : TRY(context.store.blobs.List(filter))) {
    std::string uuid = stored.blob.uuid.value;
    blobs.emplace(std::move(uuid), std::move(stored));
  }
  const auto rows = TRY(context.rows.Fresh());
  for (NamedImage& image : named) {
    AddUsers(image, *rows, reader);
    const auto found = blobs.find(image.view.blob_uuid.value_or(""));
    if (found == blobs.end()) continue;
    image.view.created_at = found->second.blob.fetched_at;
    const std::string origin = TextAt(found->second.metadata, kOriginKey);
    if (!origin.empty() && image.view.kind == ImageKind::kLabel) image.view.origin = origin;
  }
  return ViewsOf(std::move(named));
}

Result<NamedImage> FindNamedImage(Context& context, const NamespaceId& name_space,
                                  const std::string& text) {
  std::vector<NamedImage> named = TRY(NameImages(context, name_space, text));
  for (NamedImage& image : named) {
    if (image.view.name == text) return std::move(image);
  }
  for (NamedImage& image : named) {
    const NamespaceId owner(image.view.name_space.value_or(""));
    if (Means(text, owner, image.view)) return std::move(image);
  }
  const std::string name = text.substr(0, 200);
  auto failure = Fail(Code::kNotFound, "image '{:.200}' not found{}", text,
                      NearNames(ViewsOf(std::move(named)), name));
  failure.error().unknown_image = name;
  return failure;
}

/// Returns the places in `member`, a group's request for its instances, that name an image.
std::vector<json*> BasesIn(json& member) {
  std::vector<json*> bases;
  if (member.contains("image")) bases.push_back(&member["image"]);
  if (member.contains("disk") && member["disk"].is_array()) {
    for (json& disk : member["disk"]) {
      if (disk.contains("base")) bases.push_back(&disk["base"]);
    }
  }
  std::erase_if(bases, [](const json* base) { return !base->is_string(); });
  return bases;
}

/// Returns what `word` means in the present request of `group`, if its owner wrote it there.
std::optional<std::string> FormerMeaning(const Context& context, const Group& group,
                                         const std::string& word) {
  for (const json& disk : group.wanted.value("disk", json::array())) {
    std::string base = TextAt(disk, "base");
    const bool was_bare =
        base.starts_with("sf://") && !std::ranges::contains(group.named_in_full, base);
    if (base == word || (was_bare && LastPartOf(base) == word)) return base;
    if (!base.empty() && !IsReserved(context, word) && base == VendorUrlOf(context, word))
      return base;
  }
  return std::nullopt;
}

/// Returns the full name of the image that `word` means, if another image could take that
/// word away. Otherwise, returns an empty text.
Result<std::string> FullNameOf(Context& context, const NamespaceId& owner,
                               const std::string& word) {
  const bool is_label = word.starts_with(kLabelPrefix);
  if (!is_label && (!IsBareName(word) || IsReserved(context, word))) return "";
  const auto image = FindImageByName(context, owner, word);
  if (!image && image.error().code != Code::kNotFound) return std::unexpected(image.error());
  if (!image || (is_label && image->name_space == owner.value)) return "";
  return image->kind == ImageKind::kShortName ? VendorUrlOf(context, word) : image->url;
}

/// Describes what `word` means if that is no stored image. Otherwise, returns an empty text.
std::string FixedMeaning(const Context& context, const std::string& word) {
  if (IsReserved(context, word)) return "a vendor image";
  return Lowered(word) == "none" ? "a blank disk" : "";
}

}  // namespace

bool IsReserved(const Context& context, const std::string& word) {
  const auto found = context.short_names.find(Lowered(word));
  return found != context.short_names.end() && !found->second.is_fallback;
}

Result<NamespaceId> ImageOwner(const Caller& caller, const std::optional<std::string>& named) {
  NamespaceId owner(named.value_or(caller.name_space.value));
  if (!caller.Owns(owner)) return Fail(Code::kNotFound, "namespace {:.63} not found", owner);
  return owner;
}

Result<std::vector<ImageView>> ListImages(Context& context, const NamespaceId& name_space) {
  std::vector<NamedImage> named = TRY(NameImages(context, name_space));
  // Among images, the only copy of somebody's data would look like an unused one.
  std::erase_if(named, [&name_space](const NamedImage& one) {
    return one.view.kind == ImageKind::kSnapshot && one.view.name_space == name_space.value;
  });
  return Describe(context, name_space, std::move(named));
}

Result<ImageView> ShowImage(Context& context, const NamespaceId& name_space,
                            const std::string& text) {
  std::vector<NamedImage> named = {TRY(FindNamedImage(context, name_space, text))};
  return TRY(Describe(context, name_space, std::move(named))).front();
}

Result<void> CheckNewImageName(const Context& context, const NamespaceId& owner,
                               const std::string& url) {
  auto checked = CheckIsNoFormula(LastPartOf(url), "name");
  if (checked || TRY(context.store.artifacts.List({.source_url = url, .owner = owner})).empty())
    return checked;
  return {};
}

Result<ImageView> FindImageByName(Context& context, const NamespaceId& name_space,
                                  const std::string& text) {
  return TRY(FindNamedImage(context, name_space, text)).view;
}

Result<void> CheckImageIsMeant(Context& context, const Caller& caller, const NamespaceId& owner,
                               const std::string& word, const std::string& full_name) {
  if (caller.name_space == owner || full_name.empty() || full_name == word) return {};
  const auto callers = FindImageByName(context, caller.name_space, word);
  if (!callers && callers.error().code != Code::kNotFound) return std::unexpected(callers.error());
  if (!callers || callers->url == full_name || VendorUrlOf(context, word) == full_name) return {};
  const auto owners = FindImageByName(context, owner, full_name);
  if (owners && owners->blob_uuid == callers->blob_uuid) return {};
  return Fail(Code::kConflict, "{} means {} in namespace {}, but {} in yours; specify one of these",
              word, full_name, owner, callers->url);
}

Result<void> WarnOfShadowed(Context& context, const Request& request, const NamespaceId& owner,
                            const std::string& word, const std::string& full_name) {
  const std::string meaning = full_name.empty() ? FixedMeaning(context, word) : full_name;
  if (meaning.empty() || meaning == word) return {};
  const bool is_label = word.starts_with(kLabelPrefix);
  const std::string name = word.substr(is_label ? kLabelPrefix.size() : 0);
  std::map<std::string, std::optional<std::string>> blobs_by_full_name;
  for (const NamespaceId& space : std::set{owner, request.caller.name_space}) {
    for (const ImageView& image : ViewsOf(TRY(NameImages(context, space)))) {
      const bool may_be_meant =
          image.kind == ImageKind::kLabel || (image.kind == ImageKind::kUpload && !is_label);
      if (may_be_meant && LastPartOf(image.url) == name)
        blobs_by_full_name[image.url] = image.blob_uuid;
    }
  }
  const auto chosen = blobs_by_full_name[full_name];
  for (const auto& [other, blob] : blobs_by_full_name) {
    if (blob != chosen)
      request.warnings.push_back(
          fmt::format("{} refers to {} here, not to {}", word, meaning, other));
  }
  return {};
}

Result<void> WarnOfUnreachable(Context& context, const Request& request, const NamespaceId& owner,
                               const std::string& full_name) {
  const std::string word = LastPartOf(full_name);
  std::string meaning =
      word.starts_with(kLabelPrefix) ? "another label" : FixedMeaning(context, word);
  if (meaning.empty()) meaning = TRY(FullNameOf(context, owner, word));
  if (meaning.empty() || meaning == full_name) return {};
  request.warnings.push_back(
      fmt::format("for instances in {}, {} refers to {}; to use this label, specify {}", owner,
                  word, meaning, full_name));
  return {};
}

Result<std::vector<std::string>> UseFullImageNames(Context& context, const Request& request,
                                                   const Group& group, json& member,
                                                   bool keeps_meanings) {
  std::set<std::string> in_full;
  // Names that are no longer used stay for an undo.
  const std::string known = group.wanted.dump() + group.previous.dump();
  for (const std::string& name : group.named_in_full) {
    if (known.contains(name)) in_full.insert(name);
  }
  for (json* const base : BasesIn(member)) {
    const std::string word = *base;
    if (const auto former = keeps_meanings ? FormerMeaning(context, group, word) : std::nullopt) {
      *base = *former;
    } else {
      const std::string full_name = TRY(FullNameOf(context, group.name_space, word));
      // A label that the group's namespace has itself keeps its spelling.
      const bool is_own_label = full_name.empty() && word.starts_with(kLabelPrefix);
      const std::string meaning =
          is_own_label ? FindImageByName(context, group.name_space, word).value_or(ImageView()).url
                       : full_name;
      TRY(CheckImageIsMeant(context, request.caller, group.name_space, word, meaning));
      if (!full_name.empty()) *base = full_name;
      if (!group.wanted.empty())
        TRY(WarnOfShadowed(context, request, group.name_space, word, full_name));
    }
    in_full.erase(base->get<std::string>());
    if (word.starts_with("sf://")) in_full.insert(word);
  }
  return std::vector(in_full.begin(), in_full.end());
}

}  // namespace sf::control
