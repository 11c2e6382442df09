// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/build_recipe.h"

#include <fmt/ranges.h>
#include <sodium.h>

#include <array>
#include <utility>

#include "node/base/check.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/files/file_tree.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/files/transfer.h"
#include "node/cli/run/fresh_machine.h"
#include "node/cli/run/take_member.h"
#include "node/types/image.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// A zero byte ends each text, because no text contains one.
void AddText(ContentDigest& digest, const std::string& text) {
  digest.Add({text.c_str(), text.size() + 1});
}

/// Only the execute bit of a mode counts, because the other bits follow the umask of a checkout.
std::string DigestOfTree(const FileTree& tree) {
  ContentDigest digest;
  for (const auto& [path, facts] : tree) {
    AddText(digest, path.string());
    AddText(digest, fmt::format("{} {}", static_cast<int>(facts.type), facts.mode & 0100));
    AddText(digest, facts.content);
  }
  return digest.Finish();
}

/// The API key is the secret. Argon2 makes a guess at it as slow as a login does. Without a key,
/// the digest is random, so no build is a repeat.
Result<std::string> KeyedDigestOf(const Variables& variables, const Settings& settings) {
  if (variables.empty()) return "";
  if (settings.key.empty()) return RandomHex(crypto_generichash_BYTES);
  SF_CHECK(sodium_init() >= 0);
  const std::string secret = settings.key + '\0' + ExportScript(variables);
  const std::string salt = HexDigest(settings.name_space, crypto_pwhash_SALTBYTES);
  std::array<unsigned char, crypto_generichash_BYTES> digest{};
  if (crypto_pwhash(digest.data(), digest.size(), secret.data(), secret.size(),
                    reinterpret_cast<const unsigned char*>(salt.data()),
                    crypto_pwhash_OPSLIMIT_INTERACTIVE, crypto_pwhash_MEMLIMIT_INTERACTIVE,
                    crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return Fail(Code::kInternal, "not enough memory to hash the variables");
  }
  return ToHex(digest);
}

/// Returns the blob that a new disk with this base would get, or an empty text if that is unknown.
Result<std::string> PresentBlobOf(ApiClient& client, const std::string& base) {
  constexpr std::string_view kBlobPrefix = "sf://blob/";
  if (base.empty() || Lowered(base) == "none") return "";
  if (base.starts_with(kBlobPrefix)) return base.substr(kBlobPrefix.size());
  if (!Lowered(base).starts_with("http://") && !Lowered(base).starts_with("https://")) {
    const auto image = AskImage(client, base);
    // The creation of the machine reports a name that is really unknown.
    if (!image && image.error().code == Code::kNotFound) return "";
    if (!image) return std::unexpected(image.error());
    if (image->kind != ImageKind::kShortName) return image->blob_uuid.value_or("");
  }
  return TRY(FetchImage(client, base)).blob_uuid.value_or("");
}

Result<json> RequestOf(ApiClient& client, const Job& job) {
  if (Has(job.given, "from")) return TRY(FindGroupOf(client, job)).instance;
  json request = TRY(MachineRequest(job));
  TRY(UploadLocalImages(client, request));
  return request;
}

}  // namespace

Result<BuildRecipe> BuildRecipe::Read(ApiClient& client, const Job& job) {
  BuildRecipe recipe;
  json request = TRY(RequestOf(client, job));
  for (json& disk : request["disk"]) {
    recipe.bases_.push_back(TRY(PresentBlobOf(client, TextAt(disk, "base"))));
    disk.erase("base");
  }
  // These fields leave no trace in the image.
  for (const char* const field : {"ssh_key", "delete_after", "namespace", "placed_on"})
    request.erase(field);
  recipe.parts_["machine"] = std::move(request);
  for (const char* const flag : {"command", "login", "reach"})
    recipe.parts_[flag] =
        EncodeBase64(fmt::to_string(fmt::join(All(job.given, flag), std::string(1, '\0'))));
  if (Has(job.given, "in")) recipe.UseFiles(TRY(ReadFilesToSend(Text(job.given, "in"))));
  recipe.parts_["variables"] = TRY(KeyedDigestOf(job.variables, client.settings()));
  return recipe;
}

void BuildRecipe::UseBasesOf(const InstanceView& instance) {
  bases_.clear();
  for (const DiskView& disk : instance.disks) bases_.push_back(disk.blob_uuid.value_or(""));
}

void BuildRecipe::UseFiles(const FileTree& sent) { parts_["files"] = DigestOfTree(sent); }

void BuildRecipe::UseInput(const std::optional<std::string>& digest) {
  parts_.erase("input");
  if (digest != "") parts_["input"] = digest.value_or(RandomHex(crypto_generichash_BYTES));
}

std::string BuildRecipe::Digest() const {
  return kRecipePrefix +
         HexDigest(JsonText(json::array({parts_, bases_})), crypto_generichash_BYTES);
}

}  // namespace sf::cli
