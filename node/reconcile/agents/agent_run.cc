// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/agent_run.h"

#include <string_view>

#include "compute/capacity.h"
#include "node/base/json_text.h"
#include "node/base/text.h"

namespace sf::reconcile {
namespace {

using nlohmann::json;

/// Bytes of a file in one packet. Agents read a few kilobytes at a time, and buffer incomplete
/// packets.
constexpr std::size_t kChunkBytes = 8192;
constexpr int kMaxPackets = 32;  // at a time
/// Bytes between checks of the free disk space; a power of two.
constexpr std::uint64_t kRoomEvery = 1 << 20;
constexpr std::size_t kMaxMessage = 1000;
constexpr int kRegularFile = 0100000;
constexpr int kDefaultMode = 0644;
constexpr int kPermissions = 07777;

bool Says(const json& packet, const char* key, bool value) {
  const auto found = packet.find(key);
  return found != packet.end() && *found == value;
}

std::string Message(const json& packet) {
  const std::string text = TextAt(packet, "message");
  return text.empty() ? "the agent gave no reason" : text.substr(0, kMaxMessage);
}

/// After these packets, no answer will come. They need not name the request, which was the only
/// one.
bool IsRefusal(std::string_view command) {
  return command == "command-error" || command == "unknown-command" ||
         command == "json-decode-failure" || command == "agent-stop" || command == "agent-start";
}

/// An agent that sends text puts U+FFFD in the place of other bytes.
bool HasReplacedBytes(const json& packet, const char* stream) {
  return TextAt(packet, stream).contains("\uFFFD");
}

/// The name of a command in its packet.
std::string PacketName(const json& command) {
  const std::string name = TextAt(command, "command");
  return name == "put-blob" || name == "write-file" ? "put-file" : name;
}

}  // namespace

// The time limit also holds if the agent does not even read the command.
AgentRun::AgentRun(AgentOperation operation, Files files, std::chrono::seconds deadline)
    : operation_(std::move(operation)), files_(std::move(files)), deadline_(deadline) {
  if (done() || PacketName(Command()) != "run") return;
  const std::chrono::seconds time_limit(Command().value("timeout", deadline.count()));
  command_.emplace(TextAt(Command(), "commandline"), time_limit);
  if (time_limit <= deadline) return;
  Stop(fmt::format("the time limit of {} s exceeds the node's AGENT_DEADLINE of {} s",
                   time_limit.count(), deadline.count()));
}

bool AgentRun::Go(const Line& line) {
  for (int packets = 0; !done() && line.has_room() && (!asked_ || put_at_); ++packets) {
    if (packets == kMaxPackets) return true;
    const auto packet = asked_ ? NextChunk() : Begin();
    if (packet) {
      asked_ = true;
      line.send(*packet);
    } else {
      Stop(packet.error().message);
    }
  }
  return false;
}

Result<json> AgentRun::Begin() {
  const std::string name = PacketName(Command());
  json packet = {{"command", name}, {"unique", Unique()}};
  if (command_) {
    to_kill_ = Unique();
    packet.update(command_->Request(files_.input));
    return packet;
  }
  if (name == "execute") {
    packet["command-line"] = Command().at("commandline");
    packet["block-for-result"] = true;
    // With this, our agent responds as to a `run`. Other agents respond with one packet of text.
    packet["max-output"] = RunningCommand::kMaxStreamBytes;
    executed_.emplace(TextAt(Command(), "commandline"), deadline_);
    return packet;
  }
  packet["path"] = Command().at("path");
  if (name == "chmod") {
    packet["mode"] = Command().at("mode");
  } else if (name == "get-file") {
    file_ = TRY(File::Create(files_.fetched));
    fetched_ = 0;
  } else {
    if (Command().contains("blob_uuid"))
      file_ = TRY(File::OpenForReading(files_.to_put.at(BlobId(TextAt(Command(), "blob_uuid")))));
    const std::uint64_t size = file_ ? TRY(file_->Size()) : files_.input.size();
    packet["stat_result"] = {{"mode", kRegularFile | kDefaultMode}, {"size", size}};
    put_at_ = 0;
  }
  return packet;
}

// An empty chunk marks the end.
Result<json> AgentRun::NextChunk() {
  const std::string bytes = file_ ? TRY(file_->ReadAt(*put_at_, kChunkBytes))
                                  : files_.input.substr(*put_at_, kChunkBytes);
  json packet = {{"command", "put-file"}, {"unique", Unique()},   {"path", Command().at("path")},
                 {"offset", *put_at_},    {"encoding", "base64"}, {"chunk", nullptr}};
  if (bytes.empty()) {
    put_at_ = {};
  } else {
    packet["chunk"] = EncodeBase64(bytes);
    *put_at_ += bytes.size();
  }
  return packet;
}

void AgentRun::Hear(const Result<json>& packet) {
  if (done() || !asked_) return;
  // A packet that was no object may have been anything, but one that was too long was the answer.
  if (!packet && packet.error().code == Code::kTooLarge) return Stop(packet.error().message);
  if (!packet) return;
  const std::string name = TextAt(*packet, "command");
  if (IsRefusal(name)) return HearRefusal(*packet);
  if (name != PacketName(Command()) + "-response" && !(executed_ && name == "run-response")) return;
  if (TextAt(*packet, "unique") != Unique()) return;
  if (const auto heard = HearAnswer(*packet); !heard) Stop(heard.error().message);
}

void AgentRun::HearRefusal(const json& packet) {
  to_kill_.clear();  // An agent that does not know `kill` would fail the next operation with it.
  const std::string name = TextAt(packet, "command");
  if (name == "agent-stop") return Stop("the agent has stopped");
  if (name == "agent-start") return Stop("the agent has restarted");
  if (name != "unknown-command" || !command_) return Stop(Message(packet));
  Stop(
      "the agent in this guest is too old for input and time limits, so the command was not "
      "started; use a new instance, or for a pool: sf group roll");
}

void AgentRun::Tick(std::chrono::nanoseconds elapsed) {
  if (done()) return;
  if (command_) {
    if (auto result = command_->Tick(elapsed)) Done(*std::move(result));
  } else if (elapsed > deadline_) {
    Stop(fmt::format("timed out after {} s", deadline_.count()));
  }
}

std::optional<json> AgentRun::TakeKill() {
  if (to_kill_.empty() || !command_ || !(error_ || command_->is_overdue())) return std::nullopt;
  return json{{"command", "kill"}, {"unique", std::exchange(to_kill_, "")}};
}

Result<void> AgentRun::HearAnswer(const json& packet) {
  const std::string name = PacketName(Command());
  if (name == "execute") return HearExecuted(packet);
  if (Says(packet, "result", false)) return Fail(Code::kInternal, "{}", Message(packet));
  if (command_) {
    if (auto result = TRY(command_->Hear(packet))) {
      to_kill_.clear();
      Done(*std::move(result));
    }
    return {};
  }
  if (name == "get-file") return HearChunk(packet);
  if (put_at_) return Fail(Code::kCorrupt, "the agent responded before the whole file was sent");
  Done({{"path", Command().at("path")}});
  return {};
}

Result<void> AgentRun::HearExecuted(const json& packet) {
  if (TextAt(packet, "command") == "run-response") {
    if (auto result = TRY(executed_->Hear(packet))) Done(*std::move(result));
    return {};
  }
  const auto code = packet.find("return-code");
  if (code == packet.end() || !code->is_number_integer()) {
    return Fail(Code::kInternal, "{}", Message(packet));
  }
  json result = {{"command-line", Command().at("commandline")},
                 {"result", *code == 0},
                 {"return-code", *code},
                 {"stdout", TextAt(packet, "stdout")},
                 {"stderr", TextAt(packet, "stderr")}};
  if (Says(packet, "output-open", true)) result["output_open"] = true;
  if (HasReplacedBytes(packet, "stdout") || HasReplacedBytes(packet, "stderr"))
    result["output_altered"] = true;
  Done(std::move(result));
  return {};
}

Result<void> AgentRun::HearChunk(const json& packet) {
  const auto chunk = packet.find("chunk");
  // The first packet only describes the file, which may change while it is read.
  if (chunk == packet.end()) {
    if (const json mode = packet.value("mode", json()); mode.is_number_integer())
      fetched_mode_ = mode.get<int>() & kPermissions;
    return {};
  }
  const auto offset = packet.find("offset");
  if (offset == packet.end() || *offset != fetched_) {
    return Fail(Code::kCorrupt, "the agent sent a chunk at the wrong offset: expected {}",
                fetched_);
  }
  const auto bytes = DecodeBase64(TextAt(packet, "chunk"));
  if (!bytes) return Fail(Code::kCorrupt, "the agent sent a chunk that is not base64");
  if (!bytes->empty()) return Write(*bytes);
  has_fetched_ = true;
  json result = {{"path", Command().at("path")}, {"size", fetched_}};
  if (fetched_mode_) result["mode"] = *fetched_mode_;
  Done(std::move(result));
  return {};
}

// Checks the reserve during the transfer, because other guests may be writing as well.
Result<void> AgentRun::Write(std::string_view bytes) {
  if (bytes.size() > files_.most_bytes - fetched_) {
    return Fail(Code::kTooLarge, "the file is larger than {} bytes{}", files_.most_bytes,
                files_.why_no_more);
  }
  TRY(file_->WriteAt(fetched_, bytes));
  const bool look = (fetched_ ^ (fetched_ + bytes.size())) >= kRoomEvery;
  fetched_ += bytes.size();
  if (look &&
      TRY(compute::ReadDiskSpace(files_.fetched.parent_path())).free_bytes < files_.reserve_bytes) {
    return Fail(Code::kNoCapacity, "not enough disk space on the node for the file");
  }
  return {};
}

void AgentRun::Done(json result) {
  results_[std::to_string(at_)] = std::move(result);
  ++at_;
  asked_ = false;
  executed_ = {};
  put_at_ = {};
  file_ = {};
}

void AgentRun::Stop(const std::string& why) {
  if (done()) return;
  error_ = fmt::format("{}: {}", TextAt(Command(), "command"), why);
  file_ = {};
}

}  // namespace sf::reconcile
