// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/guest_spool.h"

#include <algorithm>
#include <chrono>
#include <sstream>
#include <thread>

#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/run/outage.h"

namespace sf::cli {
namespace {

/// Each login runs `serve` in the spool's folder. It greets with the folder's path, and then runs
/// one request a line.
///
/// `look` starts no program, because sf calls it all the time. It reads the state of a piece before
/// its size, so the size of a whole piece is final.
constexpr std::string_view kServeScript = R"sh(exec 2>/dev/null
once() { true >$1; }
tell() { printf '%s\n' "$2" 1<>$1; }
look() {
  for output in $sf_outputs; do
    piece= state= size= taken= status=
    read pid <$output.pid || { answer=; return; }
    read piece state <$output.state && read _ size </proc/$pid/fdinfo/3
    test /proc/$pid/cwd -ef . -a ! -e failed || state=lost size=$(wc -c <$output.piece)
    answer="$answer ${piece:--} ${state:--} ${size:-0}"
  done
  read taken <taken
  read status <status
  answer="${taken:--} ${status:--}$answer"
}
serve() {
  set -C
  greet "$PWD"
  while read -r mark request; do answer=; eval "$request"; printf %s "$answer$mark"; done
}
)sh";

/// The first login makes the spool, in memory if it can.
///
/// dd ends a piece after a number of reads. Unlike head, it holds no byte back, and reads none too
/// many. The command is not in the background, where it could not trap SIGINT. Its input is no
/// FIFO, because it could not open that again as /dev/stdin.
constexpr std::string_view kKeepScript = R"sh(prepare() {
  for sf_tool in cat dd head rm; do command -v $sf_tool >/dev/null || return; done
  test -r /proc/$$/fdinfo/0 || return
  for sf_place in "$XDG_RUNTIME_DIR" /dev/shm /tmp; do test -w "$sf_place" && break; done
  mkdir -m 700 "$sf_place/$sf_name" && cd "$sf_place/$sf_name" || return
  echo $$ >leader && mkfifo 1 2 0.orders 1.orders 2.orders && return
  rm -r "$PWD"
  return 1
}
await() {
  while read order file <&4 && test $order != close; do test $order = $1 && return; done
  exit
}
spool() {
  exec 4<>$1.orders <$1
  piece=0
  while exec 3>$1.piece && echo $piece open >$1.state &&
    dd bs=8192 count=512 >&3 && echo $piece whole >$1.state; do
    await $piece
    piece=$((piece + 1))
  done
}
feed() {
  piece=1
  while await $piece; test -n "$file"; do
    cat $file && rm input.* && echo $piece >taken || { test $? = 141 || : >failed; exit; }
    piece=$((piece + 1))
  done
}
sf_home=$PWD sf_newline='
'
prepare || { greet; exit; }
trap '' HUP INT QUIT TERM
for sf_output in $sf_outputs; do
  spool $sf_output >/dev/null &
  echo $! >$sf_output.pid
done
exec 3<&0 4<>0.orders
serve <&3 &
exec </dev/null >/dev/null 3<&-
read -r sf_script <&4
feed | {
  trap : HUP INT QUIT TERM
  exec >1 3>$sf_output 4<&-
  (exec 2>&3 3>&-; cd "$sf_home" && eval "eval $sf_script")
  echo $? >status
}
wait)sh";

std::string ServeScript(const GuestSpool::Options& options) {
  return fmt::format("sf_outputs='{}'\ngreet() {{ printf '\\n%s{}' \"$1\"; }}\n{}",
                     options.joins_outputs ? "1" : "1 2", SshSession::kBegun, kServeScript);
}

/// The user's profile may have printed lines before the greeting.
std::string GreetingOf(const Dialogue& dialogue) {
  return dialogue.answer().substr(dialogue.answer().rfind('\n') + 1);
}

tl::unexpected<Error> SpoolIsLost() {
  return Fail(Code::kUnavailable,
              "the connection broke: the guest has lost the command's streams; it may have "
              "rebooted, killed their processes, or run out of room");
}

}  // namespace

// Each attempt has its own folder. No command runs in those whose greeting was lost.
Result<std::unique_ptr<GuestSpool>> GuestSpool::Open(SshSession& ssh, Options options) {
  const std::string script = AsGroupLeader(fmt::format(
      "sf_name=.sf-spool-{}-$$\n{}{}", RandomHex(8), ServeScript(options), kKeepScript));
  auto spool = std::make_unique<GuestSpool>(ssh, std::move(options));
  spool->dialogue_ = TRY(ssh.Talk(script, spool->options_.check));
  spool->folder_ = GreetingOf(*spool->dialogue_);
  if (spool->folder_.empty()) spool.reset();
  return spool;
}

Result<void> GuestSpool::Start(std::string_view script) {
  std::string line;
  for (const char c : ShellQuoted(script))
    line += c == '\n' ? R"('"$sf_newline"')" : std::string(1, c);
  TRY(Ask(R"(read -r line && once started && tell 0.orders "$line")", line + "\n"));
  return {};
}

Result<GuestSpool::State> GuestSpool::Look() {
  std::istringstream words{std::string(TRY(Ask("look")))};
  std::string taken, status;
  if (!(words >> taken >> status)) return SpoolIsLost();
  State state{
      .outputs = {}, .last_input = ToNumber<std::uint64_t>(taken), .status = ToNumber<int>(status)};
  for (Piece& piece : state.outputs) {
    std::string number, phase;
    words >> number >> phase >> piece.size;
    piece.number = ToNumber<std::uint64_t>(number);
    piece.may_grow = phase == "open";
    piece.is_whole = phase == "whole";
    if (phase == "lost") state.health = SpoolIsLost();
  }
  return state;
}

// dd skips only whole blocks.
Result<std::string_view> GuestSpool::Read(int output, std::size_t begin, std::size_t end) {
  const std::size_t size = end - begin;
  const std::size_t block = std::clamp<std::size_t>(size / 16, 512, 64 << 10);
  const std::size_t before = begin % block;
  const std::string_view bytes =
      TRY(Ask(fmt::format("dd if={}.piece bs={} skip={} count={}", output, block, begin / block,
                          (before + size + block - 1) / block)));
  if (bytes.size() < before || bytes.size() - before < size) return SpoolIsLost();
  return bytes.substr(before, size);
}

Result<void> GuestSpool::Release(int output, std::uint64_t piece) {
  TRY(Ask(fmt::format("tell {}.orders {}", output, piece)));
  return {};
}

// Each login has its own file, because a broken one may still write. After a failure, the shell
// must not take the rest of the bytes for requests.
Result<void> GuestSpool::Write(std::uint64_t piece, std::string_view bytes) {
  std::string file;
  if (!bytes.empty()) {
    file = TRY(Ask(fmt::format("answer=input.$$; head -c {} >|$answer || {{ once failed; exit; }}",
                               bytes.size()),
                   bytes));
  }
  TRY(Ask(fmt::format("tell 0.orders '{} {}'", piece, file)));
  return {};
}

// A write may wait for room in the pipe. A repeat adds a second mark, which nobody reads.
Result<std::string> GuestSpool::CutOutputs() {
  return std::string(TRY(Ask(
      fmt::format(R"(read server </proc/$PPID/comm && test "$server" = dropbear && answer={} && )"
                  "for output in $sf_outputs; do printf $answer 1<>$output & done",
                  RandomHex(8)))));
}

Result<void> GuestSpool::Signal(int signal) {
  TRY(Ask(fmt::format("once signalled && read leader <leader && ({})",
                      SignalScript(signal, "$leader"))));
  return {};
}

void GuestSpool::Close() {
  if (!dialogue_) return;
  (void)AskOnce("for one in 0 1 2; do tell $one.orders close; done; rm -rf " +
                ShellQuoted(folder_));
}

// The mark is new each time, so no output can contain it.
Result<bool> GuestSpool::AskOnce(const std::string& request, std::string_view bytes) {
  const std::string mark = RandomHex(8);
  auto answered = dialogue_->Exchange(fmt::format("{} {}\n", mark, request).append(bytes), mark,
                                      options_.check);
  if (!answered.value_or(false)) dialogue_.reset();
  return answered;
}

Result<std::string_view> GuestSpool::Ask(const std::string& request, std::string_view bytes) {
  if (TRY(AskOnce(request, bytes))) return dialogue_->answer();
  Hint("the connection broke; the command goes on while sf connects again");
  const auto deadline = std::chrono::steady_clock::now() + kLongestOutage;
  for (;;) {
    const auto connected = Reconnect();
    if (connected && TRY(AskOnce(request, bytes))) return dialogue_->answer();
    if (!connected && connected.error().code != Code::kNotReady)
      return tl::unexpected(connected.error());
    if (std::chrono::steady_clock::now() > deadline) {
      return Fail(Code::kUnavailable, "the connection broke, and has not returned in {} minutes{}",
                  kLongestOutage.count(), connected ? "" : ": " + connected.error().message);
    }
    if (!connected) std::this_thread::sleep_for(std::chrono::milliseconds(500));
  }
}

// kNotReady: a later attempt may work. That includes a refusal, which the command may have caused.
Result<void> GuestSpool::Reconnect() {
  const std::string script =
      fmt::format("{}if cd {} && test ! -e failed; then serve; else greet; fi",
                  ServeScript(options_), ShellQuoted(folder_));
  auto dialogue = ssh_.TryToTalk(script, options_.check);
  if (dialogue && GreetingOf(**dialogue).empty()) return SpoolIsLost();
  if (dialogue) {
    dialogue_ = *std::move(dialogue);
    return {};
  }
  TRY(options_.check());
  if (options_.check_when_broken) TRY(options_.check_when_broken());
  if (const auto there = ssh_.CheckInstance(); !there)
    return Fail(Code::kUnavailable, "the connection broke: {}", there.error().message);
  return Fail(Code::kNotReady, "{}", dialogue.error().message);
}

}  // namespace sf::cli
