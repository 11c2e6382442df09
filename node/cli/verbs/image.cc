// SPDX-License-Identifier: Apache-2.0
// sf image manages by name what disks are made from.
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/args/confirmation.h"
#include "node/cli/files/download.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/disk_snapshots.h"
#include "node/cli/verbs/named_snapshots.h"
#include "node/types/codec.h"
#include "node/types/endpoints/images.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

const Parameter kImageName = {"image", "its name, as in sf image list"};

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
                 {"Versions", &ImageView::versions}});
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

Result<Outcome> ListImages(ApiClient& client, const Arguments& /*given*/, Style style) {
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

Result<Outcome> ShowNamed(ApiClient& client, const std::string& name, Style style) {
  std::string answer;
  if (TRY(AskImage(client, name, &answer)).missing)
    Warn(fmt::format("the file of {} is missing: no node has it", name));
  return Outcome{Render(ImageRecord(), style, answer)};
}

Result<Outcome> ShowImage(ApiClient& client, const Arguments& given, Style style) {
  return ShowNamed(client, Text(given, "image"), style);
}

Result<void> CheckIsDisk(const ArtifactView& artifact, const std::string& url) {
  if (artifact.error_message) return Fail(Code::kConflict, "{}", *artifact.error_message);
  if (NewestVersionOf(artifact).virtual_size != 0) return {};
  return Fail(Code::kConflict, "{} is not a disk image, is truncated, or refers to other files",
              WithoutQueries(url));
}

Result<void> AddFromFile(ApiClient& client, const std::string& name, const std::string& file) {
  const std::string origin = "file " + std::filesystem::path(file).filename().string();
  const auto add = [&](const std::string& upload) {
    auto named =
        NameImage(client, name, {.upload_uuid = upload, .metadata = {{kOriginKey, origin}}});
    if (!named && named.error().code == Code::kNotFound)
      named.error().message +=
          "; if a response was lost, the image may already have been added: see sf image show " +
          name;
    return named;
  };
  auto added = WithUpload(client, file, name, {.name_space = client.name_space()}, add);
  if (!added && added.error().field == KeyOf(&ImageAdd::upload_uuid))
    added.error().message.insert(0, file + ": ");
  return added;
}

Result<void> AddFromUrl(ApiClient& client, const std::string& name, const std::string& url) {
  const auto before = TRY(client.Call(endpoints::kListArtifacts));
  const ArtifactView artifact = TRY(FetchImage(client, url));
  const HeldInterruption held("deleting the download");
  auto named = CheckIsDisk(artifact, url);
  if (named)
    named = NameImage(
        client, name,
        {.blob_uuid = artifact.blob_uuid, .metadata = {{kOriginKey, WithoutQueries(url)}}});
  if (!std::ranges::contains(before, artifact.uuid, &ArtifactView::uuid))
    DeleteInterimArtifact(client, artifact.uuid);
  return named;
}

/// NameImage() accepts only disks, so the variables get their name as a label.
Result<void> AddUefiVariables(ApiClient& client, const std::string& name, const std::string& file) {
  const ArtifactView upload =
      TRY(UploadFile(client, file, "nvram-" + MakeUuid(), {.name_space = client.name_space()}));
  const HeldInterruption held("deleting the upload");
  auto named = client.Call(endpoints::kSetLabel, {name}, {upload.blob_uuid.value_or("")});
  DeleteInterimArtifact(client, upload.uuid);
  TRY(std::move(named));
  return {};
}

Result<Outcome> AddImage(ApiClient& client, const Arguments& given, Style style) {
  constexpr std::string_view kBlobPrefix = "sf://blob/";
  const std::string& name = Text(given, "name");
  const std::string& source = Text(given, "source");
  const bool is_url = source.contains("://");
  if (std::error_code ignored; !is_url && !std::filesystem::exists(source, ignored)) {
    return Fail(
        Code::kInvalid,
        "invalid source '{}': expected an existing file or a URL (usage: sf image add NAME FILE)",
        source);
  }
  if (is_url) TRY(CheckLacks(given, {"nvram"}, "requires a local file"));
  TRY(CheckNewImageName(client, name));
  if (Has(given, "nvram")) {
    TRY(AddUefiVariables(client, name, source));
  } else if (source.starts_with(kBlobPrefix)) {
    TRY(NameImage(client, name, {.blob_uuid = source.substr(kBlobPrefix.size())}));
  } else {
    TRY(is_url ? AddFromUrl(client, name, source) : AddFromFile(client, name, source));
  }
  return ShowNamed(client, name, style);
}

Result<Outcome> SaveImage(ApiClient& client, const Arguments& given, Style style) {
  TRY(CheckNewImageName(client, Text(given, "name")));
  return SaveDiskAsImage(client, given, Text(given, "name"), style);
}

Result<Outcome> FetchNewest(ApiClient& client, const Arguments& given, Style /*style*/) {
  const std::string& url = Text(given, "url");
  TRY(CheckIsDisk(TRY(FetchImage(client, url)), url));
  return Outcome{};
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

Result<void> DeleteNamed(ApiClient& client, const Arguments& given, const std::string& name) {
  const ImageView image = TRY(AskImage(client, name));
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
};

void ListApiFields(ListedVersion& version, auto field) {
  ListApiFields(static_cast<VersionView&>(version), field);
  field("created_at", version.created_at, {});
  field("origin", version.origin, {});
  field("instance_count", version.instance_count, {});
}

Result<std::vector<VersionView>> VersionsOf(ApiClient& client, const ImageView& image) {
  if (!image.artifact_uuid) return {};
  return client.Call(endpoints::kListArtifactVersions, {*image.artifact_uuid});
}

Result<Outcome> ListVersions(ApiClient& client, const Arguments& given, Style style) {
  const ImageView image = TRY(AskImage(client, Text(given, "image")));
  std::vector<ListedVersion> listed;
  for (const VersionView& version : TRY(VersionsOf(client, image))) {
    const BlobView blob = TRY(client.Call(endpoints::kGetBlob, {version.uuid}));
    listed.push_back({version, blob.fetched_at, TextAt(blob.metadata, kOriginKey),
                      std::ssize(version.instances)});
  }
  const View table = Table({{"VERSION", &VersionView::index},
                            {"CREATED", &ListedVersion::created_at, Format::kTime},
                            {"SIZE", &VersionView::size, Format::kBytes},
                            {"INSTANCES", &ListedVersion::instance_count},
                            {"ORIGIN", &ListedVersion::origin}});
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
  if (!TRY(AskImage(client, image.url)).shared) return Outcome{};
  std::vector<std::string> others;
  for (const ArtifactView& other : TRY(client.Call(endpoints::kListArtifacts))) {
    const auto is_same = [&image](const auto& version) {
      return version.second.uuid == image.blob_uuid;
    };
    if (other.shared && std::ranges::any_of(other.blobs, is_same))
      others.push_back(other.source_url);
  }
  return Fail(Code::kConflict,
              "{} is still shared, because these shared artifacts contain the same file: {}",
              image.name, fmt::join(others, ", "));
}

Result<Outcome> DownloadImage(ApiClient& client, const Arguments& given, Style /*style*/) {
  const std::string& name = Text(given, "image");
  if (const std::size_t slash = name.rfind('/');
      slash != std::string::npos && !name.ends_with('/') && !name.contains(':')) {
    const std::string snapshot = name.substr(slash + 1);
    const auto all = TRY(SnapshotsOf(client, name.substr(0, slash), snapshot));
    TRY(DownloadSnapshot(client, all[TRY(PositionOfSnapshot(all, snapshot))],
                         Text(given, "destination")));
    return Outcome{};
  }
  const ImageView image = TRY(AskImage(client, name));
  const ArtifactView artifact =
      TRY(image.artifact_uuid ? client.Call(endpoints::kGetArtifact, {*image.artifact_uuid})
                              : FetchImage(client, image.name));
  if (!image.artifact_uuid) TRY(CheckIsDisk(artifact, image.url));
  std::filesystem::path file = Text(given, "destination");
  if (std::error_code ignored; std::filesystem::is_directory(file, ignored))
    file /= std::filesystem::path(WithoutQueries(image.name)).filename();
  TRY(DownloadNewest(client, artifact, file));
  return Outcome{};
}

Verb ImageVerb(std::string_view name, const endpoints::Operation& endpoint, std::string_view help,
               std::string_view example, std::vector<Parameter> parameters, Verb::Run run) {
  Verb verb = MakeVerb(name, endpoint, help, example, Nothing(), std::move(parameters));
  verb.run = run;
  return verb;
}

Verb SaveVerb() {
  Verb verb =
      ImageVerb("save", endpoints::kTakeSnapshot, "Save a disk of an instance as an image.",
                "save golden web1",
                {{"name", "name of the image"},
                 {"instance", "its name or UUID"},
                 {"-d,--device", "the disk, such as vdc (default: the first)"},
                 {"--thin", "store only the differences from the disk's image", {}, Type::kSwitch},
                 Hidden(YesFlag())},
                &SaveImage);
  verb.confirmation = {.loss = &LossOfEach<&LossOfOldestUnnamed>, .binds_scripts = true};
  return verb;
}

}  // namespace

Noun ImageNoun() {
  return {
      "image",
      "Disk images",
      &ImageNames,
      {ImageVerb("list", endpoints::kListImageNames,
                 "List the images that you can use: short names, your own, and shared ones.",
                 "list", {}, &ListImages),
       ImageVerb("show", endpoints::kGetImage, "Show an image and what uses it.", "show mine",
                 {kImageName}, &ShowImage),
       ImageVerb("add", endpoints::kAddImage,
                 "Add an image from a file or URL. If the name exists, this adds a new version.",
                 "add mine disk.qcow2",
                 {{"name", "name of the image"},
                  {"source", "a file, a URL, or the sf://blob/UUID of an unnamed snapshot"},
                  {"--nvram",
                   "the file has UEFI variables, for --nvram-template label:NAME",
                   {},
                   Type::kSwitch}},
                 &AddImage),
       SaveVerb(),
       ImageVerb("fetch", endpoints::kCacheArtifact,
                 "Fetch the newest file of a URL or a short name before an instance needs it.",
                 "fetch debian:13", {{"url", "a URL, or a short name"}}, &FetchNewest),
       ImageVerb("delete", endpoints::kDeleteArtifact, "Delete images. Instances keep their disks.",
                 "delete mine",
                 {{"image", "names, as in sf image list", {}, Type::kMany},
                  {"-y,--yes",
                   "do not ask for confirmation, even if a group uses the image",
                   {},
                   Type::kSwitch}},
                 &DeleteImages),
       ImageVerb("versions", endpoints::kListArtifactVersions,
                 "List the versions of an image, oldest first.", "versions mine", {kImageName},
                 &ListVersions),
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
       ImageVerb("download", endpoints::kDownloadBlob,
                 "Download an image, or all disks of a snapshot, to new files.",
                 "download mine disk.qcow2",
                 {{"image", "its name, as in sf image list, or INSTANCE/SNAPSHOT"},
                  {"destination", "local file to create, or a directory"}},
                 &DownloadImage)}};
}

}  // namespace sf::cli
