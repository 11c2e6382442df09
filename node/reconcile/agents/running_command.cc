// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/running_command.h"

#include <utility>

#include "node/base/json_text.h"
#include "node/base/text.h"

namespace sf::reconcile {

using nlohmann::json;

RunningCommand::RunningCommand(std::string command_line, std::chrono::seconds time_limit)
    : command_line_(std::move(command_line)), time_limit_(time_limit) {}

json RunningCommand::Request(std::string_view input) const {
  return {{"command-line", command_line_},
          {"stdin", EncodeBase64(input)},
          {"timeout", time_limit_.count()},
          {"max-output", kMaxStreamBytes}};
}

Result<std::optional<json>> RunningCommand::Hear(const json& packet) {
  for (Stream& stream : streams_) {
    const auto bytes = DecodeBase64(TextAt(packet, stream.name.c_str()));
    if (!bytes) return Fail(Code::kCorrupt, "the agent sent output that is not base64");
    const std::size_t room = kMaxStreamBytes - stream.bytes.size();
    stream.bytes.append(*bytes, 0, room);
    if (bytes->size() > room) stream.is_truncated = true;
  }
  if (const json status = packet.value("return-code", json()); status.is_number_integer()) {
    status_ = status.get<std::int64_t>();
    was_killed_ = packet.value("killed", json()) == true;
    is_output_open_ = packet.value("output-open", json()) == true;
  }
  if (!status_ || !packet.contains("done")) return std::nullopt;
  return std::optional(TakeResult());
}

std::optional<json> RunningCommand::Tick(std::chrono::nanoseconds elapsed) {
  is_overdue_ = elapsed >= time_limit_;
  if (elapsed < time_limit_ + kGrace) return std::nullopt;
  for (Stream& stream : streams_) stream.is_truncated = true;
  return std::optional(TakeResult());
}

json RunningCommand::TakeResult() {
  json result = {{"command-line", command_line_},
                 {"result", status_ == 0},
                 {"return-code", status_ ? json(*status_) : json()},
                 {"timed_out", was_killed_ || !status_}};
  if (is_output_open_) result["output_open"] = true;
  for (Stream& stream : streams_) {
    result[stream.name] = std::move(stream.bytes);
    result[stream.name + "_truncated"] = stream.is_truncated;
  }
  return result;
}

}  // namespace sf::reconcile
