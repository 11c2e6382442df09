// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/stored_images.h"

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <functional>
#include <utility>

#include "node/base/text.h"
#include "node/cli/args/verb.h"
#include "node/cli/files/file_tree.h"
#include "node/cli/files/upload.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/types/error.h"

namespace sf::cli {
namespace {

using nlohmann::json;

constexpr std::size_t kLongestImageName = 100;

bool FitsImageName(unsigned char c) {
  return std::isalnum(c) != 0 ||
         std::string_view("._-:+").find(static_cast<char>(c)) != std::string_view::npos;
}

Result<void> UploadOnce(ApiClient& client, json& base) {
  constexpr std::size_t kDigits = 24;
  const std::string file = base.is_string() ? base.get<std::string>() : "";
  if (file.find('/') == std::string::npos || file.find("://") != std::string::npos ||
      file.starts_with("label:"))
    return {};
  if (std::error_code ignored; !std::filesystem::is_regular_file(file, ignored)) {
    return Fail(Code::kInvalid, "{} has a slash, but is neither a file here nor a URL", file);
  }
  std::string name = std::filesystem::path(file).stem().string().substr(0, kLongestImageName / 2);
  std::ranges::replace_if(name, std::not_fn(&FitsImageName), '-');
  name += "-" + TRY(DigestOfFile(file)).substr(0, kDigits);
  base = fmt::format("sf://upload/{}/{}", client.name_space(), name);
  const auto found = client.Call("GET", "/artifacts/" + PercentEncoded(base.get<std::string>()));
  if (found) return {};
  if (found.error().code != Code::kNotFound) return tl::unexpected(found.error());
  TRY(UploadFile(client, file, name, {{"namespace", client.name_space()}}));
  Hint(fmt::format("{} is kept as the image {}", file, name));
  return {};
}

}  // namespace

Result<json> AskImage(ApiClient& client, const std::string& name) {
  return client.AskNewerNode("GET", PathOf({"GET", "/images/{name}"}, {{"name", {name}}}), nullptr);
}

bool LooksLikeSize(std::string_view word) {
  constexpr std::size_t kLongestUnit = 3;
  const std::size_t digits = std::min(word.find_first_not_of("0123456789.,+- "), word.size());
  return word.empty() || (digits > 0 && word.size() - digits <= kLongestUnit &&
                          word.find('/') == std::string_view::npos);
}

Result<void> CheckImageName(ApiClient& client, const std::string& name) {
  if (name.empty() || name.size() > kLongestImageName || name.starts_with('-') ||
      name.starts_with('.') || !std::ranges::all_of(name, &FitsImageName)) {
    return Fail(Code::kInvalid,
                "'{}' cannot name an image: a name has up to {} letters, digits and . _ - : +",
                name, kLongestImageName);
  }
  const char* other = nullptr;
  if (Lowered(name) == "none") other = "a blank disk";
  if (name.starts_with("label:")) other = "a label";
  if (LooksLikeSize(name)) other = "the size of a disk";
  for (const json& image : TRY(client.AskNewerNode("GET", "/images", nullptr))) {
    if (TextAt(image, "name") == Lowered(name)) other = "the image of a vendor";
  }
  if (other == nullptr) return {};
  return Fail(Code::kInvalid, "{} means {}; choose another name", name, other);
}

Result<json> FetchImage(ApiClient& client, const std::string& url) {
  json artifact = TRY(client.Ask("POST", "/artifacts", {{"url", url}}));
  const std::string path = "/artifacts/" + TextAt(artifact, "uuid");
  Progress progress(client);
  for (const Backoff waiting; artifact.value("fetching", false);) {
    progress.Show({{"name", WithoutQueries(url)},
                   {"state", "fetching"},
                   {"progress", artifact.at("progress")}});
    TRY(waiting.Pause());
    auto shown = client.Ask("GET", path);
    if (!shown && shown.error().code != Code::kUnavailable) return shown;
    if (shown) artifact = *std::move(shown);
  }
  return artifact;
}

Result<void> NameBlob(ApiClient& client, const std::string& name, const std::string& blob,
                      const json& metadata) {
  for (const auto& entry : metadata.items()) {
    TRY(client.Call("PUT", fmt::format("/blobs/{}/metadata/{}", blob, entry.key()),
                    {{"value", entry.value()}}));
  }
  TRY(HeldInterruption::Check());
  TRY(client.Call("POST", PathOf({"POST", "/label/{name}"}, {{"name", {name}}}),
                  {{"blob_uuid", blob}}));
  return {};
}

void DeleteInterimArtifact(ApiClient& client, const std::string& uuid) {
  const auto deleted = client.Call("DELETE", "/artifacts/" + uuid);
  if (!deleted && deleted.error().code != Code::kNotFound)
    Warn(fmt::format("the artifact {} is left: {}", uuid, deleted.error().message));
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
