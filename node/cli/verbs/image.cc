// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/image.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/output/terminal.h"
#include "node/types/codec.h"
#include "node/types/endpoints/images.h"

namespace sf::cli {
namespace {

const Parameter kImageName = {"image", "its name, as in sf image list"};

/// Adds what only the image's artifact and blob know.
struct ShownImage : ImageView {
  std::optional<std::int64_t> max_versions = {};
  std::vector<std::string> nodes = {};
};

void ListApiFields(ShownImage& image, auto field) {
  ListApiFields(static_cast<ImageView&>(image), field);
  field("max_versions", image.max_versions, {});
  field("nodes", image.nodes, {});
}

View ImageRecord() {
  return Record({{"Name", &ImageView::name},
                 {"Full name", &ImageView::url},
                 {"Origin", &ImageView::origin},
                 {"Namespace", &ImageView::name_space},
                 {"Shared", &ImageView::shared},
                 {"Size", &ImageView::size, Format::kBytes},
                 {"Size as a disk", &ImageView::disk_size, Format::kBytes},
                 {"Created", &ImageView::created_at, Format::kTime},
                 {"Instances", &ImageView::instances},
                 {"Groups", &ImageView::groups},
                 {"Versions", &ImageView::versions},
                 {"Versions kept", &ShownImage::max_versions},
                 {"Nodes", &ShownImage::nodes}});
}

/// Returns a text such as "group ci, 3 instances".
std::string UsersInWords(const ImageView& image) {
  constexpr std::size_t kMostNamed = 2;
  std::vector<std::string> users;
  for (const auto& [kind, names] :
       {std::pair("group", image.groups), {"instance", image.instances}}) {
    if (names.size() > kMostNamed) {
      users.push_back(fmt::format("{} {}s", names.size(), kind));
    } else if (!names.empty()) {
      users.push_back(
          fmt::format("{}{} {}", kind, names.size() > 1 ? "s" : "", fmt::join(names, " and ")));
    }
  }
  return fmt::to_string(fmt::join(users, ", "));
}

std::string OriginInWords(const ImageView& image) {
  std::string origin = image.origin;
  if (const std::size_t host = origin.find("://");
      image.kind == ImageKind::kShortName && host != std::string::npos)
    origin = origin.substr(host + 3, origin.find('/', host + 3) - host - 3);
  if (image.shared) origin = "shared, " + origin;
  if (image.shared_with_children && !image.shared)
    origin = fmt::format("shared by {}, {}", image.name_space.value_or(""), origin);
  return image.missing ? "FILE MISSING, " + origin : origin;
}

struct ListedImage : ImageView {
  std::string users;
};

void ListApiFields(ListedImage& image, auto field) {
  ListApiFields(static_cast<ImageView&>(image), field);
  field("users", image.users, {});
}

Result<std::vector<ImageView>> AllImages(ApiClient& client, const client::CallOptions& options) {
  ImageQuery query;
  query.all = true;
  return client.Call(endpoints::kListImageNames, {}, query, options);
}

std::vector<std::string> ImageNames(ApiClient& client) {
  std::vector<std::string> names;
  for (const ImageView& image : AllImages(client, {}).value_or(std::vector<ImageView>()))
    names.push_back(image.name);
  return names;
}

/// Returns the namespace's artifacts that are neither images nor snapshots.
Result<std::vector<ArtifactView>> OtherArtifacts(ApiClient& client) {
  auto artifacts = TRY(client.Call(endpoints::kListArtifacts));
  const auto images = TRY(AllImages(client, {}));
  std::erase_if(artifacts, [&](const ArtifactView& one) {
    return one.name_space != client.name_space() || one.artifact_type == "snapshot" ||
           std::ranges::contains(images, one.uuid, &ImageView::artifact_uuid);
  });
  return artifacts;
}

struct OtherFile {
  std::string uuid;
  std::string name_space;
  std::string state;
  std::string origin;
};

void ListApiFields(OtherFile& file, auto field) {
  field("uuid", file.uuid, {});
  field("namespace", file.name_space, {});
  field("state", file.state, {});
  field("origin", file.origin, {});
}

Result<Outcome> ListOtherFiles(ApiClient& client, Style style) {
  std::vector<OtherFile> files;
  for (const UploadView& one : TRY(client.Call(endpoints::kListUploads)))
    files.push_back({one.uuid, one.name_space, "unfinished", "upload to node " + one.node});
  for (const ArtifactView& one : TRY(OtherArtifacts(client)))
    files.push_back({one.uuid, one.name_space, std::string(ToString(one.state)), one.source_url});
  const View table = Table({{"UUID", &OtherFile::uuid},
                            {"NAMESPACE", &OtherFile::name_space},
                            {"STATE", &OtherFile::state},
                            {"ORIGIN", &OtherFile::origin}});
  return Outcome{Render(table, style, JsonText(ToApi(files)))};
}

Result<Outcome> ListImages(ApiClient& client, const Arguments& given, Style style) {
  if (Has(given, "other")) return ListOtherFiles(client, style);
  std::string answer;
  std::vector<ListedImage> listed;
  for (const ImageView& image : TRY(AllImages(client, {.text = &answer}))) {
    listed.push_back({image, UsersInWords(image)});
    if (style == Style::kPretty) listed.back().origin = OriginInWords(image);
  }
  if (style.columns > 0) std::ranges::stable_sort(listed, {}, ListingRank);
  const View table = Table({{"NAME", &ImageView::name},
                            {"SIZE", &ImageView::size, Format::kBytes},
                            {"AGE", &ImageView::created_at, Format::kAge},
                            {"USERS", &ListedImage::users},
                            {"ORIGIN", &ImageView::origin}});
  return Outcome{Render(table, style, style == Style::kJson ? answer : JsonText(ToApi(listed)))};
}

Result<Outcome> ShowImage(ApiClient& client, const Arguments& given, Style style) {
  return ShowNamedImage(client, Text(given, "image"), style);
}

/// Returns the UUID of the artifact of `image`, if the namespace may change it.
Result<std::string> OwnArtifactOf(const ApiClient& client, const ImageView& image) {
  if (!image.artifact_uuid)
    return Fail(Code::kConflict,
                "{} is a cluster-wide short name whose image has not been downloaded", image.name);
  if (image.name_space != client.name_space()) {
    return Fail(Code::kConflict, "{} is shared by namespace {}; only that namespace can change it",
                image.name, image.name_space.value_or(""));
  }
  return *image.artifact_uuid;
}

Result<void> CheckIsNoSnapshot(const ImageView& image) {
  if (image.kind != ImageKind::kSnapshot) return {};
  return Fail(Code::kConflict,
              "{} is a snapshot; find it with sf instance snapshots, and delete it with sf "
              "instance delete-snapshot",
              image.name);
}

Result<void> DeleteOtherFile(ApiClient& client, const std::string& uuid) {
  if (!std::ranges::contains(TRY(OtherArtifacts(client)), uuid, &ArtifactView::uuid))
    return client.Call(endpoints::kDeleteUpload, {uuid});
  TRY(client.Call(endpoints::kDeleteArtifact, {uuid}));
  return {};
}

Result<void> DeleteNamed(ApiClient& client, const Arguments& given, const std::string& name) {
  auto found = AskImage(client, name);
  if (MeansOtherFile(name, found)) return DeleteOtherFile(client, name);
  const ImageView image = TRY(std::move(found));
  const std::string artifact = TRY(OwnArtifactOf(client, image));
  TRY(CheckIsNoSnapshot(image));
  const bool is_fetched_again =
      image.kind == ImageKind::kShortName || image.kind == ImageKind::kUrl;
  if (!image.groups.empty() && !is_fetched_again) {
    TRY(ConfirmLoss(given, fmt::format("Without {}, these groups cannot create members: {}.", name,
                                       fmt::join(image.groups, ", "))));
  }
  TRY(client.Call(endpoints::kDeleteArtifact, {artifact}));
  if (const auto next = AskImage(client, name); next && next->url != image.url)
    Warn(fmt::format("{} now refers to {}", name, next->url));
  return {};
}

Result<Outcome> DeleteImages(ApiClient& client, const Arguments& given, Style /*style*/) {
  for (const std::string& name : All(given, "image")) TRY(DeleteNamed(client, given, name));
  return Outcome{};
}

/// Adds what a user needs to choose a version.
struct ListedVersion : VersionView {
  double created_at = 0;
  std::string origin;
  std::int64_t instance_count = 0;
  std::vector<std::string> nodes;
};

void ListApiFields(ListedVersion& version, auto field) {
  ListApiFields(static_cast<VersionView&>(version), field);
  field("created_at", version.created_at, {});
  field("origin", version.origin, {});
  field("instance_count", version.instance_count, {});
  field("nodes", version.nodes, {});
}

Result<std::vector<VersionView>> VersionsOf(ApiClient& client, const ImageView& image) {
  if (!image.artifact_uuid) return {};
  return client.Call(endpoints::kListArtifactVersions, {*image.artifact_uuid});
}

Result<Outcome> ListVersions(ApiClient& client, const Arguments& given, Style style) {
  const ImageView image = TRY(AskImage(client, Text(given, "image")));
  if (Has(given, "keep")) {
    const std::int64_t keep = TRY(WholeNumber("--keep", Text(given, "keep")));
    const std::string artifact = TRY(OwnArtifactOf(client, image));
    TRY(client.Call(endpoints::kSetMaxVersions, {artifact}, {keep}));
  }
  std::vector<ListedVersion> listed;
  for (const VersionView& version : TRY(VersionsOf(client, image))) {
    const BlobView blob = TRY(client.Call(endpoints::kGetBlob, {version.uuid}));
    listed.push_back({version, blob.fetched_at, TextAt(blob.metadata, kOriginKey),
                      std::ssize(version.instances), blob.locations});
  }
  const View table = Table({{"VERSION", &VersionView::index},
                            {"CREATED", &ListedVersion::created_at, Format::kTime},
                            {"SIZE", &VersionView::size, Format::kBytes},
                            {"INSTANCES", &ListedVersion::instance_count},
                            {"ORIGIN", &ListedVersion::origin},
                            {"NODES", &ListedVersion::nodes}});
  return Outcome{Render(table, style, JsonText(ToApi(listed)))};
}

Result<Outcome> DeleteVersion(ApiClient& client, const Arguments& given, Style /*style*/) {
  const ImageView image = TRY(AskImage(client, Text(given, "image")));
  const std::string artifact = TRY(OwnArtifactOf(client, image));
  TRY(CheckIsNoSnapshot(image));
  // Deleting the last version deletes the image, which sf image delete asks about if a group needs
  // it.
  if (image.versions == 1)
    return Fail(Code::kConflict, "{} has only one version; use sf image delete", image.name);
  const std::string& version = Text(given, "version");
  const auto deleted = client.Call(endpoints::kDeleteArtifactVersion, {artifact, version});
  if (!deleted && deleted.error().code == Code::kNotFound)
    return Fail(Code::kNotFound, "{0} has no version {1}; see sf image versions {0}", image.name,
                version);
  TRY(deleted);
  return Outcome{};
}

Result<Outcome> ShareImage(ApiClient& client, const Arguments& given, Style /*style*/) {
  const ImageView image = TRY(AskImage(client, Text(given, "image")));
  const std::string artifact = TRY(OwnArtifactOf(client, image));
  TRY(client.Call(endpoints::kShareArtifact, {artifact}));
  return Outcome{};
}

Result<Outcome> UnshareImage(ApiClient& client, const Arguments& given, Style /*style*/) {
  const ImageView image = TRY(AskImage(client, Text(given, "image")));
  const std::string artifact = TRY(OwnArtifactOf(client, image));
  if (const ArtifactView now = TRY(client.Call(endpoints::kGetArtifact, {artifact}));
      now.shared || now.shared_with_children)
    TRY(client.Call(endpoints::kUnshareArtifact, {artifact}));
  return Outcome{};
}

Verb ImageVerb(std::string_view name, const endpoints::Operation& endpoint, std::string_view help,
               std::string_view example, std::vector<Parameter> parameters, Verb::Run run) {
  Verb verb = MakeVerb(name, endpoint, help, example, Nothing(), std::move(parameters));
  verb.run = run;
  return verb;
}

Verb ListImagesVerb() {
  return ImageVerb("list", endpoints::kListImageNames,
                   "List the images that you can use: short names, your own, and shared ones.",
                   "list",
                   {{"--other",
                     "instead, list unfinished uploads, and files that are not disk images",
                     {},
                     Type::kSwitch}},
                   &ListImages);
}

Verb VersionsVerb() {
  return ImageVerb(
      "versions", endpoints::kListArtifactVersions,
      "List the versions of an image, oldest first, or set how many are kept.", "versions mine",
      {kImageName,
       {"--keep", "keep this many versions from now on, and delete older ones", {}, Type::kNumber}},
      &ListVersions);
}

}  // namespace

Result<Outcome> ShowNamedImage(ApiClient& client, const std::string& name, Style style) {
  ShownImage image{TRY(AskImage(client, name))};
  if (image.missing) Warn(fmt::format("the file of {} is missing: no node has it", name));
  // Scripts ask whether an image exists, so a failure to get these details must not fail them.
  if (image.artifact_uuid && image.blob_uuid) {
    if (const auto artifact = client.Call(endpoints::kGetArtifact, {*image.artifact_uuid}))
      image.max_versions = artifact->max_versions;
    if (const auto blob = client.Call(endpoints::kGetBlob, {*image.blob_uuid}))
      image.nodes = blob->locations;
  }
  return Outcome{Render(ImageRecord(), style, JsonText(ToApi(image)))};
}

Noun ImageNoun() {
  return {
      "image",
      "Disk images",
      &ImageNames,
      {ListImagesVerb(),
       ImageVerb("show", endpoints::kGetImage,
                 "Show an image, what uses it, and which nodes have it.", "show mine", {kImageName},
                 &ShowImage),
       AddImageVerb(), SaveImageVerb(), FetchImageVerb(),
       ImageVerb(
           "delete", endpoints::kDeleteArtifact, "Delete images. Instances keep their disks.",
           "delete mine",
           {{"image", "names, as in sf image list, or UUIDs from its --other", {}, Type::kMany},
            {"-y,--yes",
             "do not ask for confirmation, even if a group uses the image",
             {},
             Type::kSwitch}},
           &DeleteImages),
       VersionsVerb(),
       ImageVerb("delete-version", endpoints::kDeleteArtifactVersion,
                 "Delete a version of an image. The newest remaining one is then used.",
                 "delete-version mine 2",
                 {kImageName, {"version", "its number, as in sf image versions"}}, &DeleteVersion),
       ImageVerb("share", endpoints::kShareArtifact,
                 "Share a system image with all namespaces, or a parent's image with its children. "
                 "Its older versions stay private.",
                 "share mine", {kImageName, Hidden(YesFlag())}, &ShareImage),
       ImageVerb("unshare", endpoints::kUnshareArtifact, "Stop sharing an image.", "unshare mine",
                 {kImageName}, &UnshareImage),
       DownloadImageVerb()}};
}

}  // namespace sf::cli
