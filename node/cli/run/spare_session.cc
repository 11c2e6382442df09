// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/spare_session.h"

#include <unistd.h>

#include <chrono>

#include "node/base/number.h"
#include "node/base/text.h"
#include "node/cli/run/output_relay.h"

namespace sf::cli {

std::string ScriptAsLine(std::string_view script) {
  std::string line;
  for (const char c : ShellQuoted(script))
    line += c == '\n' ? R"('"$sf_newline"')" : std::string(1, c);
  return line + "\n";
}

SpareSession::~SpareSession() {
  constexpr std::chrono::seconds kLongest{2};
  if (dialogue_) dialogue_->Finish(kLongest);
}

Result<int> SpareSession::Run(std::string_view script, int output, const Dialogue::Check& check) {
  std::unique_ptr<Dialogue> dialogue = std::move(dialogue_);
  bool has_reader = true;
  const auto pass = [&](std::string_view bytes) { return has_reader = WriteAll(output, bytes); };
  const bool has_ended = TRY(dialogue->Ask("run_script", ScriptAsLine(script), check, pass)) &&
                         TRY(dialogue->Ask("report_script", "", check));
  if (!has_reader) return kBrokenPipe;
  if (!has_ended) return Fail(Code::kUnavailable, "connection lost");

  const std::string_view report = dialogue->answer();
  const std::size_t space = report.find(' ');
  const auto status = ToNumber<int>(report.substr(0, space));
  if (!status || space == report.npos)
    return Fail(Code::kUnavailable, "the guest's response has no exit status");
  WriteAll(STDERR_FILENO, report.substr(space + 1));
  dialogue_ = std::move(dialogue);
  return *status;
}

}  // namespace sf::cli
