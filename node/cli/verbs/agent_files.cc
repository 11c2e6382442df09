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

/// Runs test(1) in the guest. With --async continue, sf cannot wait for that, and assumes false.
Result<bool> TestInGuest(ApiClient& client, const Arguments& given, std::string_view test,
                         const std::string& path) {
  if (client.patience().count() == 0) return false;
  const std::string command = fmt::format("test {} {}", test, ShellQuoted(path));
  return TRY(ExecuteAndWait(client, Text(given, "instance"), command)).result.return_code == 0;
}

Result<void> CheckModeIsOctal(const std::string& text) {
  constexpr std::size_t kMaxDigits = 4;  // A longer number is a whole st_mode, in decimal.
  if (text.size() > kMaxDigits || text.find_first_of("89") == std::string::npos) return {};
  return Fail(Code::kInvalid, "--mode {} is not an octal number", text);
}

/// Converts 0640 to "u=rw,g=r,o=".
std::string InSymbols(int mode) {
  const auto letters = [mode](int shift) {
    const int bits = mode >> shift;
    return fmt::format("{}{}{}", (bits & 4) != 0 ? "r" : "", (bits & 2) != 0 ? "w" : "",
                       (bits & 1) != 0 ? "x" : "");
  };
  return fmt::format("u={},g={},o={}", letters(6), letters(3), letters(0));
}

/// That of the file, unless --mode names another one. Symbols change the mode of an existing
/// target, or else that of the file. A pipe has no mode to pass on, so it leaves that of the
/// target.
Result<json> ModeToUpload(ApiClient& client, const Arguments& given, const std::string& target) {
  constexpr int kUsualMode = 0644;
  std::error_code ignored;
  const auto source = std::filesystem::status(Text(given, "file"), ignored);
  const bool is_file = std::filesystem::is_regular_file(source);
  const int own =
      is_file ? static_cast<int>(source.permissions() & std::filesystem::perms::all) : kUsualMode;
  const std::string text = is_file || Has(given, "mode") ? Text(given, "mode") : "u=u";
  const char* const end = text.data() + text.size();
  if (int mode = own; std::from_chars(text.data(), end, mode, 8).ptr == end)
    return json(fmt::format("0{:o}", mode));
  const bool is_symbolic = text.find_first_of("+-=") != std::string::npos;
  if (is_symbolic && TRY(TestInGuest(client, given, "! -e", target)))
    return json(InSymbols(own) + "," + text);
  return json(text);
}

struct FileToPut {
  std::string instance;
  std::string source;
  std::string target;
  json mode;
};

/// Uploads the file as a temporary artifact with a unique name. The operation keeps the data that
/// it needs, so the artifact is deleted as soon as the operation exists.
Result<AgentOperationView> PutAsBlob(ApiClient& client, const FileToPut& file) {
  auto uploaded =
      UploadFile(client, file.source, "for-instance-" + RandomHex(8), {.artifact_type = "other"});
  if (!uploaded && uploaded.error().reason == Reason::kQuotaExceeded) {
    uploaded.error().message += fmt::format(
        "; a file over {} KiB is temporarily stored in the cluster and counts against the disk "
        "quota; use sf cp to avoid this",
        kMaxInlineBytes >> 10);
  }
  const ArtifactView artifact = TRY(std::move(uploaded));
  // The API refuses a wrong mode with the status for "too early".
  const auto is_final = [](const Error& error) { return error.reason != Reason::kAgentNotReady; };
  auto asked = client.Call(endpoints::kPutGuestFile, {file.instance},
                           {artifact.blob_uuid.value_or(""), file.target, file.mode},
                           {.caller_waits = is_final});
  const auto deleted = client.Call(endpoints::kDeleteArtifact, {artifact.uuid});
  if (asked && !deleted) return std::unexpected(deleted.error());
  return asked;
}

Result<AgentOperationView> AskToPut(ApiClient& client, const FileToPut& file) {
  std::error_code ignored;
  if (!std::filesystem::is_regular_file(file.source, ignored)) return PutAsBlob(client, file);
  const auto content = ReadWhole(file.source, kMaxInlineBytes);
  if (!content) return PutAsBlob(client, file);
  return client.Call(endpoints::kWriteGuestFile, {file.instance},
                     {file.target, EncodeBase64(*content), file.mode});
}

Result<Outcome> UploadToGuest(ApiClient& client, const Arguments& given, Style style) {
  TRY(CheckModeIsOctal(Text(given, "mode")));
  const std::string& source = Text(given, "file");
  const auto spooled = TRY(SpoolIfPipe(source));
  std::filesystem::path target = Text(given, "destination");
  if (!target.has_filename() || TRY(TestInGuest(client, given, "-d", target)))
    target /= std::filesystem::path(source).filename();
  const json mode = TRY(ModeToUpload(client, given, target));
  const FileToPut file{Text(given, "instance"), spooled ? spooled->path() : source, target, mode};
  const CompletedOperation done = TRY(RunOperation(client, [&] { return AskToPut(client, file); }));
  return Outcome{Render(Nothing(), style, done.answer)};
}

Result<AgentOperationView> AskToGet(ApiClient& client, const Arguments& given, Style style) {
  const client::Names instance = {Text(given, "instance")};
  const GetFileRequest request{Text(given, "source")};
  // Scripts may expect a content_blob in the JSON.
  if (style != Style::kJson) return client.Call(endpoints::kReadGuestFile, instance, request);
  return client.Call(endpoints::kGetGuestFile, instance, request);
}

/// An older agent reports no mode. If the guest does not tell it either, the file is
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
  const CompletedOperation done =
      TRY(RunOperation(client, [&] { return AskToGet(client, given, style); }));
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
       {"file", "local file to read, or a pipe such as /dev/stdin"},
       {"destination", "file or directory in the instance"},
       {"--mode", "file mode, as for chmod (default: that of the file)", &PutFileRequest::mode}});
  verb.calls.push_back(endpoints::kPutGuestFile);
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
  verb.calls.push_back(endpoints::kGetGuestFile);
  verb.run = &DownloadFromGuest;
  return verb;
}

}  // namespace sf::cli
