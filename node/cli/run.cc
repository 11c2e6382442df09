// SPDX-License-Identifier: Apache-2.0
// sf run: a fresh machine for one command.
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <future>
#include <sstream>
#include <thread>

#include "node/base/json_text.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/agent.h"
#include "node/cli/api_client.h"
#include "node/cli/instance_request.h"
#include "node/cli/program.h"
#include "node/cli/progress.h"
#include "node/cli/ssh.h"
#include "node/cli/unpack.h"
#include "node/types/codec.h"
#include "node/types/instance_view.h"
#include "node/types/side_channels.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;
using namespace std::chrono_literals;

constexpr int kRunFailed = 125;

/// What the user has asked for, checked before a machine is made.
struct Job {
  const Arguments& given;
  std::string name = Has(given, "name") ? Text(given, "name") : "run-" + RandomHex(4);
  bool keep = Has(given, "keep");
  std::chrono::seconds silence = 10min;
  std::vector<fs::path> out = {};
  SshKey key = {};
  std::string network = {};  ///< its own, for --reach
};

Result<Job> ReadJob(const Arguments& given) {
  Job job{given};
  if (Has(given, "from") == (Has(given, "image") || Has(given, "disk") || Has(given, "diskspec")))
    return Fail(Code::kInvalid,
                "name either an image, as in sf run debian:13, or a group with --from");
  const auto has = std::bind_front(Has, std::cref(given));
  if (has("reach") && (has("from") || has("network") || has("floated") || has("networkspec")))
    return Fail(Code::kInvalid,
                "--reach makes a network for the machine; for another one, see sf network reach");
  if (std::error_code ignored; Has(given, "in") && !fs::is_directory(Text(given, "in"), ignored))
    return Fail(Code::kInvalid, "--in {} is not a folder", Text(given, "in"));
  for (const std::string& typed : All(given, "out")) {
    fs::path& path = job.out.emplace_back(fs::path(typed).lexically_normal());
    if (!path.has_filename()) path = path.parent_path();
    if (path.empty() || path.is_absolute() || *path.begin() == "..")
      return Fail(Code::kInvalid, "--out {} is not a relative path inside the working folder",
                  typed);
  }
  if (Has(given, "boot-timeout"))
    job.silence = std::chrono::seconds(TRY(Seconds("--boot-timeout", Text(given, "boot-timeout"))));
  job.key = TRY(Has(given, "sshkey") ? ReadSshKey(Text(given, "sshkey")) : EnsureOwnKey());
  return job;
}

/// An instance of this run. Its lease is renewed until it is deleted with this object.
class LeasedMachine {
 public:
  LeasedMachine(ApiClient& client, const json& instance, bool keep)
      : client_(client), path_("/instances/" + TextAt(instance, "uuid")), keep_(keep) {
    if (keep)
      fmt::print(stderr, "sf: {0} is kept; to delete it: sf instance rm {0}\n",
                 TextAt(instance, "name"));
    if (!keep) renewer_ = std::jthread([this](const std::stop_token& stop) { Renew(stop); });
  }
  ~LeasedMachine() {
    if (keep_) return;
    renewer_.request_stop();
    const auto deleted = client_.Call("DELETE", path_);
    if (!deleted && deleted.error().code != Code::kNotFound)
      Warn("the machine ends with its lease, because it cannot be deleted now: " +
           deleted.error().message);
  }
  LeasedMachine(const LeasedMachine&) = delete;
  LeasedMachine& operator=(const LeasedMachine&) = delete;

  /// An error if the run cannot go on.
  Result<void> Check() const {
    if (gone_)
      return Fail(Code::kNotFound, "the machine was deleted; sf instance events {} says why",
                  fs::path(path_).filename().string());
    return HeldInterruption::Check();
  }

 private:
  void Renew(const std::stop_token& stop) {
    Settings settings = client_.settings();
    settings.timeout = 10s;
    ApiClient client(settings);
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any sleeper;
    while (!gone_ && !sleeper.wait_for(lock, stop, 10s, [&] { return stop.stop_requested(); })) {
      if (const auto renewed = client.Call("POST", path_ + "/lease");
          renewed || renewed.error().code == Code::kUnavailable)
        continue;
      gone_ = IsEnding(InstanceStateIn(client.Ask("GET", path_).value_or(json())));
    }
  }

  ApiClient& client_;
  const std::string path_;
  const bool keep_;
  std::atomic<bool> gone_ = false;
  std::jthread renewer_;
};

Result<json> CreateMachine(ApiClient& client, Job& job) {
  Arguments given = job.given;
  given["sshkeydata"] = {Has(given, "sshkeydata") ? Text(given, "sshkeydata") + "\n" + job.key.text
                                                  : job.key.text};
  given.erase("sshkey");
  json body = TRY(BodyOf(*FindVerb(*FindNoun("instance"), "create"), given));
  body["name"] = job.name;
  body["lease"] = !job.keep;
  if (!Has(given, "reach")) {
    TRY(AddDefaults(client, given, body));
    return client.Ask("POST", "/instances", body);
  }
  json own = TRY(BodyOf(*FindVerb(*FindNoun("network"), "create"),
                        {{"name", {job.name}}, {"reach", All(given, "reach")}}));
  if (body.contains("namespace")) own["namespace"] = body["namespace"];
  const json network = TRY(client.Ask("POST", "/networks", own));
  job.network = TextAt(network, "uuid");
  body["network"].push_back({{"network_uuid", job.network}});
  auto made = network.contains("reach")
                  ? client.Ask("POST", "/instances", body)
                  : Fail(Code::kConflict, "this node has an older release, which ignores --reach");
  // The network then ends with the machine.
  if (const auto deleted = client.Call("DELETE", "/networks/" + job.network); !deleted)
    Warn(deleted.error().message);
  return made;
}

void TellRefusedNames(ApiClient& client, const std::string& network) {
  std::this_thread::sleep_for(1s);  // until the node has recorded the last ones
  for (const json& event :
       client.Ask("GET", "/networks/" + network + "/events").value_or(json::array())) {
    if (TextAt(event, "message").starts_with("names refused"))
      Warn("--reach: " + TextAt(event, "message"));
  }
}

/// Chooses a key of the user that the members of `group` have. False if there is none.
bool FindGroupKey(const json& group, Job& job) {
  const std::string known = TextAt(group.at("instance"), "ssh_key");
  for (const SshKey& key : Has(job.given, "sshkey") ? std::vector{job.key} : OwnKeys()) {
    std::string type, bytes;
    std::istringstream(key.text) >> type >> bytes;
    if (bytes.empty() || known.find(bytes) == std::string::npos) continue;
    job.key = key;
    return true;
  }
  return false;
}

/// Whether a member has booted, and its agent has never answered.
bool LacksAgent(ApiClient& client, const json& group) {
  if (group.at("ready") == "agent") return false;
  return std::ranges::any_of(group.at("members"), [&](const json& member) {
    const std::string path = "/instances/" + TextAt(member, "uuid");
    const std::string console =
        client.Call("GET", path + "/consoledata", {{"length", -1}}).value_or("");
    const bool booted =
        !ReadSshFacts(console).host_keys.empty() || console.find(" login: ") != std::string::npos;
    return booted && TextAt(client.Ask("GET", path).value_or(json()), "agent_state") ==
                         "not ready (no contact)";
  });
}

Result<json> TakeMachine(ApiClient& client, Job& job, bool& by_agent) {
  constexpr auto kAgentDelay = 10s;
  for (const Parameter& flag : InstanceParameters()) {
    const std::string key = flag.Key();
    if (flag.IsFlag() && Has(job.given, key) && key != "sshkey" && key != "namespace" &&
        key != "delete-after")
      return Fail(Code::kInvalid,
                  "--{} does not go with --from: the group has made the machine already", key);
  }
  json group = TRY(client.Ask("GET", PathOf({"GET", "/groups/{from}"}, job.given)));
  const std::string path = "/groups/" + TextAt(group, "uuid"), name = TextAt(group, "name");
  const Backoff waiting;
  auto agent_was_possible = waiting.elapsed();
  for (Progress progress(client);; group = TRY(client.Ask("GET", path))) {
    by_agent = !FindGroupKey(group, job);
    const auto channels = TRY(ReadAnswer<MemberCreate>(group.at("instance"))).side_channels;
    if (by_agent &&
        (!HasAgentChannel(channels) || waiting.elapsed() - agent_was_possible > kAgentDelay)) {
      return Fail(Code::kConflict,
                  "the members of group {0} have none of your SSH keys, and no agent that could "
                  "add one; give them yours: sf group set {0} -i {1}.pub",
                  name, job.key.identity);
    }
    auto taken = client.Ask("POST", path + "/take",
                            {{"name", job.name},
                             {"lease", !job.keep},
                             {"ssh_key", by_agent ? json(job.key.text) : json()}});
    if (taken || taken.error().reason != Reason::kNoMemberReady) return taken;
    const std::string problem =
        group.at("keep") == 0 ? "it keeps no members" : TextAt(group, "problem");
    if (waiting.elapsed() > (problem.empty()         ? std::chrono::seconds(1h)
                             : group.at("keep") == 0 ? 0s
                                                     : job.silence))
      return Fail(Code::kNotReady, "{}{}{}", taken.error().message, problem.empty() ? "" : ": ",
                  problem);
    if (!by_agent || !LacksAgent(client, group)) agent_was_possible = waiting.elapsed();
    progress.Show({{"name", name}, {"state", "waiting for a member"}});
    TRY(waiting.Pause());
  }
}

Result<SshFacts> AwaitSsh(ApiClient& client, const Job& job, const std::string& uuid) {
  constexpr std::size_t kShown = 1500;
  const bool trusts = Has(job.given, "trust-first-key");
  std::string console;
  auto booted = AwaitBoot(
      client, uuid, job.silence, [&](const std::string&) { return trusts; }, &console);
  if (booted) {
    SshFacts facts = ReadSshFacts(console);
    if (Has(job.given, "login")) facts.user = Text(job.given, "login");
    return facts;
  }
  TRY(HeldInterruption::Check());
  std::istringstream lines(console.substr(console.size() - std::min(console.size(), kShown)));
  for (std::string line; std::getline(lines, line);)
    fmt::print(stderr, "console: {}\n", Printable(line));
  if (booted.error().code == Code::kNotReady)
    booted.error().message += "; if its image prints no SSH host keys there, use --trust-first-key";
  return tl::unexpected(booted.error());
}

/// Tries again while the SSH server does not let the user in yet. The command runs once at most.
Result<int> RunOnce(SshSession& ssh, const std::string& command, const SshSession::Streams& streams,
                    std::chrono::seconds patience) {
  for (const Backoff waiting;;) {
    auto status = ssh.Run(command, streams);
    if (status || status.error().code != Code::kNotReady || waiting.elapsed() >= patience)
      return status;
    TRY(waiting.Pause());
  }
}

struct Pipe {
  FileDescriptor from, to;
};
Result<Pipe> MakePipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return FailErrno("make", "a pipe");
  ::fcntl(ends[1], F_SETPIPE_SZ, 1 << 20);
  return Pipe{FileDescriptor(ends[0]), FileDescriptor(ends[1])};
}

Result<void> CopyIn(SshSession& ssh, const Job& job) {
  Pipe pipe = TRY(MakePipe());
  const auto tar =
      TRY(Program::Start({"tar", "-C", Text(job.given, "in"), "-cf", "-", "."}, -1, pipe.to.get()));
  pipe.to = FileDescriptor();
  const int unpacked = TRY(RunOnce(ssh, "mkdir -p work && tar -C work -xpof -",
                                   {pipe.from.get(), STDERR_FILENO}, job.silence));
  pipe.from = FileDescriptor();
  // With 1, tar says that a file has changed while it was read.
  if (unpacked == 0 && TRY(tar->Wait()) <= 1) return {};
  return Fail(Code::kConflict, "--in {} could not be copied", Text(job.given, "in"));
}

Result<void> CopyOut(SshSession& ssh, const fs::path& path) {
  constexpr auto kPatience = 20s;  // for another node to take over the networks
  Pipe pipe = TRY(MakePipe());
  const FileDescriptor nothing(::open("/dev/null", O_RDONLY | O_CLOEXEC));
  auto unpacked = std::async(std::launch::async, [&path, from = std::move(pipe.from)]() mutable {
    const FileDescriptor archive = std::move(from);  // so that ssh does not wait after a failure
    auto done = Unpack(archive.get(), path);
    char padding[4096];
    for (int left = 256; left > 0 && ::read(archive.get(), padding, sizeof padding) > 0;) --left;
    return done;
  });
  const auto packed =
      RunOnce(ssh,
              fmt::format("cd work && if test -e {0} || test -h {0}; then tar -cf - {0}; fi",
                          ShellQuoted("./" + path.string())),
              {nothing.get(), pipe.to.get()}, kPatience);
  pipe.to = FileDescriptor();
  auto done = unpacked.get();
  if (!packed) return tl::unexpected(packed.error());
  return done && *packed > 1 ? Fail(Code::kConflict, "the guest could not read all of it") : done;
}

Result<int> RunJob(SshSession& ssh, const Job& job) {
  if (Has(job.given, "in")) TRY(CopyIn(ssh, job));
  std::string command = "mkdir -p work && cd work &&";
  for (const std::string& word : All(job.given, "command")) command += " " + ShellQuoted(word);
  if (!Has(job.given, "command")) command += R"( "${SHELL:-sh}" -l)";
  const bool terminal =
      ::isatty(STDIN_FILENO) == 1 && ::isatty(STDOUT_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1;
  // The shell stays, to report a signal as a status.
  Result<int> status = RunOnce(ssh, command + "; exit $?", {.terminal = terminal}, job.silence);
  if (!status && status.error().code != Code::kUnavailable) return status;
  for (const fs::path& path : job.out) {
    const auto copied = CopyOut(ssh, path);
    if (copied) continue;
    const std::string why = fmt::format("--out {}: {}", path.string(), copied.error().message);
    if (status == 0) {
      status = Fail(Code::kConflict, "{}", why);
    } else {
      Warn(why);
    }
  }
  return status;
}

Result<Outcome> RunOnFreshMachine(ApiClient& client, const Arguments& given, Style) {
  Job job = TRY(ReadJob(given));
  const HeldInterruption held(job.keep ? "keeping the machine" : "deleting the machine");
  bool by_agent = false;
  const json instance =
      TRY(Has(given, "from") ? TakeMachine(client, job, by_agent) : CreateMachine(client, job));
  const LeasedMachine machine(client, instance, job.keep);
  const std::string uuid = TextAt(instance, "uuid");
  if (!job.keep && !instance.value("lease", false))
    return Fail(Code::kConflict,
                "this node has an older release, which knows no leases; upgrade it, or use --keep");
  if (Has(given, "from") && Has(given, "delete-after")) {
    const std::int64_t seconds = TRY(Seconds("--delete-after", Text(given, "delete-after")));
    TRY(client.Call("POST", fmt::format("/instances/{}/deleteafter", uuid),
                    {{"delete_after", seconds}}));
  }
  if (by_agent) TRY(AwaitKey(client, {{"sshkey", {}}}, ToText(instance)));
  const SshFacts facts = TRY(AwaitSsh(client, job, uuid));
  const auto ssh = TRY(SshSession::Open(client, {uuid, facts, job.key.identity},
                                        [&machine] { return machine.Check(); }));
  const int status = TRY(RunJob(*ssh, job));
  if (status != 0 && !job.network.empty()) TellRefusedNames(client, job.network);
  return Outcome{.text = {}, .status = status};
}

}  // namespace

Verb RunCommand() {
  Verb verb = MakeVerb(
      "run", "POST", "/instances",
      "Run a command, or a shell, on a fresh machine that is deleted afterwards. The exit status "
      "is the command's, or 125 if sf fails.",
      "run debian:13 --in . --out build/report -- make test", Nothing(),
      {{"[image]", "a short name such as debian:13, a URL, or label:NAME"},
       {"[command]", "", {}, Type::kCommand},
       {"--from", "take a member of this group instead of creating a machine"},
       {"--in", "folder whose copy is the command's working folder"},
       {"--out", "relative path to copy back, also after a failure", {}, Type::kMany},
       {"--keep", "do not delete the machine", {}, Type::kSwitch},
       {"--reach", kReachHelp},
       {"--name", "of the machine (default: run- and some digits)"},
       {"-l,--login", "user (default: the one that the console names, or root)"},
       {"--trust-first-key", "do not wait for SSH host keys on the console", {}, Type::kSwitch},
       {"--boot-timeout", "give up if the console is silent for this time (default: 10m)"}});
  std::ranges::copy_if(InstanceParameters(), std::back_inserter(verb.parameters),
                       &Parameter::IsFlag);
  for (Parameter& parameter : verb.parameters) parameter.field = {};  // CreateMachine() reads them.
  verb.run = &RunOnFreshMachine;
  verb.failure = kRunFailed;
  return verb;
}

}  // namespace sf::cli
