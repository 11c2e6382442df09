// SPDX-License-Identifier: Apache-2.0
#include "node/cli/verbs/agent_files.h"

#include <charconv>
#include <filesystem>
#include <string>
#include <utility>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/files/download.h"
#include "node/cli/files/upload.h"
#include "node/cli/verbs/agent_wait.h"
#include "node/types/endpoints/agent.h"
#include "node/types/endpoints/images.h"
#include "node/types/error.h"

namespace sf::cli {
namespace {

using nlohmann::json;

bool NeedsUpgrade(const Result<AgentOperationView>& asked) {
  return !asked && asked.error().reason == Reason::kUpgradeNeeded;
}

Result<bool> IsGuestDirectory(ApiClient& client, const Arguments& given, const std::string& path) {
  if (client.patience().count() == 0) return false;
  const std::string command = "test -d " + ShellQuoted(path);
  return TRY(ExecuteAndWait(client, Text(given, "instance"), command)).result.return_code == 0;
}

Result<void> CheckModeIsOctal(const std::string& text) {
  constexpr std::size_t kMaxDigits = 4;  // A longer number is a whole st_mode, in decimal.
  if (text.size() > kMaxDigits || text.find_first_of("89") == std::string::npos) return {};
  return Fail(Code::kInvalid, "--mode {} is not an octal number", text);
}

/// That of the file, unless --mode names another one. The API would read 755 as a decimal number.
json ModeToUpload(const Arguments& given) {
  std::error_code ignored;
  int mode = static_cast<int>(std::filesystem::status(Text(given, "file"), ignored).permissions() &
                              std::filesystem::perms::all);
  const std::string& text = Text(given, "mode");
  const char* const end = text.data() + text.size();
  return std::from_chars(text.data(), end, mode, 8).ptr == end ? json(mode) : json(text);
}

/// Uploads the file as a temporary artifact with a unique name. The operation keeps the data that
/// it needs, so the artifact is deleted as soon as the operation exists.
Result<AgentOperationView> PutAsBlob(ApiClient& client, const Arguments& given,
                                     const std::string& path) {
  auto uploaded = UploadFile(client, Text(given, "file"), "for-instance-" + RandomHex(8),
                             {.artifact_type = "other"});
  if (!uploaded && uploaded.error().reason == Reason::kQuotaExceeded) {
    uploaded.error().message += fmt::format(
        "; a file over {} KiB is temporarily stored in the cluster and counts against the disk "
        "quota; use sf cp to avoid this",
        kMaxInlineBytes >> 10);
  }
  const ArtifactView artifact = TRY(std::move(uploaded));
  // The API refuses a wrong mode with the status for "too early".
  const auto is_final = [](const Error& error) { return error.reason != Reason::kAgentNotReady; };
  auto asked = client.Call(endpoints::kPutGuestFile, {Text(given, "instance")},
                           {artifact.blob_uuid.value_or(""), path, ModeToUpload(given)},
                           {.caller_waits = is_final});
  const auto deleted = client.Call(endpoints::kDeleteArtifact, {artifact.uuid});
  if (asked && !deleted) return tl::unexpected(deleted.error());
  return asked;
}

Result<AgentOperationView> AskToPut(ApiClient& client, const Arguments& given,
                                    const std::string& path) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(Text(given, "file"), ignored))
    return PutAsBlob(client, given, path);
  const auto content = ReadWhole(Text(given, "file"), kMaxInlineBytes);
  if (!content) return PutAsBlob(client, given, path);
  auto asked = client.Call(endpoints::kWriteGuestFile, {Text(given, "instance")},
                           {path, EncodeBase64(*content), ModeToUpload(given)});
  return NeedsUpgrade(asked) ? PutAsBlob(client, given, path) : std::move(asked);
}

Result<Outcome> UploadToGuest(ApiClient& client, const Arguments& given, Style style) {
  TRY(CheckModeIsOctal(Text(given, "mode")));
  std::filesystem::path path = Text(given, "destination");
  if (!path.has_filename() || TRY(IsGuestDirectory(client, given, path)))
    path /= std::filesystem::path(Text(given, "file")).filename();
  const CompletedOperation done = TRY(AwaitOperation(client, TRY(AskToPut(client, given, path))));
  return Outcome{Render(Nothing(), style, done.answer)};
}

Result<AgentOperationView> AskToGet(ApiClient& client, const Arguments& given, Style style) {
  const client::Names instance = {Text(given, "instance")};
  const GetFileRequest request{Text(given, "source")};
  // Scripts may expect a content_blob in the JSON.
  if (style != Style::kJson) {
    auto asked = client.Call(endpoints::kReadGuestFile, instance, request);
    if (!NeedsUpgrade(asked)) return asked;
  }
  return client.Call(endpoints::kGetGuestFile, instance, request);
}

/// An older node or agent reports no mode. If the guest does not tell it either, the file is
/// private.
Result<unsigned> ModeToDownload(ApiClient& client, const Arguments& given,
                                const CommandResult& fetched) {
  constexpr unsigned kPermissions = 0777;
  constexpr unsigned kOwnerMayWrite = 0600;
  auto mode = static_cast<unsigned>(fetched.mode.value_or(0));
  if (!fetched.mode) {
    const std::string command = "stat -L -c %a -- " + ShellQuoted(Text(given, "source"));
    const std::string digits =
        TRY(ExecuteAndWait(client, Text(given, "instance"), command)).result.output;
    std::from_chars(digits.data(), digits.data() + digits.size(), mode, 8);
  }
  return (mode & kPermissions) | kOwnerMayWrite;
}

Result<ByteSource> FetchedBytes(ApiClient& client, const CommandResult& fetched) {
  if (!fetched.content_blob.empty()) return BytesOfBlob(client, fetched.content_blob);
  if (fetched.content_expired)
    return Fail(Code::kConflict, "the node no longer has the file; download it again");
  std::string content = TRY(DecodeBase64(fetched.content));
  return ByteSource([bytes = std::move(content)](const ByteSink& sink) { return sink(bytes); });
}

Result<Outcome> DownloadFromGuest(ApiClient& client, const Arguments& given, Style style) {
  const CompletedOperation done = TRY(AwaitOperation(client, TRY(AskToGet(client, given, style))));
  std::error_code ignored;
  std::filesystem::path path = Text(given, "destination");
  if (std::filesystem::is_directory(path, ignored))
    path /= std::filesystem::path(Text(given, "source")).filename();
  const unsigned mode = path == "-" ? 0 : TRY(ModeToDownload(client, given, done.result));
  TRY(WriteDownload(TRY(FetchedBytes(client, done.result)), path, mode));
  if (path == "-") return Outcome{};
  return Outcome{Render(Nothing(), style, done.answer)};
}

}  // namespace

Verb AgentUploadVerb() {
  Verb verb = MakeVerb(
      "upload", endpoints::kWriteGuestFile, "Copy a file into an instance through its agent.",
      "upload web1 motd /etc/motd", Nothing(),
      {{"instance", "its name or UUID"},
       {"file", "local file to read"},
       {"destination", "file or directory in the instance"},
       {"--mode", "file mode, as for chmod (default: that of the file)", &PutFileRequest::mode}});
  verb.calls.push_back({endpoints::kPutGuestFile});
  verb.run = &UploadToGuest;
  return verb;
}

Verb AgentDownloadVerb() {
  Verb verb = MakeVerb("download", endpoints::kReadGuestFile,
                       "Copy a file out of an instance through its agent.",
                       "download web1 /etc/motd motd", Nothing(),
                       {{"instance", "its name or UUID"},
                        {"source", "path in the instance"},
                        {"destination", "local file or directory; - for standard output"}});
  verb.calls.push_back({endpoints::kGetGuestFile});
  verb.run = &DownloadFromGuest;
  return verb;
}

}  // namespace sf::cli
