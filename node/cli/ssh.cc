// SPDX-License-Identifier: Apache-2.0
#include "node/cli/ssh.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <regex>
#include <sstream>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/text_encoding.h"
#include "node/cli/api_client.h"
#include "node/cli/program.h"
#include "node/cli/progress.h"
#include "node/types/instance_view.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

fs::path SshFolder() {
  const char* const home = std::getenv("HOME");
  return home == nullptr ? fs::path() : fs::path(home) / ".ssh";
}

/// A path by which other programs open the descriptor. ssh closes those that it inherits.
std::string ProcPath(const FileDescriptor& file) {
  std::error_code ignored;
  return fmt::format("{}/fd/{}", fs::canonical("/proc/self", ignored).string(), file.get());
}

/// The last message in a log of ssh that is not for debugging.
std::string LastError(const std::string& log) {
  std::string last = "the connection has ended";
  std::istringstream lines(log);
  for (std::string line; std::getline(lines, line);) {
    for (const char* const other :
         {"debug", "OpenSSH", "Authenticated", "Transferred", "Bytes", "Warning"}) {
      if (line.starts_with(other)) line.clear();
    }
    if (!Trimmed(line).empty()) last = Trimmed(line);
  }
  return last;
}

}  // namespace

Result<SshKey> ReadSshKey(const std::string& file) {
  const auto text = ReadWhole(file);
  if (!text) return Fail(Code::kInvalid, "{}", text.error().message);
  // With a public key, ssh asks the agent.
  const std::string secret = fs::path(file).replace_extension();
  return SshKey{Exists(secret) ? secret : file, std::string(Trimmed(ToUtf8(*text)))};
}

std::vector<SshKey> OwnKeys() {
  auto files = ListFolder(SshFolder());
  std::ranges::sort(files, {}, [](const fs::path& file) {
    const std::string name = file.filename();
    return std::tuple(name != "id_ed25519.pub", name != "id_ecdsa.pub", name != "id_rsa.pub", name);
  });
  std::vector<SshKey> keys;
  for (const fs::path& file : files) {
    if (file.extension() != ".pub" || file.string().ends_with("-cert.pub")) continue;
    if (auto key = ReadSshKey(file)) keys.push_back(*std::move(key));
  }
  return keys;
}

// Several jobs may do this at once, so the folder is locked. A private key is never replaced.
Result<SshKey> EnsureOwnKey() {
  const fs::path folder = SshFolder();
  if (folder.empty() || (::mkdir(folder.c_str(), S_IRWXU) != 0 && errno != EEXIST))
    return Fail(Code::kInvalid, "no SSH key can be made in $HOME/.ssh; name a public key with -i");
  const FileDescriptor lock(::open(folder.c_str(), O_RDONLY | O_CLOEXEC));
  ::flock(lock.get(), LOCK_EX);
  if (const auto keys = OwnKeys(); !keys.empty()) return keys.front();
  const fs::path file = folder / "id_ed25519";
  if (Exists(file))
    return Fail(Code::kInvalid, "{0}.pub is missing; make it: ssh-keygen -y -f {0} >{0}.pub",
                file.string());
  if (TRY(RunProgram({"ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", file})) != 0)
    return Fail(Code::kInternal, "ssh-keygen could not make {}", file.string());
  fmt::print(stderr, "sf: made the SSH key {}\n", file.string());
  return ReadSshKey(file.string() + ".pub");
}

SshFacts ReadSshFacts(std::string_view console) {
  static const std::regex keys_pattern(
      R"((ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp\d{3}) [A-Za-z0-9+/=]{40,3000})");
  static const std::regex user_pattern(R"((for user |login as ')([\w-]+(\.[\w-]+)*))");
  constexpr std::size_t kLongest = 16 << 10;
  SshFacts facts;
  // The last ones are valid: a guest may have been made anew, or booted again.
  const std::size_t end = console.rfind("-----END SSH HOST KEY KEYS-----");
  const std::size_t begin = console.rfind("-----BEGIN SSH HOST KEY KEYS-----", end);
  if (begin != std::string_view::npos && end != std::string_view::npos) {
    const std::string keys(console.substr(begin, std::min(end - begin, kLongest)));
    for (std::sregex_iterator at(keys.begin(), keys.end(), keys_pattern), none; at != none; ++at) {
      facts.host_keys.push_back(at->str());
    }
  }
  for (const char* const words :
       {"login as '", "no authorized SSH keys fingerprints", "Authorized keys from "}) {
    const std::size_t at = console.rfind(words);
    const std::string line(at == std::string_view::npos ? "" : console.substr(at, 200));
    if (std::smatch match; std::regex_search(line, match, user_pattern)) facts.user = match[2];
  }
  return facts;
}

std::string KnownHosts(const std::string& alias, const SshFacts& facts) {
  std::string lines;
  for (const std::string& key : facts.host_keys) lines += fmt::format("{} {}\n", alias, key);
  return lines;
}

Result<std::string> AwaitBoot(ApiClient& client, const std::string& uuid,
                              std::chrono::seconds silence,
                              const std::function<bool(const std::string&)>& is_up,
                              std::string* last) {
  constexpr std::chrono::hours kLongest{1};
  const Backoff waiting;
  auto changed = waiting.elapsed();
  Progress progress(client);
  std::string console;
  for (;;) {
    // The node may be restarting, or may not have built the instance yet.
    const std::string text =
        client.Call("GET", fmt::format("/instances/{}/consoledata", uuid), {{"length", -1}})
            .value_or(console);
    if (std::exchange(console, text) != text) changed = waiting.elapsed();
    if (last != nullptr) *last = console;
    if (!ReadSshFacts(console).host_keys.empty()) return console;
    auto shown = client.Ask("GET", "/instances/" + uuid);
    if (!shown && shown.error().code != Code::kUnavailable) return tl::unexpected(shown.error());
    json instance =
        shown.value_or(json{{"name", uuid}, {"state", "created"}, {"power_state", "on"}});
    const std::string name = TextAt(instance, "name"), power = TextAt(instance, "power_state");
    const InstanceState state = InstanceStateIn(instance);
    if (IsUnderConstruction(state)) {
      changed = waiting.elapsed();
    } else if (state != InstanceState::kCreated || FromName<PowerState>(power) != PowerState::kOn) {
      const std::string why = TextAt(instance, "error_message");
      return Fail(
          Code::kConflict, "{} is {}{}{}", name,
          state == InstanceState::kCreated ? power : fmt::format("in state {}", ToString(state)),
          why.empty() ? "" : ": ", why);
    } else if (is_up(console)) {
      return console;
    } else {
      instance = {{"name", name}, {"state", "waiting for its SSH server"}};
    }
    if (waiting.elapsed() - changed >= silence || waiting.elapsed() > kLongest) {
      return Fail(Code::kNotReady, "{} has not come up, and its console has been silent for {} s",
                  name, silence.count());
    }
    progress.Show(instance);
    TRY(waiting.Pause());
  }
}

FileDescriptor SshSession::MemoryFile() {
  return FileDescriptor(::memfd_create("sf", MFD_CLOEXEC));
}

Result<std::unique_ptr<SshSession>> SshSession::Open(ApiClient& client, const Target& target,
                                                     std::function<Result<void>()> check) {
  auto session = std::make_unique<SshSession>();
  session->check_ = std::move(check);
  session->trusts_first_ = target.facts.host_keys.empty();
  session->port_ = TRY(LocalPort::Listen(client, target.uuid, "tcp/22", 0,
                                         std::bind_front(&FirstCause::Set, &session->broken_)));
  const std::string known_hosts = ProcPath(session->known_hosts_);
  if (!(std::ofstream(known_hosts) << KnownHosts(target.uuid, target.facts)))
    return FailErrno("write", known_hosts);
  session->words_ = {
      "ssh",
      "-F/dev/null",
      "-enone",
      "-E" + ProcPath(session->log_),
      "-oLogLevel=DEBUG1",
      fmt::format("-p{}", session->port_->port()),
      "-oHostKeyAlias=" + target.uuid,
      "-oUserKnownHostsFile=" + known_hosts,
      "-oGlobalKnownHostsFile=/dev/null",
      "-oUpdateHostKeys=no",
      session->trusts_first_ ? "-oStrictHostKeyChecking=accept-new" : "-oStrictHostKeyChecking=yes",
      "-oPreferredAuthentications=publickey",
      "-oIdentitiesOnly=yes",
      "-i" + target.identity,
      "-oConnectTimeout=120",
      "-oServerAliveInterval=15",
      "-oServerAliveCountMax=8",
      "-l" + (target.facts.user.empty() ? "root" : target.facts.user)};
  return session;
}

// ssh exits with 255 after its own errors, but so may a command. Only its log tells them apart.
Result<int> SshSession::Run(const std::string& command, const Streams& streams) {
  std::vector<std::string> words = words_;
  words.insert(words.end(), {streams.terminal ? "-t" : "-T", "127.0.0.1", command});
  if (::ftruncate(log_.get(), 0) != 0) return FailErrno("write", ProcPath(log_));
  broken_.Take();
  const int status = TRY(TRY(Program::Start(words, streams.input, streams.output))->Wait(check_));
  TRY(check_());
  std::ifstream written(ProcPath(log_));
  const std::string log(std::istreambuf_iterator<char>(written), {});
  const auto has = [&log](const std::string& text) { return log.find(text) != std::string::npos; };
  if (has(fmt::format("debug1: Exit status {}", status))) return status;
  std::string why = broken_.Take();
  if (why.empty()) why = LastError(log);
  if (has("Entering interactive session"))
    return Fail(Code::kUnavailable, "the connection broke: {}", why);
  if (has("Host key verification failed"))
    return Fail(Code::kForbidden, "the guest has another host key than {}",
                trusts_first_ ? "at first" : "its console shows");
  // Without the console's word, the guest may not have read its keys yet.
  const bool denied = has("Permission denied") && !trusts_first_;
  return Fail(denied ? Code::kForbidden : Code::kNotReady, "cannot log in: {}", why);
}

}  // namespace sf::cli
