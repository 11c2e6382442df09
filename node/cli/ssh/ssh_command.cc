// SPDX-License-Identifier: Apache-2.0
// sf ssh logs in with the user's own ssh and its settings.
#include <unistd.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/base/file.h"
#include "node/base/text.h"
#include "node/cli/run/outage.h"
#include "node/cli/run/output_relay.h"
#include "node/cli/run/spooled_run.h"
#include "node/cli/scripts/scripts.h"
#include "node/cli/ssh/guest_login.h"
#include "node/cli/ssh/program.h"
#include "node/cli/ssh/ssh_keys.h"
#include "node/cli/ssh/ssh_session.h"
#include "node/cli/verbs/agent.h"
#include "node/types/endpoints/instances.h"

namespace sf::cli {
namespace {

/// These options come before the user's settings, which are meant for hosts and not for a tunnel.
std::vector<std::string> TunnelOptions(const LocalPort& port, const std::string& uuid) {
  return {fmt::format("-p{}", port.port()),
          "-oHostName=127.0.0.1",
          "-oAddressFamily=any",
          "-oHostKeyAlias=" + uuid,
          "-oProxyJump=none",
          "-oProxyCommand=none",
          "-oControlPath=none",
          "-oCanonicalizeHostname=no",
          "-oLogLevel=ERROR"};
}

Result<int> RunSsh(const std::vector<std::string>& words) {
  if (::isatty(STDOUT_FILENO) == 1) return RunProgram(words);
  Pipe pipe = TRY(MakePipe());
  const auto ssh = TRY(Program::Start(words, -1, pipe.to.get()));
  pipe.to = FileDescriptor();
  if (!TRY(OutputRelay(STDOUT_FILENO).Copy(pipe.from.get(), &HeldInterruption::Check)))
    return kBrokenPipe;
  return ssh->Wait();
}

/// A call of the user's ssh.
struct SshCall {
  std::vector<std::string> options;  ///< begins with the program
  std::string host;
  std::vector<std::string> command = {};
  std::size_t identities = 0;

  Result<void> AddIdentity(const std::string& file) {
    options.push_back(TRY(IdentityOption(file)));
    ++identities;
    return {};
  }

  SshCall WithOnlyItsIdentities() const {
    SshCall call = *this;
    call.options.emplace_back("-oIdentitiesOnly=yes");
    return call;
  }

  std::vector<std::string> Words() const {
    std::vector<std::string> words = options;
    words.insert(words.end(), {"--", host});
    words.insert(words.end(), command.begin(), command.end());
    return words;
  }
};

/// Tries a login that asks nothing, because the guest may have keys that the instance does not
/// show. A server accepts a key before ssh needs its passphrase.
Result<bool> RefusesAllKeys(SshCall call) {
  const SecretFile log_file = TRY(SecretFile::Make());
  std::erase_if(call.options, [](const std::string& one) { return one == "-N" || one == "-tt"; });
  call.options.insert(call.options.begin() + 1,
                      {"-E" + log_file.path(), "-oLogLevel=DEBUG1", "-oBatchMode=yes",
                       "-oClearAllForwardings=yes", "-oRemoteCommand=none", "-T"});
  call.command = {"true"};
  const auto ssh = TRY(Program::Start(call.Words(), NoInput(), STDERR_FILENO));
  if (TRY(ssh->Wait()) != kSshFailed) return false;
  const std::string log = ReadWhole(log_file.path()).value_or("");
  const auto mentions = [&log](std::string_view text) { return log.contains(text); };
  return (mentions("Permission denied (") || mentions("Too many authentication failures")) &&
         !mentions("Server accepts key");
}

/// Whether the keys of the ssh-agent, which ssh offers first, may use up the server's attempts.
bool IsCrowdedOut(const SshCall& call) {
  return call.identities > 0 && CountAgentKeys() + call.identities > kMaxAuthTries;
}

/// Whether `call` should leave out the other keys of the ssh-agent. This is decided in advance,
/// because an exit status does not show whether a command has run.
Result<bool> NeedsOnlyItsIdentities(const SshCall& call, bool one_fits) {
  if (IsCrowdedOut(call)) return !TRY(RefusesAllKeys(call.WithOnlyItsIdentities()));
  // The user's settings may name an agent that sf cannot see.
  return one_fits && CountAgentKeys() == 0;
}

/// Offers a person to add their key, if `call` is refused. It then adds the key to `call`, too.
Result<void> OfferKey(const ApiClient& client, const Guest& guest, SshCall& call) {
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDERR_FILENO) != 1 || !HasLiveAgent(guest) ||
      (IsCrowdedOut(call) && !TRY(RefusesAllKeys(call.WithOnlyItsIdentities()))) ||
      !TRY(RefusesAllKeys(call)))
    return {};
  // After a no, a password may still work.
  if (!Confirm(fmt::format("{} rejected all your SSH keys. sf can add your key through the agent.",
                           call.host)))
    return {};
  const SshKey key = TRY(EnsureOwnKey());
  TRY(call.AddIdentity(key.identity));
  // The local port uses `client` in its own thread.
  ApiClient own(client.settings(), client.listener());
  return AddKeyByAgent(own, guest.instance.uuid, key.text);
}

std::string NamedUser(const Arguments& given) {
  const std::string& login = Text(given, "login");
  return login.empty() ? SplitUser(Text(given, "instance")).user : login;
}

std::vector<std::string> HostKeyOptions(const Guest& guest, const SecretFile& known_hosts) {
  if (guest.login.host_keys.empty()) return {"-oStrictHostKeyChecking=accept-new"};
  return {"-oStrictHostKeyChecking=yes", "-oUpdateHostKeys=no",
          "-oUserKnownHostsFile=" + known_hosts.path()};
}

std::vector<std::string> SessionOptions(const Arguments& given) {
  std::vector<std::string> options;
  for (const std::string& forward : All(given, "forward")) options.push_back("-L" + forward);
  if (Has(given, "no-command")) options.emplace_back("-N");
  // ssh refuses a command beside a RemoteCommand, which is meant for a login.
  if (Has(given, "command") || Has(given, "no-command"))
    options.emplace_back("-oRemoteCommand=none");
  if (Has(given, "tty")) options.emplace_back("-tt");
  return options;
}

Result<int> LogIn(ApiClient& client, const Arguments& given, const InstanceView& instance) {
  std::vector<std::string> identities =
      Has(given, "identity") ? All(given, "identity") : FittingIdentities(Guest{instance});
  const bool lacks_key = identities.empty();
  // The wait for a guest can be long. The login is tried all the same, because the image or the
  // user data may know the user.
  if (lacks_key && !HasLiveAgent(Guest{instance}) && !instance.user_data)
    Hint("the login may fail: " + WhyNoKeyFits(Guest{instance}));
  Guest guest = TRY(ReachGuest(client, instance, AwaitedByLogin(client)));
  const std::string uuid = instance.uuid;
  const bool has_server = guest.server.stream != nullptr;
  const auto known_hosts = TRY(SecretFile::Make(KnownHosts(uuid, guest.login)));
  const auto port = TRY(LocalPort::Listen(client, uuid, "tcp/22", 0, {}, std::move(guest.server)));

  SshCall call{{"ssh"}, instance.name, All(given, "command")};
  for (const auto& options :
       {TunnelOptions(*port, uuid), HostKeyOptions(guest, known_hosts), SessionOptions(given)})
    call.options.insert(call.options.end(), options.begin(), options.end());
  std::string user = NamedUser(given);
  if (user.empty()) user = guest.login.user.value_or("");
  if (!user.empty()) call.options.push_back("-l" + user);
  if (lacks_key) identities = IdentitiesFor(guest);
  for (const std::string& file : identities) TRY(call.AddIdentity(file));

  // The keys of an instance are those of its login user.
  const bool is_login_user = user == guest.login.user.value_or(user);
  const bool one_fits = Has(given, "identity") || (!lacks_key && is_login_user);
  if (lacks_key && user == guest.login.user) TRY(OfferKey(client, guest, call));
  if (TRY(NeedsOnlyItsIdentities(call, one_fits))) call = call.WithOnlyItsIdentities();
  const int status = TRY(RunSsh(call.Words()));
  if (status == kSshFailed && has_server && lacks_key) {
    if (const std::string why = WhyNoKeyFits(guest); !why.empty()) Warn(why);
  }
  return status;
}

/// Runs the command as sf run does, but gives its words to the login shell, as ssh does.
Result<int> RunReconnecting(ApiClient& client, const Arguments& given,
                            const InstanceView& instance) {
  Guest guest = TRY(ReachGuest(client, instance, Awaited::kSshServer));
  SshSession::Options options{
      .user = NamedUser(given), .identities = All(given, "identity"), .patience = kLongestOutage};
  if (options.identities.empty()) options.identities = LoginIdentitiesFor(guest);
  const HeldInterruption held("stopping the command");
  const auto ssh = TRY(SshSession::Open(client, guest, options));
  std::string line;
  for (const std::string& word : All(given, "command")) line += (line.empty() ? "" : " ") + word;
  const std::string script = R"(exec "${SHELL:-sh}" -c )" + ShellQuoted(line);
  const SshSession::Streams streams{.gets_signals = true};
  const std::optional<int> status = TRY(RunSpooled(*ssh, script, streams));
  if (status) return *status;
  return ssh->Run(Script("lead_group.sh", {script}), streams);
}

Result<Outcome> Ssh(ApiClient& client, const Arguments& given, Style /*style*/) {
  const bool reconnects = Has(given, "reconnect");
  if (reconnects && (!Has(given, "command") || Has(given, "tty") || Has(given, "forward") ||
                     Has(given, "no-command")))
    return Fail(Code::kInvalid,
                "--reconnect requires a command and cannot be combined with -t, -L or -N");
  const auto find = [&]() -> Result<InstanceView> {
    if (reconnects) TRY(UseAllNodes(client));
    return client.Call(endpoints::kGetInstance, {SplitUser(Text(given, "instance")).instance});
  };
  auto found = find();
  if (reconnects && !found && found.error().code == Code::kUnavailable) {
    Warn(fmt::format("{}; retrying for up to {} minutes", found.error().message,
                     kLongestOutage.count()));
    found = OutlastOutage(client, find);
  }
  const InstanceView instance = TRY(std::move(found));
  const auto status =
      reconnects ? RunReconnecting(client, given, instance) : LogIn(client, given, instance);
  if (!status) fmt::print(stderr, "sf: {}\n", Printable(status.error().message));
  return Outcome{.text = {}, .status = status.value_or(kSshFailed)};
}

}  // namespace

Verb SshCommand() {
  Verb verb = MakeVerb(
      "ssh", endpoints::kCreateTicket,
      "Log in to an instance with ssh; no address or route is needed. Waits for the guest to boot, "
      "and looks up its user and host keys. A command after the instance runs instead of a shell, "
      "with all arguments that follow it.",
      "ssh web1 uptime", Nothing(),
      {{"instance", "its name or UUID, or USER@NAME"},
       {"[command]", "command to run instead of a shell", {}, Type::kCommand},
       {"-l,--login USER", "user to log in as (default: the instance's login user)"},
       {"-i,--identity FILE", "private key file (default: your key that the instance has)"},
       {"-L,--forward SPEC",
        "forward a local port through the guest, as in ssh: 8080:localhost:80",
        {},
        Type::kMany},
       {"-N,--no-command", "only forward ports", {}, Type::kSwitch},
       {"--reconnect", "keep the command running if the connection drops", {}, Type::kSwitch},
       {"-t,--tty", "allocate a terminal for the command", {}, Type::kSwitch}});
  verb.run = &Ssh;
  return verb;
}

}  // namespace sf::cli
