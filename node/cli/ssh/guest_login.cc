// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh/guest_login.h"

#include <algorithm>
#include <utility>

#include "node/base/fixed_texts.h"
#include "node/base/reference.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/types/codec.h"
#include "node/types/endpoints/instances.h"
#include "node/types/error.h"
#include "node/types/instance_view.h"

namespace sf::cli {
namespace {

using namespace std::chrono_literals;

constexpr auto kLongestBoot = 1h;
constexpr auto kLongestPenalty = 11min;
constexpr auto kConsolePeriod = 1s;
/// A guest that has booted gets this long to answer at its address.
constexpr auto kLongestAbsence = 25s;
constexpr int kComparedBytes = 1024;

/// Waits for an SSH server, and for the end of a boot that is known to be under way.
class ServerWatch {
 public:
  ServerWatch(std::chrono::seconds patience, bool gives_up_early)
      : patience_(patience), gives_up_early_(gives_up_early) {}

  Result<bool> IsReady(ApiClient& client, Guest& guest) {
    const BootState boot = guest.login.boot;
    if (boot == BootState::kStopping || (guest.server.stream && Age() > kLongestIdle))
      guest.server = {};
    if (boot != BootState::kComplete) absent_since_ = Clock::now();
    if (boot == BootState::kConfiguring || boot == BootState::kStopping) return false;
    if (!guest.server.stream && !TRY(Greet(client, guest))) {
      if (gives_up_early_) TRY(CheckMayAnswer(guest));
      return false;
    }
    return !guest.login.host_keys.empty() || Age() >= std::min(TimeForKeys(guest), patience_);
  }

  bool is_penalised() const { return last_error_ == kSshPenalty; }
  /// Why the last connection has failed, or an empty text.
  const std::string& last_error() const { return last_error_; }

 private:
  using Clock = std::chrono::steady_clock;
  /// A server closes a connection on which nobody logs in.
  static constexpr auto kLongestIdle = 30s;
  /// Each refusal adds an event to the instance.
  static constexpr auto kPauseAfterPenalty = 3s;

  /// The node's verdict may be wrong, so the server still gets a short attempt.
  static constexpr auto kGreetingAfterVerdict = 3s;

  Clock::duration Age() const { return Clock::now() - tried_; }

  /// A server starts before its keys reach the console, and the node reads that a moment later.
  /// Some guests never show their keys, so only one that seems to boot gets much time.
  std::chrono::seconds TimeForKeys(const Guest& guest) const {
    const bool boots =
        guest.login.boot == BootState::kUnknown && (was_missing_ || guest.login.user);
    return boots ? 20s : 2s;
  }

  Clock::duration TimeForGreeting(const Guest& guest) const {
    if (!gives_up_early_ && !HasPanicked(guest.instance)) return kGreetingPatience;
    if (!ExplainBoot(guest.instance).empty()) return kGreetingAfterVerdict;
    return std::max<Clock::duration>(absent_since_ + kLongestAbsence - Clock::now(), 1s);
  }

  Result<void> CheckMayAnswer(const Guest& guest) const {
    const InstanceView& instance = guest.instance;
    if (const std::string verdict = ExplainBoot(instance); !verdict.empty())
      return Fail(Code::kTimeout, "{}: {}", instance.name, verdict);
    if (guest.login.boot != BootState::kComplete || Clock::now() - absent_since_ < kLongestAbsence)
      return {};
    const std::string ref = ReferenceTo(instance.name_space, instance.name);
    return Fail(Code::kTimeout,
                "{} has booted, but does not answer at its address ({}); try sf instance {}, or "
                "wait with --async block",
                instance.name, last_error_,
                HasLiveAgent(guest) ? "execute " + ref + " ip address" : "console " + ref);
  }

  Result<bool> Greet(ApiClient& client, Guest& guest) {
    if (is_penalised() && Age() < kPauseAfterPenalty) return false;
    const auto begun = Clock::now();
    auto server = GreetSshServer(client, guest.instance.uuid, TimeForGreeting(guest));
    tried_ = Clock::now();
    // A guest that comes up during the attempt answers only a repeated SYN.
    was_missing_ = was_missing_ || !server || tried_ - begun >= 1s;
    if (server) {
      guest.server = *std::move(server);
      last_error_.clear();
      absent_since_ = tried_;
      return true;
    }
    const Error& error = server.error();
    if (error.code != Code::kNotReady && error.code != Code::kUnavailable)
      return std::unexpected(error);
    if (error.message.ends_with(kNoWayToLan))
      return Fail(Code::kConflict, "cannot reach {}: {}", guest.instance.name, kNoWayToLan);
    const bool was_penalised = is_penalised();
    last_error_ = error.message;
    // Only errors of the API have a reason, and they say nothing about the guest.
    const bool is_outage = error.code == Code::kUnavailable || error.reason != Reason::kUnset;
    if (is_outage || is_penalised() || last_error_.ends_with("refused")) absent_since_ = tried_;
    if (is_penalised() && !was_penalised && patience_ > 0s)
      Warn(fmt::format("waiting for {}: {}", guest.instance.name, kSshPenalty));
    return false;
  }

  const std::chrono::seconds patience_;
  const bool gives_up_early_;
  bool was_missing_ = false;
  std::string last_error_;
  Clock::time_point tried_;
  Clock::time_point absent_since_ = Clock::now();  ///< its last answer, or the end of its boot
};

std::string StateInWords(const Guest& guest) {
  switch (guest.login.boot) {
    case BootState::kConfiguring: return "booting";
    case BootState::kStopping: return "shutting down";
    case BootState::kPanicked: return "kernel panic";
    default: return "waiting for its SSH server";
  }
}

/// Returns why a boot that has ended has failed, or an empty text.
std::string WhyBootFailed(ApiClient& client, const Guest& guest) {
  constexpr int kSearchedBytes = 32 << 10;
  if (guest.login.boot != BootState::kComplete) return "";
  const std::string name = ReferenceTo(guest.instance.name_space, guest.instance.name);
  if (guest.login.host_keys.empty() &&
      ConsoleEnd(client, guest, kSearchedBytes).contains("OSError: [Errno 28]"))
    return fmt::format("{} failed to boot: its disk is full", name);
  return ExplainSetup(guest.instance);
}

std::unexpected<Error> DidNotComeUp(const Guest& guest, const std::string& cause,
                                    std::chrono::seconds silence) {
  std::string why = ExplainBoot(guest.instance);
  if (why.empty()) why = fmt::format("no console output for {} s", silence.count());
  return Fail(Code::kNotReady, "{} did not come up{}: {}", guest.instance.name,
              cause.empty() ? "" : " (" + cause + ")", why);
}

std::vector<std::string> FilesOf(const std::vector<SshKey>& keys) {
  constexpr std::size_t kMaxOffered = kMaxAuthTries / 2;
  std::vector<std::string> files;
  for (const SshKey& key : keys) {
    if (files.size() < kMaxOffered) files.push_back(key.identity);
  }
  return files;
}

}  // namespace

Result<void> CheckRuns(const InstanceView& instance) {
  const bool is_built = instance.state == InstanceState::kCreated;
  if (is_built && instance.power_state == PowerState::kOn) return {};
  return Fail(Code::kConflict, "{} is {}{}{}", instance.name, is_built ? "" : "in state ",
              is_built ? ToString(instance.power_state) : ToString(instance.state),
              instance.error_message ? ": " + *instance.error_message : "");
}

std::string KnownHosts(const std::string& alias, const LoginView& login) {
  std::string lines;
  for (const std::string& key : login.host_keys) lines += fmt::format("{} {}\n", alias, key);
  return lines;
}

std::string ConsoleEnd(ApiClient& client, const Guest& guest, int bytes) {
  return client.Call(endpoints::kGetConsoleLog, {guest.instance.uuid}, {.length = bytes})
      .value_or("");
}

Result<void> AwaitGuest(ApiClient& client, Guest& guest, Awaited awaited,
                        std::chrono::seconds silence) {
  const std::string name = guest.instance.name;

  Progress progress("the guest is not affected");
  ServerWatch server(silence, awaited == Awaited::kSshServerOrCause);
  PanicWatch panic;
  std::string console;
  Elapsed changed{};
  Elapsed looked{};
  const auto has_come_up = [&](Elapsed waited) -> Result<bool> {
    const bool is_built = !IsUnderConstruction(guest.instance.state);
    if (is_built) {
      TRY(CheckRuns(guest.instance));
      guest.login = guest.instance.login.value_or(LoginView());
      const bool has_keys =
          guest.login.boot == BootState::kComplete && !guest.login.host_keys.empty();
      const std::string failure = WhyBootFailed(client, guest);
      if (awaited == Awaited::kHostKeys ? has_keys : TRY(server.IsReady(client, guest)))
        return true;
      if (panic.IsConfirmed(guest.instance))
        return Fail(Code::kTimeout, "{}: {}", name, ExplainBoot(guest.instance));
      if (!failure.empty() && !has_keys) return Fail(Code::kNotReady, "{}", failure);
    } else {
      changed = waited;
    }
    if (is_built && waited - looked >= kConsolePeriod) {
      looked = waited;
      std::string text = ConsoleEnd(client, guest, kComparedBytes);
      if (text != console) changed = looked;
      console = std::move(text);
    }
    // A server that refuses is up, and writes nothing to the console.
    if (server.is_penalised()) {
      if (silence == 0s || waited > kLongestPenalty)
        return Fail(Code::kNotReady, "{}: {}", name, kSshPenalty);
      changed = waited;
    }
    if (waited - changed >= silence) return DidNotComeUp(guest, server.last_error(), silence);
    if (waited > kLongestBoot)
      return Fail(Code::kNotReady, "{} did not come up within an hour; check its console", name);
    if (is_built) progress.Show(name, StateInWords(guest));
    if (!is_built) progress.Show(client, guest.instance);
    return false;
  };
  return Watch(client, endpoints::kGetInstance, {guest.instance.uuid}, guest.instance, has_come_up);
}

UserAt SplitUser(const std::string& text) {
  const std::size_t at = text.rfind('@');
  if (at == std::string::npos) return {"", text};
  return {text.substr(0, at), text.substr(at + 1)};
}

Awaited AwaitedByLogin(const ApiClient& client) {
  return client.patience() > 1min ? Awaited::kSshServer : Awaited::kSshServerOrCause;
}

Result<Guest> ReachGuest(ApiClient& client, const InstanceView& instance, Awaited awaited) {
  Guest guest{instance};
  const auto arrived = AwaitGuest(client, guest, awaited, client.patience());
  if (!arrived && arrived.error().code == Code::kTimeout)
    return Fail(Code::kNotReady, "{}", arrived.error().message);
  if (!arrived && arrived.error().code != Code::kNotReady) return std::unexpected(arrived.error());
  if (!arrived) Warn(arrived.error().message + "; trying to log in anyway (see --async)");
  if (const std::string failure = ExplainSetup(guest.instance); arrived && !failure.empty())
    Hint(failure);
  if (guest.login.host_keys.empty()) {
    Hint(fmt::format("{} has not reported its host keys; trusting the first one it presents",
                     instance.name));
  }
  return guest;
}

// User data may add keys that the instance does not show.
std::vector<std::string> IdentitiesFor(const Guest& guest) {
  const auto keys = OwnKeysIn(guest.instance.ssh_key.value_or(""));
  return FilesOf(keys.empty() ? OwnKeys() : keys);
}

std::vector<std::string> FittingIdentities(const Guest& guest) {
  const std::string authorized = guest.instance.ssh_key.value_or("");
  const auto keys = OwnKeysIn(authorized);
  return FilesOf(keys.empty() ? AgentKeysIn(authorized) : keys);
}

std::vector<std::string> LoginIdentitiesFor(const Guest& guest) {
  const auto fitting = FittingIdentities(guest);
  return fitting.empty() ? IdentitiesFor(guest) : fitting;
}

bool HasLiveAgent(const Guest& guest) {
  const std::string state = guest.instance.agent_state;
  return !state.empty() && state != kAgentNoContact;
}

std::string WhyNoKeyFits(const Guest& guest) {
  const std::string keys = guest.instance.ssh_key.value_or("");
  const std::string name = ReferenceTo(guest.instance.name_space, guest.instance.name);
  if (!OwnKeysIn(keys).empty()) return "";
  const std::string remedy = HasLiveAgent(guest) ? "add yours with sf instance add-key " + name
                                                 : "use sf instance console " + name;
  if (keys.empty()) return fmt::format("{} was created without an SSH key; {}", name, remedy);
  return fmt::format(
      "{} was created with an SSH key that is not in ~/.ssh; specify it with -i, or {}", name,
      remedy);
}

}  // namespace sf::cli
