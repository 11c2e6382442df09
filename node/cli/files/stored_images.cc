// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/stored_images.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <utility>

#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/args/verb.h"
#include "node/cli/files/file_tree.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/images.h"
#include "node/types/error.h"
#include "node/types/image_name.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// Waits while the cluster inspects the upload of `file`, and deletes it if it is no disk image.
/// After the client's patience, the node of the instance finds that out.
Result<void> CheckUploadIsDisk(ApiClient& client, const std::string& file, ArtifactView upload) {
  Progress progress(kNothingChanged);
  TRY(Watch(client, endpoints::kGetArtifact, {upload.uuid}, upload, [&](Elapsed waited) {
    progress.Show(file, "being inspected");
    return NewestVersionOf(upload).inspection != Inspection::kPending ||
           waited >= client.patience();
  }));
  const VersionView version = NewestVersionOf(upload);
  if (version.inspection != Inspection::kNoDisk) return {};
  DeleteInterimArtifact(client, upload.uuid);
  return Fail(Code::kConflict, "{}: the file is not a disk image: {}", file,
              version.inspection_error.value_or(""));
}

Result<void> UploadOnce(ApiClient& client, json& base) {
  constexpr std::size_t kDigits = 24;
  const std::string file = base.is_string() ? base.get<std::string>() : "";
  if (!file.contains('/') || file.contains("://") || file.starts_with("label:")) return {};
  if (std::error_code ignored; !std::filesystem::is_regular_file(file, ignored)) {
    return Fail(Code::kInvalid,
                "invalid image '{}': a name with a slash must be an existing local file or a URL",
                file);
  }
  std::string name = std::filesystem::path(file).stem().string().substr(0, kLongestImageName / 2);
  std::ranges::replace_if(name, std::not_fn(&FitsImageName), '-');
  name += "-" + TRY(DigestOfFile(file)).substr(0, kDigits);
  base = fmt::format("sf://upload/{}/{}", client.name_space(), name);
  const auto found = client.Call(endpoints::kGetArtifact, {base.get<std::string>()});
  if (found) return CheckUploadIsDisk(client, file, *found);
  if (found.error().code != Code::kNotFound) return std::unexpected(found.error());
  const ArtifactView upload =
      TRY(UploadFile(client, file, name, {.name_space = client.name_space()}));
  TRY(CheckUploadIsDisk(client, file, upload));
  Hint(fmt::format("uploaded {} as image {}", file, name));
  return {};
}

}  // namespace

Result<ImageView> AskImage(ApiClient& client, const std::string& name, std::string* text) {
  return client.Call(endpoints::kGetImage, {name}, {}, {.text = text});
}

bool MeansOtherFile(const std::string& name, const Result<ImageView>& image) {
  return !image && image.error().code == Code::kNotFound && IsUuid(name);
}

Result<void> CheckNewImageName(ApiClient& client, const std::string& name) {
  const auto short_names = TRY(client.Call(endpoints::kListImageNames));
  return CheckImageName(name, std::ranges::contains(short_names, Lowered(name), &ImageView::name));
}

Result<ArtifactView> FetchImage(ApiClient& client, const std::string& url) {
  ArtifactView artifact = TRY(client.Call(endpoints::kCacheArtifact, {}, {.url = url}));
  Progress progress;
  const auto is_fetched = [&](Elapsed) {
    progress.Show(WithoutQueries(url), "fetching", artifact.progress);
    return !artifact.fetching;
  };
  TRY(Watch(client, endpoints::kGetArtifact, {artifact.uuid}, artifact, is_fetched,
            /*text=*/nullptr, client::kMaxRestart));
  return artifact;
}

Result<void> CheckIsDisk(const ArtifactView& artifact, const std::string& url) {
  if (artifact.error_message) return Fail(Code::kConflict, "{}", *artifact.error_message);
  if (NewestVersionOf(artifact).virtual_size != 0) return {};
  return Fail(Code::kConflict, "{} is not a disk image, is truncated, or refers to other files",
              WithoutQueries(url));
}

Result<void> NameImage(ApiClient& client, const std::string& name, const ImageAdd& request) {
  const client::CallOptions waiting_here{.caller_waits = [](const Error&) { return true; }};
  Elapsed answered{};
  bool is_first = true;
  Progress progress;
  TRY(HeldInterruption::Check());
  return WaitUntil(client, [&](Elapsed waited) -> Result<bool> {
    const auto added = client.Call(endpoints::kAddImage, {name}, request, waiting_here);
    if (added) return true;
    const Error& error = added.error();
    // The first answer may tell of an earlier inspection, which the call has started again.
    const bool is_retried = std::exchange(is_first, false) && error.reason == Reason::kInError;
    if (error.code == Code::kNotReady || is_retried) {
      answered = waited;
    } else if (error.code != Code::kUnavailable || waited - answered > client::kMaxRestart) {
      return std::unexpected(error);
    }
    progress.Show(name, "being inspected");
    return false;
  });
}

void DeleteInterimArtifact(ApiClient& client, const std::string& uuid) {
  const auto deleted = client.Call(endpoints::kDeleteArtifact, {uuid});
  if (!deleted && deleted.error().code != Code::kNotFound)
    Warn(fmt::format("cannot delete temporary artifact {}: {}", uuid, deleted.error().message));
}

Result<void> UploadLocalImages(ApiClient& client, json& body) {
  if (body.contains("image")) TRY(UploadOnce(client, body["image"]));
  if (!body.contains("disk")) return {};
  for (json& disk : body["disk"]) {
    if (disk.contains("base")) TRY(UploadOnce(client, disk["base"]));
  }
  return {};
}

}  // namespace sf::cli
