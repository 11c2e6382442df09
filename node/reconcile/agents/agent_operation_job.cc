// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/agent_operation_job.h"

#include <system_error>

#include "images/image_index.h"
#include "node/base/log.h"
#include "node/base/pause.h"
#include "node/base/test_point.h"
#include "node/base/text_encoding.h"
#include "node/types/error.h"

namespace sf::reconcile {
namespace {

using nlohmann::json;

/// Retries, so that results are not lost if the database is away for a moment.
constexpr int kMostAttempts = 60;

/// Other output is a blob.
bool FitsInRow(std::string_view output) {
  constexpr std::size_t kMaxBytes = 10 * 1024;
  return output.size() <= kMaxBytes && !FindBadUtf8(output);
}

/// After a successful `remove-key`, the keys leave the lists of the people who have added them.
Result<void> ForgetRemovedSshKeys(store::Store& store, const AgentOperation& operation,
                                  const json& results) {
  const json digests = operation.commands.at(0).value("removed_ssh_keys", json::array());
  if (digests.empty() || results.value("/0/return-code"_json_pointer, json()) != 0) return {};
  const InstanceId lineage = LineageOf(TRY(store.instances.Find(operation.instance)));
  for (const json& digest : digests)
    TRY(store.people.DeleteSshKeyOfGuest({digest.get<std::string>(), lineage}));
  return {};
}

}  // namespace

Result<std::unique_ptr<AgentRun>> AgentOperationJob::Begin(const AgentOperation& operation,
                                                           const std::stop_token& stop) {
  using Run = std::unique_ptr<AgentRun>;
  auto prepared = Prepare(operation, stop);
  Result<void> claimed;
  if (prepared) claimed = store_.agent_operations.Claim(operation.uuid);
  if (prepared && claimed) {
    TestPoint("agent", "claim");
    return std::make_unique<AgentRun>(operation, *std::move(prepared), settings_.deadline);
  }
  const Error error = prepared ? claimed.error() : prepared.error();
  if (error.code == Code::kConflict) return Run();
  if (error.code == Code::kUnavailable || error.code == Code::kNotReady) {
    return std::unexpected(error);
  }
  TRY(store_.agent_operations.Fail(operation, error.message));
  return Run();
}

Result<AgentRun::Files> AgentOperationJob::Prepare(const AgentOperation& operation,
                                                   const std::stop_token& stop) {
  AgentRun::Files files;
  for (const BlobId& id : BlobsToPut(operation.commands)) {
    TRY(store_.agent_operations.BeginPreflight(operation.uuid));
    files.to_put[id] = TRY(Bring(id, stop));
  }
  if (HasInput(operation)) files.input = TRY(store_.agent_operations.Input(operation.uuid));
  files.fetched = blobs_.NewPart();
  files.most_bytes = settings_.most_bytes;
  const auto gets_file = [](const json& command) {
    return command.value("command", "") == "get-file";
  };
  if (std::ranges::any_of(operation.commands, gets_file)) TRY(ApplyQuota(operation, files));
  files.reserve_bytes = shelf_.KeptFree();
  TestPoint("agent", "preflight");
  return files;
}

Result<void> AgentOperationJob::ApplyQuota(const AgentOperation& operation,
                                           AgentRun::Files& files) {
  const std::uint64_t exempt = ReadsInline(operation) ? kMaxInlineBytes : 0;
  auto room = store_.namespaces.RoomForAgentFiles(operation.name_space, 1);
  if (!room && room.error().reason == Reason::kQuotaExceeded && exempt > 0) room = 0;
  const auto left = TRY(std::move(room));
  if (!left || std::cmp_greater_equal(*left, files.most_bytes)) return {};
  files.most_bytes = std::max(static_cast<std::uint64_t>(*left), exempt);
  files.why_no_more = fmt::format(
      " and exceeds the disk quota of namespace {} (fetched files count against it for a day); sf "
      "cp uses no quota",
      operation.name_space);
  return {};
}

Result<std::filesystem::path> AgentOperationJob::Bring(const BlobId& id,
                                                       const std::stop_token& stop) {
  const auto found = TRY(store_.blobs.List({.uuid = id}));
  if (found.empty()) return sf::Fail(Code::kNotFound, "blob {} not found", id);
  const Blob& blob = found[0].blob;
  if (static_cast<std::uint64_t>(blob.size) > settings_.most_bytes) {
    return sf::Fail(Code::kTooLarge, "blob {} is larger than {} bytes", id, settings_.most_bytes);
  }
  return TRY(shelf_.Bring(blob, stop)).path;
}

void AgentOperationJob::End(std::unique_ptr<AgentRun> run, double seconds,
                            const std::stop_token& stop) {
  TestPoint("agent", "run");
  const AgentOperation& operation = run->operation();
  for (int attempt = 1;; ++attempt) {
    const auto done =
        run->error() ? store_.agent_operations.Fail(operation, *run->error()) : Keep(*run, seconds);
    if (done || done.error().code == Code::kConflict) break;
    if (done.error().code == Code::kUnavailable && attempt < kMostAttempts &&
        Pause(std::chrono::seconds(1), stop)) {
      continue;
    }
    log::Warn("what an agent did is not recorded operation={} error={}", operation.uuid,
              done.error().message);
    Fail(operation, done.error().message);
    break;
  }
  std::error_code ignored;
  std::filesystem::remove(run->files().fetched, ignored);
}

void AgentOperationJob::Fail(const AgentOperation& operation, const std::string& message) {
  const auto done = store_.agent_operations.Fail(operation, message);
  if (!done) log::Warn("an operation goes on operation={} error={}", operation.uuid, message);
}

Result<void> AgentOperationJob::Keep(const AgentRun& run, double seconds) {
  if (!ReadsInline(run.operation())) return KeepWithBlobs(run, seconds);
  auto kept = KeepInline(run, seconds);
  if (kept || (kept.error().code != Code::kTooLarge && kept.error().code != Code::kNoCapacity))
    return kept;
  TRY(store_.namespaces.RoomForAgentFiles(run.operation().name_space,
                                          run.results().at("0").at("size")));
  return KeepWithBlobs(run, seconds);
}

Result<void> AgentOperationJob::KeepInline(const AgentRun& run, double seconds) {
  const std::string content = TRY(ReadWhole(run.files().fetched, kMaxInlineBytes));
  return store_.agent_operations.Complete(run.operation(), run.results(), {}, seconds, content);
}

// Idempotent: the same content is stored only once.
Result<void> AgentOperationJob::KeepWithBlobs(const AgentRun& run, double seconds) {
  std::vector<BlobId> blobs;
  json results = run.results();
  for (json& result : results) {
    for (const char* stream : {"stdout", "stderr"}) {
      const auto text = result.find(stream);
      if (text == result.end() || FitsInRow(text->get_ref<const std::string&>())) continue;
      blobs.push_back(TRY(Record(TRY(blobs_.KeepBytes(text->get_ref<const std::string&>())))));
      result.erase(stream);
      result[std::string(stream) + "_blob"] = blobs.back().value;
    }
    if (!run.has_fetched() || !result.contains("size")) continue;
    std::error_code error;
    // A link, because storing a file moves it, and this may have to be repeated.
    const std::filesystem::path part = blobs_.NewPart();
    std::filesystem::create_hard_link(run.files().fetched, part, error);
    if (error) return sf::Fail(Code::kInternal, "{}: {}", part.string(), error.message());
    blobs.push_back(TRY(Record(TRY(blobs_.Keep(part)))));
    result["content_blob"] = blobs.back().value;
  }
  TRY(ForgetRemovedSshKeys(store_, run.operation(), results));
  return store_.agent_operations.Complete(run.operation(), results, blobs, seconds);
}

Result<BlobId> AgentOperationJob::Record(const images::BlobFile& file) {
  Blob blob;
  blob.sha256 = file.digests.sha256;
  blob.sha512 = file.digests.sha512;
  blob.size = static_cast<std::int64_t>(file.bytes);
  blob.fetched_at = images::UnixNow();
  return TRY(store_.blobs.Store(settings_.self, blob)).uuid;
}

}  // namespace sf::reconcile
