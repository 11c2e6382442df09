// SPDX-License-Identifier: Apache-2.0
// sf image manages by name what disks are made from. Each name that a user gives is a label.
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/files/download.h"
#include "node/cli/files/unpack.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/verbs/stored_images.h"
#include "node/types/codec.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr Parameter kImageName = {"image", "its name, as in sf image list"};

View ImageRecord() {
  return Record({{"Name", "/name"},
                 {"Full name", "/url"},
                 {"Origin", "/origin"},
                 {"Namespace", "/namespace"},
                 {"Shared", "/shared"},
                 {"Size", "/size", Format::kBytes},
                 {"Size as a disk", "/disk_size", Format::kBytes},
                 {"Created", "/created_at", Format::kTime},
                 {"Instances", "/instances"},
                 {"Groups", "/groups"},
                 {"Versions", "/versions"}});
}

Result<ImageView> FindNamedImage(ApiClient& client, const std::string& name) {
  return ReadAnswer<ImageView>(TRY(AskImage(client, name)));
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
  return image.shared ? "shared, " + origin : origin;
}

Result<Outcome> ListImages(ApiClient& client, const Arguments& /*given*/, Style style) {
  json images = TRY(client.AskNewerNode("GET", "/images", {{"all", true}}));
  for (json& entry : images) {
    if (style == Style::kJson) break;
    const ImageView image = TRY(ReadAnswer<ImageView>(entry));
    entry["users"] = UsersInWords(image);
    if (style == Style::kPretty) entry["origin"] = OriginInWords(image);
  }
  const View table = Table({{"NAME", "/name"},
                            {"SIZE", "/size", Format::kBytes},
                            {"AGE", "/created_at", Format::kAge},
                            {"USERS", "/users"},
                            {"ORIGIN", "/origin"}});
  return Outcome{Render(table, style, ToText(images))};
}

Result<Outcome> ShowNamed(ApiClient& client, const std::string& name, Style style) {
  const json image = TRY(AskImage(client, name));
  return Outcome{Render(ImageRecord(), style, ToText(image))};
}

Result<Outcome> ShowImage(ApiClient& client, const Arguments& given, Style style) {
  return ShowNamed(client, Text(given, "image"), style);
}

json NewestVersionOf(const json& artifact) {
  return artifact.at("blobs").value(artifact.at("index").dump(), json::object());
}

/// `source` is the file or URL that `artifact` was made from.
Result<void> CheckIsDisk(const json& artifact, const std::string& source) {
  const std::string error = TextAt(artifact, "error_message");
  if (!error.empty()) return Fail(Code::kConflict, "{}", error);
  if (NewestVersionOf(artifact).value("virtual size", json(0)) != 0) return {};
  return Fail(Code::kConflict, "{} is no disk image, or is cut off, or refers to other files",
              WithoutQueries(source));
}

/// Waits for the verdict on the upload of `file`.
Result<void> AwaitInspection(ApiClient& client, const json& artifact, const std::string& file) {
  json version = NewestVersionOf(artifact);
  if (!version.contains("inspection")) {
    if (!IsPacked(file)) return CheckIsDisk(artifact, file);
    Warn(fmt::format("{} is not checked, because the node has an older release", file));
    return {};
  }
  Progress progress(client);
  for (const Backoff waiting; TextAt(version, "inspection") == "pending";) {
    progress.Show({{"name", file}, {"state", "being inspected"}});
    TRY(waiting.Pause());
    const auto shown = client.Ask("GET", "/artifacts/" + TextAt(artifact, "uuid"));
    if (!shown && shown.error().code != Code::kUnavailable) return tl::unexpected(shown.error());
    if (shown) version = NewestVersionOf(*shown);
  }
  const std::string verdict = TextAt(version, "inspection");
  if (verdict == "disk") return {};
  return Fail(Code::kConflict, "{} {}: {}", file,
              verdict == "no_disk" ? "is no disk image" : "could not be inspected",
              TextAt(version, "inspection_error"));
}

Result<void> AddFromFile(ApiClient& client, const std::string& name, const std::string& file) {
  const json artifact = json::parse(
      TRY(UploadFile(client, file, fmt::format("{}-new-{}", name, RandomHex(4)), json::object())),
      nullptr, /*allow_exceptions=*/false);
  const HeldInterruption held("deleting what was uploaded");
  auto named = AwaitInspection(client, artifact, file);
  const std::string origin = "file " + std::filesystem::path(file).filename().string();
  if (named) named = NameBlob(client, name, TextAt(artifact, "blob_uuid"), {{kOriginKey, origin}});
  DeleteInterimArtifact(client, TextAt(artifact, "uuid"));
  return named;
}

Result<void> AddFromUrl(ApiClient& client, const std::string& name, const std::string& url) {
  const json before = TRY(client.Ask("GET", "/artifacts"));
  const json artifact = TRY(FetchImage(client, url));
  const HeldInterruption held("deleting what was fetched");
  auto named = CheckIsDisk(artifact, url);
  if (named)
    named =
        NameBlob(client, name, TextAt(artifact, "blob_uuid"), {{kOriginKey, WithoutQueries(url)}});
  const auto is_it = [&artifact](const json& one) { return one.at("uuid") == artifact.at("uuid"); };
  if (std::ranges::none_of(before, is_it)) DeleteInterimArtifact(client, TextAt(artifact, "uuid"));
  return named;
}

Result<Outcome> AddImage(ApiClient& client, const Arguments& given, Style style) {
  const std::string& name = Text(given, "name");
  const std::string& source = Text(given, "source");
  const bool is_url = source.find("://") != std::string::npos;
  if (std::error_code ignored; !is_url && !std::filesystem::exists(source, ignored)) {
    return Fail(Code::kInvalid, "{} is neither a file nor a URL (usage: sf image add NAME FILE)",
                source);
  }
  TRY(CheckImageName(client, name));
  TRY(is_url ? AddFromUrl(client, name, source) : AddFromFile(client, name, source));
  return ShowNamed(client, name, style);
}

/// Returns the path of the artifact of `image`, if the namespace may change it.
Result<std::string> OwnArtifactOf(const ApiClient& client, const ImageView& image) {
  if (!image.artifact_uuid)
    return Fail(Code::kConflict, "{} is a short name of the cluster, and no file of it is stored",
                image.name);
  if (image.name_space != client.name_space()) {
    return Fail(Code::kConflict, "{} is shared by the namespace {}, which alone can change it",
                image.name, image.name_space.value_or(""));
  }
  return "/artifacts/" + *image.artifact_uuid;
}

Result<void> DeleteNamed(ApiClient& client, const std::string& name, bool is_confirmed) {
  const ImageView image = TRY(FindNamedImage(client, name));
  const std::string path = TRY(OwnArtifactOf(client, image));
  const bool is_fetched_again =
      image.kind == ImageKind::kShortName || image.kind == ImageKind::kUrl;
  if (!image.groups.empty() && !is_fetched_again && !is_confirmed) {
    const std::string consequence = fmt::format("Without {}, these groups can make no members: {}.",
                                                name, fmt::join(image.groups, ", "));
    if (::isatty(STDIN_FILENO) != 1)
      return Fail(Code::kConflict, "{} Add --yes to delete it all the same", consequence);
    TRY(Confirm(consequence));
  }
  TRY(client.Call("DELETE", path));
  if (const auto next = FindNamedImage(client, name); next && next->url != image.url)
    Warn(fmt::format("{} now means {}", name, next->url));
  return {};
}

Result<Outcome> DeleteImages(ApiClient& client, const Arguments& given, Style /*style*/) {
  for (const std::string& name : All(given, "image"))
    TRY(DeleteNamed(client, name, Has(given, "yes")));
  return Outcome{};
}

Result<void> ConfirmOlderVersions(ApiClient& client, const ImageView& image,
                                  const std::string& path) {
  std::vector<std::string> older;
  for (const json& version : TRY(client.Ask("GET", path + "/versions"))) {
    if (TextAt(version, "uuid") == image.blob_uuid) continue;
    const json blob = TRY(client.Ask("GET", "/blobs/" + TextAt(version, "uuid")));
    const std::string origin = TextAt(blob.at("metadata"), kOriginKey);
    older.push_back(fmt::format("version {} ({}{} old)", version.at("index").dump(),
                                origin.empty() ? "" : origin + ", ",
                                AgeInWords(blob.value("fetched_at", 0.0))));
  }
  if (older.empty()) return {};
  return Confirm(fmt::format("All namespaces can then also read the older versions of {}: {}.",
                             image.name, fmt::join(older, ", ")));
}

Result<Outcome> ShareImage(ApiClient& client, const Arguments& given, Style /*style*/) {
  const ImageView image = TRY(FindNamedImage(client, Text(given, "image")));
  const std::string path = TRY(OwnArtifactOf(client, image));
  if (MayAsk(given)) TRY(ConfirmOlderVersions(client, image, path));
  TRY(client.Call("POST", path + "/share"));
  return Outcome{};
}

Result<Outcome> UnshareImage(ApiClient& client, const Arguments& given, Style /*style*/) {
  const ImageView image = TRY(FindNamedImage(client, Text(given, "image")));
  const std::string path = TRY(OwnArtifactOf(client, image));
  if (TRY(client.Ask("GET", path)).value("shared", false))
    TRY(client.Call("POST", path + "/unshare"));
  if (!TRY(FindNamedImage(client, image.url)).shared) return Outcome{};
  std::vector<std::string> others;
  for (const json& other : TRY(client.Ask("GET", "/artifacts"))) {
    const auto is_same = [&image](const json& blob) {
      return TextAt(blob, "uuid") == image.blob_uuid;
    };
    if (other.value("shared", false) && std::ranges::any_of(other.at("blobs"), is_same))
      others.push_back(TextAt(other, "source_url"));
  }
  return Fail(Code::kConflict, "{} is still shared, because these have the same file: {}",
              image.name, fmt::join(others, ", "));
}

Result<Outcome> DownloadImage(ApiClient& client, const Arguments& given, Style /*style*/) {
  const ImageView image = TRY(FindNamedImage(client, Text(given, "image")));
  const json artifact =
      TRY(image.artifact_uuid ? client.Ask("GET", "/artifacts/" + *image.artifact_uuid)
                              : FetchImage(client, image.name));
  if (!image.artifact_uuid) TRY(CheckIsDisk(artifact, image.url));
  std::filesystem::path file = Text(given, "destination");
  if (std::error_code ignored; std::filesystem::is_directory(file, ignored))
    file /= std::filesystem::path(WithoutQueries(image.name)).filename();
  TRY(DownloadBlob(client, {{"destination", {file}}}, ToText(artifact)));
  return Outcome{};
}

Verb ImageVerb(std::string_view name, Call call, std::string_view help, std::string_view example,
               std::vector<Parameter> parameters, Verb::Run run) {
  Verb verb =
      MakeVerb(name, call.method, call.path, help, example, Nothing(), std::move(parameters));
  verb.run = run;
  return verb;
}

}  // namespace

Noun ImageNoun() {
  return {"image",
          "What disks are made from",
          "/images?all=true",
          {ImageVerb("list", {"GET", "/images"},
                     "List the images that you can use: short names, your own, and shared ones.",
                     "list", {}, &ListImages),
           ImageVerb("show", {"GET", "/images/{image}"}, "Show an image, and who uses it.",
                     "show mine", {kImageName}, &ShowImage),
           ImageVerb("add", {"POST", "/label/{name}"},
                     "Give a name to a file or to the file at a URL. A name that exists gets a new "
                     "version.",
                     "add mine disk.qcow2",
                     {{"name", "for the image"}, {"source", "a file, or a URL"}}, &AddImage),
           ImageVerb("delete", {"DELETE", "/artifacts/{uuid}"},
                     "Delete images. Instances keep their disks.", "delete mine",
                     {{"image", "names, as in sf image list", {}, Type::kMany},
                      {"-y,--yes", "do not ask if a group needs it", {}, Type::kSwitch}},
                     &DeleteImages),
           ImageVerb("share", {"POST", "/artifacts/{uuid}/share"},
                     "Let all namespaces use an image; for administrators.", "share mine",
                     {kImageName, YesFlag()}, &ShareImage),
           ImageVerb("unshare", {"POST", "/artifacts/{uuid}/unshare"}, "Stop sharing an image.",
                     "unshare mine", {kImageName}, &UnshareImage),
           ImageVerb("download", {"GET", "/blobs/{uuid}/data"}, "Download an image to a new file.",
                     "download mine disk.qcow2", {kImageName, {"destination", "the file"}},
                     &DownloadImage)}};
}

}  // namespace sf::cli
