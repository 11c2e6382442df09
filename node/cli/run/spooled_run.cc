// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/spooled_run.h"

#include <sys/select.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <memory>
#include <string>
#include <thread>
#include <utility>

#include "node/cli/run/guest_spool.h"
#include "node/cli/run/output_relay.h"

namespace sf::cli {
namespace {

using namespace std::chrono_literals;
using std::chrono::microseconds;
using std::chrono::steady_clock;

/// The pause between two looks grows while nothing happens.
constexpr microseconds kPauseWhenBusy = 2ms;
constexpr microseconds kPauseAfterOutput = 50ms;
constexpr microseconds kPauseWhenIdle = 500ms;

bool AreOneFile(int first, int second) {
  struct stat one = {}, other = {};
  return ::fstat(first, &one) == 0 && ::fstat(second, &other) == 0 && one.st_ino != 0 &&
         one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}

/// Waits less than a second. The poll() of macOS cannot watch devices, such as a terminal.
bool BecomesReadable(int descriptor, microseconds longest) {
  fd_set watched;
  FD_ZERO(&watched);
  FD_SET(descriptor, &watched);
  timeval time = {.tv_sec = 0, .tv_usec = static_cast<suseconds_t>(longest.count())};
  const int ready = ::select(descriptor + 1, &watched, nullptr, nullptr, &time);
  // In the background, the keys are meant for another program, and a read would stop sf.
  if (ready > 0 && IsInBackgroundOf(descriptor)) {
    std::this_thread::sleep_for(longest);
    return false;
  }
  return ready > 0 || (ready < 0 && errno != EINTR);
}

/// Moves the bytes between a spool and the streams of sf.
class SpooledRun {
 public:
  SpooledRun(SshSession& ssh, const SshSession::Streams& streams) : ssh_(ssh), streams_(streams) {}

  Result<std::optional<int>> Run(std::string_view script, SpareSession& spare) {
    // Two outputs keep their order among each other only if they are one pipe in the guest.
    const bool joins = AreOneFile(streams_.output, STDERR_FILENO);
    errors_.has_ended = joins;
    spool_ = TRY(GuestSpool::Open(ssh_, {.joins_outputs = joins,
                                         .check = [this] { return Check(); },
                                         .check_when_broken = streams_.check_when_broken}));
    if (!spool_) return std::nullopt;
    TRY(spool_->Start(script));
    const Result<int> status = Follow();
    std::unique_ptr<Dialogue> session = spool_->Close();
    // A process that still holds an output would keep the session open.
    if (output_.has_ended && errors_.has_ended && end_mark_.empty())
      spare.Adopt(std::move(session));
    if (!status) return std::unexpected(status.error());
    return *status;
  }

 private:
  struct Output {
    int descriptor;  ///< The command knows the output by this number.
    std::uint64_t piece = 0;
    std::size_t passed = 0;  ///< So many bytes of the piece have arrived.
    std::size_t seen = 0;    ///< This was the size of the piece at the last look.
    std::string held = {};   ///< UpToMark() has not passed these bytes yet.
    bool has_ended = false;
  };

  Result<int> Follow() {
    constexpr int kLooksBeforeCut = 10;  // Most outputs have ended by themselves before that.
    int looks_with_status = 0;
    for (;;) {
      TRY(PauseOrPassInput());
      TRY(PassSignal());
      const GuestSpool::State state = TRY(spool_->Look());
      if (state.last_input == input_pieces_) takes_input_ = true;
      if (!TRY(PassOutput(output_, state.outputs[0]))) return kBrokenPipe;
      TRY(PassOutput(errors_, state.outputs[1]));
      TRY(state.health);
      if (state.status && looks_with_status == 0) pause_ = kPauseWhenBusy;
      if (state.status && ++looks_with_status == kLooksBeforeCut)
        end_mark_ = TRY(spool_->CutOutputs());
      if (!output_.has_ended || !errors_.has_ended) continue;
      if (state.status) return *state.status;
      return Fail(Code::kUnavailable,
                  "the command's exit status is unknown: its parent process was killed");
    }
  }

  /// Returns false if standard output has no reader any more.
  Result<bool> PassOutput(Output& output, const GuestSpool::Piece& piece) {
    constexpr std::size_t kFlood = 64 << 10;
    if (output.has_ended || piece.number != output.piece) return true;
    if (piece.size > output.passed) {
      pause_ = std::min(pause_, kPauseAfterOutput);
      // Each read starts a process in the guest, and a flood soon completes its piece.
      if (piece.size >= std::exchange(output.seen, piece.size) + kFlood && piece.may_grow)
        return true;
      std::string_view bytes = TRY(spool_->Read(output.descriptor, output.passed, piece.size));
      if (piece.is_padded) bytes = bytes.substr(0, bytes.find_last_not_of('\0') + 1);
      output.passed = piece.size;
      if (!TRY(end_mark_.empty() ? Print(output, bytes) : Print(output, UpToMark(output, bytes))))
        return false;
    }
    if (!piece.is_whole || output.has_ended) return true;
    output.has_ended = output.passed == 0;
    if (output.has_ended) return Print(output, output.held);
    TRY(spool_->Release(output.descriptor, output.piece++));
    output.passed = output.seen = 0;
    pause_ = kPauseWhenBusy;
    return true;
  }

  /// The mark may arrive in two parts, so this holds back bytes that may be the first one.
  std::string UpToMark(Output& output, std::string_view bytes) const {
    std::string all = std::exchange(output.held, {}).append(bytes);
    std::size_t end = all.find(end_mark_);
    output.has_ended = end != std::string::npos;
    if (!output.has_ended) {
      end = all.size() - std::min(all.size(), end_mark_.size());
      output.held = all.substr(end);
    }
    all.resize(end);
    return all;
  }

  Result<bool> Print(const Output& output, std::string_view bytes) const {
    const bool is_errors = output.descriptor == STDERR_FILENO;
    if (WriteAll(is_errors ? STDERR_FILENO : streams_.output, bytes) || is_errors) return true;
    if (errno == EPIPE) return false;
    return Fail(Code::kInternal, "standard output: {}", std::strerror(errno));
  }

  Result<void> PauseOrPassInput() {
    const microseconds pause = std::exchange(pause_, std::min(pause_ * 3 / 2, kPauseWhenIdle));
    if (!takes_input_) std::this_thread::sleep_for(pause);
    if (!takes_input_ || !(input_has_ended_ || BecomesReadable(streams_.input, pause))) return {};
    const std::string bytes = GatherInput();
    if (bytes.empty() && !input_has_ended_) return {};
    takes_input_ = false;
    pause_ = kPauseWhenBusy;
    return spool_->Write(++input_pieces_, bytes);
  }

  /// Each piece costs round trips, so it takes what follows at once, too.
  std::string GatherInput() {
    const std::size_t capacity = spool_->input_capacity();
    const auto until = steady_clock::now() + 50ms;
    std::string piece;
    std::array<char, 64 << 10> bytes;
    while (!input_has_ended_ && piece.size() < capacity && steady_clock::now() < until &&
           BecomesReadable(streams_.input, kPauseWhenBusy)) {
      const ssize_t count =
          ::read(streams_.input, bytes.data(), std::min(bytes.size(), capacity - piece.size()));
      if (count > 0) piece.append(bytes.data(), static_cast<std::size_t>(count));
      input_has_ended_ = count == 0 || (count < 0 && errno != EINTR && errno != EAGAIN);
    }
    return piece;
  }

  /// A signal for the command does not end a wait, but sets a deadline.
  Result<void> Check() {
    if (streams_.check) TRY(streams_.check());
    if (steady_clock::now() > deadline_) return Fail(Code::kConflict, "interrupted");
    auto running = ssh_.check()();
    if (running || HeldInterruption::Check() || !streams_.gets_signals || !spool_) return running;
    grace_.emplace();
    holds_signal_ = true;
    deadline_ = steady_clock::now() + kSignalLoginTime;
    return {};
  }

  Result<void> PassSignal() {
    TRY(Check());
    if (!std::exchange(holds_signal_, false)) return {};
    TRY(spool_->Signal(HeldInterruption::Signal()));
    deadline_ = steady_clock::now() + kTimeAfterSignal;
    pause_ = kPauseWhenBusy;
    return {};
  }

  SshSession& ssh_;
  const SshSession::Streams& streams_;
  std::unique_ptr<GuestSpool> spool_;
  microseconds pause_ = kPauseWhenBusy;

  Output output_{STDOUT_FILENO}, errors_{STDERR_FILENO};
  std::string end_mark_;
  std::uint64_t input_pieces_ = 0;
  bool takes_input_ = true;
  bool input_has_ended_ = false;

  std::optional<HeldInterruption::Grace> grace_;
  bool holds_signal_ = false;
  steady_clock::time_point deadline_ = steady_clock::time_point::max();
};

}  // namespace

Result<std::optional<int>> RunSpooled(SshSession& ssh, std::string_view script,
                                      const SshSession::Streams& streams, SpareSession* spare) {
  SpareSession unused;
  return SpooledRun(ssh, streams).Run(script, spare == nullptr ? unused : *spare);
}

}  // namespace sf::cli
