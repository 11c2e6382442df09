// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/guest_spool.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <thread>

#include "node/base/number.h"
#include "node/base/uuid.h"
#include "node/cli/run/outage.h"
#include "node/cli/run/spare_session.h"
#include "node/cli/scripts/scripts.h"

namespace sf::cli {
namespace {

constexpr std::string_view kSpoolFailed = "failed";
constexpr std::string_view kCannotWrite = "it cannot write the spool files";
constexpr std::string_view kWereKilled = "it killed the spool processes or rebooted";

/// The user's profile may have printed lines before the greeting.
std::string GreetingOf(const Dialogue& dialogue) {
  return dialogue.answer().substr(dialogue.answer().rfind('\n') + 1);
}

std::unexpected<Error> SpoolIsLost(std::string_view cause) {
  return Fail(Code::kUnavailable,
              "connection lost, and the guest no longer has the command's input and output: {}",
              cause);
}

}  // namespace

Result<std::unique_ptr<GuestSpool>> GuestSpool::Open(SshSession& ssh, Options options) {
  const std::string script = ScriptAsGroupLeader(
      "spool_create.sh", {std::string(SshSession::kBegun), options.joins_outputs ? "1" : "1 2",
                          ".sf-spool-" + RandomHex(8)});
  auto spool = std::make_unique<GuestSpool>(ssh, std::move(options));
  spool->dialogue_ = TRY(ssh.Talk(script, spool->options_.check));
  spool->address_ = GreetingOf(*spool->dialogue_);
  if (spool->address_.empty()) spool.reset();
  return spool;
}

Result<void> GuestSpool::Start(std::string_view script) {
  TRY(Ask("start_command", ScriptAsLine(script)));
  return {};
}

Result<GuestSpool::State> GuestSpool::Look() {
  std::istringstream words{std::string(TRY(Ask("look")))};
  std::string taken, status;
  if (!(words >> taken >> status)) return SpoolIsLost(kWereKilled);
  State state{
      .outputs = {}, .last_input = ToNumber<std::uint64_t>(taken), .status = ToNumber<int>(status)};
  for (Piece& piece : state.outputs) {
    std::string step_text, health;
    words >> step_text >> piece.size >> health;
    piece.is_padded = health == "lost";
    if (piece.is_padded) state.health = SpoolIsLost(kWereKilled);
    const auto step = ToNumber<std::uint64_t>(step_text);
    if (!step) continue;
    piece.number = *step / 2;
    piece.may_grow = !piece.is_padded && *step % 2 == 0;
    piece.is_whole = !piece.is_padded && *step % 2 == 1;
  }
  if (taken == kSpoolFailed) state.health = SpoolIsLost(kCannotWrite);
  return state;
}

// dd skips only whole blocks.
Result<std::string_view> GuestSpool::Read(int output, std::size_t begin, std::size_t end) {
  const std::size_t size = end - begin;
  const std::size_t block = std::clamp<std::size_t>(size / 16, 512, 64 << 10);
  const std::size_t before = begin % block;
  const std::string_view bytes =
      TRY(Ask(fmt::format("read_piece {} {} {} {}", output, block, begin / block,
                          (before + size + block - 1) / block)));
  if (bytes.size() < before || bytes.size() - before < size)
    return SpoolIsLost("the spool files were truncated");
  return bytes.substr(before, size);
}

Result<void> GuestSpool::Release(int output, std::uint64_t piece) {
  TRY(Ask(fmt::format("tell {} {}", output, piece)));
  return {};
}

Result<void> GuestSpool::Write(std::uint64_t piece, std::string_view bytes) {
  constexpr std::size_t kLargeInputBlocks = 64;
  if (bytes.size() == input_capacity_ && std::exchange(may_grow_input_, false)) {
    if (TRY(Ask(fmt::format("reserve_input {}", kLargeInputBlocks))) == "yes")
      input_capacity_ *= kLargeInputBlocks;
  }
  if (!bytes.empty()) TRY(Ask(fmt::format("store_input {}", bytes.size()), bytes));
  TRY(Ask(fmt::format("tell 0 '{} {}'", piece, bytes.size())));
  return {};
}

Result<std::string> GuestSpool::CutOutputs() {
  return std::string(TRY(Ask("cut_outputs " + RandomHex(8))));
}

Result<void> GuestSpool::Signal(int signal) {
  TRY(Ask(fmt::format("signal_command {}", signal)));
  return {};
}

std::unique_ptr<Dialogue> GuestSpool::Close() {
  if (dialogue_) (void)AskOnce("close_spool");
  return std::move(dialogue_);
}

Result<bool> GuestSpool::AskOnce(const std::string& request, std::string_view bytes) {
  auto answered = dialogue_->Ask(request, bytes, options_.check);
  if (!answered.value_or(false)) dialogue_.reset();
  return answered;
}

Result<std::string_view> GuestSpool::Ask(const std::string& request, std::string_view bytes) {
  if (TRY(AskOnce(request, bytes))) return dialogue_->answer();
  Hint("connection lost; the command keeps running while sf reconnects");
  const auto deadline = std::chrono::steady_clock::now() + kLongestOutage;
  for (;;) {
    const auto connected = Reconnect();
    if (connected && TRY(AskOnce(request, bytes))) return dialogue_->answer();
    if (!connected && connected.error().code != Code::kNotReady)
      return std::unexpected(connected.error());
    if (std::chrono::steady_clock::now() > deadline) {
      return Fail(Code::kUnavailable, "connection lost; could not reconnect within {} minutes{}",
                  kLongestOutage.count(), connected ? "" : ": " + connected.error().message);
    }
    if (!connected) std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

// kNotReady: a later attempt may work. That includes a refusal, which the command may have caused.
Result<void> GuestSpool::Reconnect() {
  const std::string script = Script("spool_resume.sh", {std::string(SshSession::kBegun), address_});
  auto dialogue = ssh_.TryToTalk(script, options_.check);
  if (dialogue) {
    const std::string greeting = GreetingOf(**dialogue);
    if (greeting.empty()) return SpoolIsLost(kWereKilled);
    if (greeting == kSpoolFailed) return SpoolIsLost(kCannotWrite);
    dialogue_ = *std::move(dialogue);
    return {};
  }
  TRY(options_.check());
  if (options_.check_when_broken) TRY(options_.check_when_broken());
  if (const auto there = ssh_.CheckInstance(); !there)
    return Fail(Code::kUnavailable, "connection lost: {}", there.error().message);
  return Fail(Code::kNotReady, "{}", dialogue.error().message);
}

}  // namespace sf::cli
