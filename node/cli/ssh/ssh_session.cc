// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/ssh_session.h"
#include "node/cli/output/boot_verdict.h"

#include <fcntl.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "node/base/file.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/run/output_relay.h"
#include "node/cli/scripts/scripts.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

std::string WithEndMarker(const std::string& script, const std::string& marker) {
  if (marker.empty()) return script;
  return fmt::format("(\n{}\n)\nsf_status=$?\nprintf {}\nexit $sf_status", script, marker);
}

/// A script that can be resumed gives up a silent connection sooner. The first option wins.
void ShortenTimeouts(std::vector<std::string>& words) {
  words.insert(words.begin() + 1, {"-oServerAliveInterval=3", "-oConnectTimeout=30"});
}

}  // namespace

// The shells agree on single quotes around printable ASCII without quotes and exclamation marks.
// printf turns the octal escapes back into all else.
std::string ForAnyShell(std::string_view script) {
  std::string escaped;
  for (const char c : script) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = byte >= ' ' && byte <= '~' && !std::string_view("'\"\\!$`%").contains(c);
    escaped += is_plain ? std::string(1, c) : fmt::format("\\{:03o}", byte);
  }
  return fmt::format(R"sh(exec sh -c 'eval "$(printf "{}")"')sh", escaped);
}

// ssh expands % and ${} in the name, and has no escape for the latter. So it gets links, which end
// with the folder of the secret files.
Result<std::string> IdentityOption(const std::string& file) {
  if (file.find_first_of("%$") == std::string::npos || !Exists(file)) return "-i" + file;
  const std::string link = TRY(SecretFile::Make()).path() + "-key";
  std::error_code ignored;
  const std::string target = std::filesystem::absolute(file, ignored);
  for (const char* const ending : {"", ".pub", "-cert.pub"}) {
    if (::symlink((target + ending).c_str(), (link + ending).c_str()) != 0)
      return FailErrno("create a link to", file);
  }
  return "-i" + link;
}

int NoInput() {
  static const FileDescriptor nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  return nothing.get();
}

SshSession::SshSession(const ApiClient& client, std::string uuid, SecretFile known_hosts,
                       bool trusts_first, Options options)
    : client_(client),
      asker_(client.settings()),
      uuid_(std::move(uuid)),
      known_hosts_(std::move(known_hosts)),
      trusts_first_(trusts_first),
      options_(std::move(options)) {}

Result<std::unique_ptr<SshSession>> SshSession::Open(ApiClient& client, Guest& guest,
                                                     Options options) {
  const std::string uuid = guest.instance.uuid;
  if (options.user.empty()) options.user = guest.login.user.value_or("root");
  // A copy changes the working folder. Other names are left to ssh, which knows the tilde.
  for (std::string& file : options.identities) {
    if (std::error_code ignored; Exists(file)) file = std::filesystem::absolute(file, ignored);
  }
  SecretFile known_hosts = TRY(SecretFile::Make(KnownHosts(uuid, guest.login)));
  std::unique_ptr<SshSession> session(new SshSession(
      client, uuid, std::move(known_hosts), guest.login.host_keys.empty(), std::move(options)));
  session->port_ = TRY(LocalPort::Listen(client, uuid, "tcp/22", 0,
                                         std::bind_front(&FirstCause::Set, &session->broken_),
                                         std::move(guest.server)));
  return session;
}

Result<std::vector<std::string>> SshSession::Words(const SecretFile& log, bool terminal) const {
  std::vector<std::string> words = {
      "ssh", "-F/dev/null", "-enone", "-E" + log.path(),
      // At a higher level, ssh tells a terminal that its connection to 127.0.0.1 is closed.
      terminal ? "-oLogLevel=ERROR" : "-oLogLevel=DEBUG1", fmt::format("-p{}", port_->port()),
      "-oHostKeyAlias=" + uuid_, "-oUserKnownHostsFile=" + known_hosts_.path(),
      "-oGlobalKnownHostsFile=/dev/null", "-oUpdateHostKeys=no",
      trusts_first_ ? "-oStrictHostKeyChecking=accept-new" : "-oStrictHostKeyChecking=yes",
      "-oPreferredAuthentications=publickey", "-oIdentitiesOnly=yes", "-oConnectTimeout=120",
      "-oServerAliveInterval=15", "-oServerAliveCountMax=8", "-l" + options_.user,
      terminal ? "-t" : "-T"};
  for (const std::string& file : options_.identities) words.push_back(TRY(IdentityOption(file)));
  words.emplace_back("127.0.0.1");
  return words;
}

void SshSession::ShareConnection(bool is_resumable) {
  shared_.emplace([this, is_resumable](const SecretFile& log) {
    auto words = Words(log, /*terminal=*/false);
    if (words && is_resumable) ShortenTimeouts(*words);
    return words;
  });
}

// If the master has just ended, or the server refuses another session, ssh logs in by itself.
Result<std::string> SshSession::JoinShared(std::vector<std::string>& words, const Check& check) {
  std::string socket;
  if (shared_) socket = TRY(shared_->Socket(check));
  if (socket.empty()) return socket;
  words.insert(words.begin() + 1, "-S" + socket);
  // Only this level shows the exit status that a master passes on.
  std::replace(words.begin(), words.end(), std::string_view("-oLogLevel=DEBUG1"),
               std::string_view("-oLogLevel=DEBUG2"));
  return socket;
}

void SshSession::CheckHasJoined(const std::string& socket, int status, const SshLog& log) {
  if (!shared_ || socket.empty() || status != kSshFailed || log.ShowsSharedSession()) return;
  if (SharedConnection::IsAlive(socket)) shared_->GiveUp();
}

Result<void> SshSession::CheckInstance() {
  const std::lock_guard lock(asking_);
  const auto instance = asker_.Call(endpoints::kGetInstance, {uuid_});
  if (instance) {
    if (HasPanicked(*instance)) return Fail(Code::kConflict, "{}", ExplainBoot(*instance));
    const bool may_answer =
        instance->state == InstanceState::kCreated && instance->power_state != PowerState::kOff;
    return may_answer ? Result<void>() : CheckRuns(*instance);
  }
  const Error& error = instance.error();
  if (error.code != Code::kUnauthorized && error.code != Code::kNotFound) return {};
  return Fail(Code::kForbidden, "the cluster denied access to the machine: {}", error.message);
}

template <class Attempt>
auto SshSession::UntilLoggedIn(const Attempt& attempt) -> decltype(attempt()) {
  decltype(attempt()) result;
  TRY(WaitUntil(client_, [&](Elapsed waited) -> Result<bool> {
    result = attempt();
    if (result || result.error().code != Code::kNotReady || waited >= options_.patience)
      return true;
    TRY(CheckInstance());
    return false;
  }));
  return result;
}

Result<int> SshSession::Run(const std::string& script, const Streams& streams) {
  return UntilLoggedIn([&] { return Try(script, streams); });
}

Result<std::unique_ptr<Dialogue>> SshSession::Talk(const std::string& script, const Check& check) {
  return UntilLoggedIn([&] { return TryToTalk(script, check); });
}

Result<std::unique_ptr<Dialogue>> SshSession::TryToTalk(const std::string& script,
                                                        const Check& check) {
  const SecretFile log_file = TRY(SecretFile::Make());
  std::vector<std::string> words = TRY(Words(log_file, /*terminal=*/false));
  ShortenTimeouts(words);
  const std::string socket = TRY(JoinShared(words, check));
  words.push_back(ForAnyShell(script));
  broken_.Take();
  auto dialogue = TRY(Dialogue::Start(words));
  if (TRY(dialogue->Exchange("", kBegun, check))) return dialogue;
  const int status = TRY(dialogue->ssh().Wait(check));
  const SshLog log(log_file.path());
  CheckHasJoined(socket, status, log);
  auto failure = WhyNotBegun(status, log, dialogue->answer() + dialogue->errors());
  if (failure.error().code == Code::kUnavailable) failure.error().code = Code::kNotReady;
  return failure;
}

Result<int> SshSession::Try(const std::string& script, const Streams& streams) {
  const std::string end_marker = streams.verifies_output ? RandomHex(8) : "";
  OutputRelay relay(streams.output, kBegun, end_marker);
  std::optional<HeldInterruption::Grace> grace;
  auto deadline = std::chrono::steady_clock::time_point::max();
  const auto check = [&]() -> Result<void> {
    if (streams.check) TRY(streams.check());
    if (std::chrono::steady_clock::now() > deadline) return Fail(Code::kConflict, "interrupted");
    auto running = options_.check();
    if (running || HeldInterruption::Check() || !streams.gets_signals || !relay.has_begun())
      return running;
    grace.emplace();
    if (!PassSignal(relay.greeting())) return running;
    deadline = std::chrono::steady_clock::now() + kTimeAfterSignal;
    return {};
  };
  const SecretFile log_file = TRY(SecretFile::Make());
  std::vector<std::string> words = TRY(Words(log_file, streams.terminal));
  const std::string socket = TRY(JoinShared(words, check));
  words.push_back(
      ForAnyShell(fmt::format("printf ' %s{}' $$\n{}", kBegun, WithEndMarker(script, end_marker))));
  broken_.Take();
  Pipe pipe = TRY(MakePipe());
  const auto group = streams.gets_signals ? Program::Group::kShielded : Program::Group::kOfSf;
  const auto ssh = TRY(Program::Start(words, streams.input, pipe.to.get(), group));
  pipe.to = FileDescriptor();
  if (!TRY(relay.Copy(pipe.from.get(), check))) return kBrokenPipe;
  const int status = TRY(ssh->Wait(check));
  TRY(options_.check());

  const SshLog log(log_file.path());
  if (!relay.has_begun()) {
    CheckHasJoined(socket, status, log);
    return WhyNotBegun(status, log, relay.greeting());
  }
  // ssh exits with 255 after its own errors, but so may a script. Only its log tells them apart.
  const std::string why = broken_.Take();
  const bool has_ended =
      streams.terminal
          ? status != kSshFailed || (why.empty() && log.empty() &&
                                     (socket.empty() || SharedConnection::IsAlive(socket)))
          : log.ShowsExitStatus(status);
  if (has_ended && relay.is_complete()) return status;
  return Fail(Code::kUnavailable, "connection lost: {}", why.empty() ? log.LastError() : why);
}

// The client of OpenSSH cannot send a signal, so this takes a second session.
bool SshSession::PassSignal(const std::string& greeting) {
  const auto leader = ToNumber<int>(std::string_view(greeting).substr(greeting.rfind(' ') + 1));
  if (!leader) return false;
  const auto in_time = TimeLimit(kSignalLoginTime);
  // POSIX fixes the numbers of the signals that sf holds.
  const std::string number = std::to_string(HeldInterruption::Signal());
  return Try(Script("signal.sh", {number, std::to_string(*leader)}),
             {.input = NoInput(), .output = STDERR_FILENO, .check = in_time}) == 0;
}

std::unexpected<Error> SshSession::WhyNotBegun(int status, const SshLog& log,
                                               std::string_view output) {
  if (status != kSshFailed) {
    const std::string_view said = Trimmed(output);
    return Fail(
        Code::kForbidden,
        "the guest does not run commands as user {}; specify its login user with -l{}{:.300}",
        options_.user, said.empty() ? "" : ". Guest output: ", said);
  }
  std::string why = broken_.Take();
  if (why.empty()) why = log.LastError();
  if (log.ShowsSession()) return Fail(Code::kUnavailable, "connection lost: {}", why);
  if (log.ShowsWrongHostKey()) {
    return Fail(Code::kForbidden, "the guest's host key does not match the one {}",
                trusts_first_ ? "first seen" : "it reported");
  }
  if (!log.ShowsRejectedKey()) return Fail(Code::kNotReady, "cannot log in: {}", why);
  // A guest that has reported nothing may not have read its keys yet.
  return Fail(trusts_first_ ? Code::kNotReady : Code::kUnauthorized,
              "cannot log in: the guest rejected the key for {}", options_.user);
}

}  // namespace sf::cli
