// SPDX-License-Identifier: Apache-2.0
#include "node/cli/run/fresh_machine.h"

#include <thread>
#include <utility>
#include <vector>

#include "node/base/terminal_text.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/cli/files/stored_images.h"
#include "node/cli/output/boot_verdict.h"
#include "node/cli/run/outage.h"
#include "node/cli/run/take_member.h"
#include "node/cli/run/waiter.h"
#include "node/cli/verbs/agent.h"
#include "node/cli/verbs/instance_request.h"
#include "node/types/endpoints/instances.h"
#include "node/types/endpoints/networks.h"
#include "node/types/error.h"
#include "node/types/event.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

void TellRefusedNames(ApiClient& client, const std::string& network) {
  std::this_thread::sleep_for(1s);  // The node records the last refusals within this time.
  for (const EventView& event :
       client.Call(endpoints::kListNetworkEvents, {network}).value_or(std::vector<EventView>())) {
    if (event.extra.contains(KeyOf(&RefusalExtra::refused_names)))
      Warn("--reach: " + event.message);
  }
}

Result<InstanceView> CreateDespiteOutage(ApiClient& client, const json& request) {
  const std::string key = MakeUuid();
  return OutlastOutage(client, [&] {
    return client.CallWithJson(endpoints::kCreateInstance, {}, request, {.idempotency_key = key});
  });
}

void ShowConsole(ApiClient& client, const Guest& guest) {
  constexpr int kShownBytes = 1500;
  for (const std::string& line :
       SplitAt(WithoutTerminalQueries(ConsoleEnd(client, guest, kShownBytes)), '\n'))
    fmt::print(stderr, "console: {}\n", Printable(line));
}

}  // namespace

Result<json> MachineRequest(const Job& job) {
  Arguments given = job.given;
  given.erase("sshkey");
  given.erase("name");
  return BodyOf(*FindVerb(*FindNoun("instance"), "create"), given);
}

FreshMachine::FreshMachine(ApiClient& client, Job job, const KeyPair& key, SecretFile identity)
    : client_(client), job_(std::move(job)), identity_(std::move(identity)), keys_(key.text) {}

Result<std::unique_ptr<FreshMachine>> FreshMachine::Start(ApiClient& client, Job job) {
  const KeyPair key = MakeKeyPair("sf-run");
  SecretFile identity = TRY(SecretFile::Make(key.secret));
  std::unique_ptr<FreshMachine> machine(
      new FreshMachine(client, std::move(job), key, std::move(identity)));
  const Job& own = machine->job_;
  TRY(machine->AddOwnKey());
  TRY(UseAllNodes(client));
  const bool is_taken = Has(own.given, "from");
  TakenMember member;
  if (is_taken) member = TRY(TakeMember(client, own, machine->keys_));
  if (!is_taken) member.instance = TRY(machine->Create());
  machine->guest_.instance = member.instance;
  machine->lease_.emplace(client, member.instance, own.keep);
  if (const auto& stop_at = member.instance.stop_at) {
    Warn(fmt::format(
        "{} will be stopped in {}, even if the job still runs, because it is kept and its "
        "namespace has stop-after",
        member.instance.name, TimeLeftInWords(*stop_at)));
  }
  if (is_taken && Has(own.given, "delete-after")) {
    const std::int64_t seconds = TRY(Lifetime("--delete-after", Text(own.given, "delete-after")));
    TRY(OutlastOutage(client, [&] {
      return client.Call(endpoints::kSetDeleteAfter, {member.instance.uuid}, {seconds});
    }));
  }
  if (is_taken && !member.own_key)
    TRY(OutlastOutage(client,
                      [&] { return AwaitKey(client, member.instance.uuid, kLongestOutage); }));
  TRY(machine->AwaitBoot());
  TRY(machine->Connect(member.own_key));
  return machine;
}

Result<void> FreshMachine::AddOwnKey() {
  if (Has(job_.given, "sshkey")) {
    const auto named = ReadSshKey(Text(job_.given, "sshkey"));
    if (!named)
      return Fail(Code::kInvalid, "-i expects an SSH key file: {}", named.error().message);
    keys_ += "\n" + named->text;
  } else if (job_.keep) {
    const auto own = EnsureOwnKey();
    if (!own)
      return Fail(Code::kInvalid, "--keep requires your SSH key: {}; name one with -i",
                  own.error().message);
    keys_ += "\n" + own->text;
  }
  return {};
}

Result<InstanceView> FreshMachine::Create() {
  json body = TRY(MachineRequest(job_));
  if (body["ssh_key"].is_string()) keys_ += "\n" + TextAt(body, "ssh_key");
  body["ssh_key"] = keys_;
  body["name"] = job_.name;
  body["unique_name"] = true;
  body["lease"] = !job_.keep;
  const bool has_own_network = Has(job_.given, "reach");
  if (!has_own_network && body["network"].empty())
    body["network"].push_back(InterfaceOfWord(kJobsNetwork));
  TRY(has_own_network ? UploadLocalImages(client_, body) : AddDefaults(client_, job_.given, body));

  Waiter waiter(job_.wait.value_or(Waiter::kForever), 4s);
  for (;;) {
    auto made = has_own_network ? CreateWithNetwork(body) : CreateDespiteOutage(client_, body);
    if (made) return made;
    Error& refusal = made.error();
    const Shortage shortage = refusal.shortage;
    if (job_.wait && shortage == Shortage::kPermanent) refusal.message += "; waiting will not help";
    if (!IsTemporary(shortage)) return made;
    // A job waits for a device also without the flag.
    if (!job_.wait && refusal.reason != Reason::kDeviceBusy) {
      refusal.message += "; to wait for your turn, add --wait 1h";
      return made;
    }
    TRY(waiter.Pause(refusal));
  }
}

Result<InstanceView> FreshMachine::CreateWithNetwork(json body) {
  // A job that has to wait must not make a network for each attempt.
  TRY(OutlastOutage(client_, [&] { return CheckResources(client_, body); }));
  json own = TRY(BodyOf(*FindVerb(*FindNoun("network"), "create"),
                        {{"name", {job_.name}}, {"reach", All(job_.given, "reach")}}));
  if (body.contains("namespace")) own["namespace"] = body["namespace"];
  network_ = TRY(client_.CallWithJson(endpoints::kCreateNetwork, {}, own)).uuid;
  body["network"].push_back({{"network_uuid", network_}});
  auto made = CreateDespiteOutage(client_, body);
  // The cluster deletes the network once the machine is gone.
  const auto deleted = OutlastOutage(
      client_, [this] { return client_.Call(endpoints::kDeleteNetwork, {network_}); });
  if (!deleted)
    Warn(fmt::format("cannot delete network {}: {}", job_.name, deleted.error().message));
  return made;
}

Result<void> FreshMachine::AwaitBoot() {
  const bool trusts = Has(job_.given, "trust-first-key");
  auto booted =
      AwaitGuest(client_, guest_, trusts ? Awaited::kSshServer : Awaited::kHostKeys, job_.silence);
  if (const std::string failure = ExplainSetup(guest_.instance); booted && !failure.empty()) {
    // Without user data, the fault is the image's, and nothing that the job asked for is missing.
    if (guest_.instance.user_data) booted = Fail(Code::kConflict, "{}", failure);
    if (booted) Warn(failure);
  }
  if (booted) return {};
  TRY(HeldInterruption::Check());
  ShowConsole(client_, guest_);
  if (booted.error().code == Code::kNotReady && !trusts && guest_.login.host_keys.empty())
    booted.error().message +=
        "; if its image does not print SSH host keys to the console, use --trust-first-key";
  return booted;
}

Result<void> FreshMachine::Connect(const std::optional<SshKey>& own_key) {
  ssh_ = TRY(SshSession::Open(client_, guest_,
                              {.user = Text(job_.given, "login"),
                               .identities = {own_key ? own_key->identity : identity_.path()},
                               .patience = job_.silence,
                               .check = [this] { return lease_->Check(); }}));
  if (!own_key || own_key->IsUnprotected()) return {};
  // The user's key is used for only one login, so ssh asks for its passphrase only once.
  const std::string add =
      fmt::format("printf '\\n%s\\n' {} >>.ssh/authorized_keys", ShellQuoted(keys_));
  if (TRY(ssh_->Run(add, {.input = NoInput(), .output = STDERR_FILENO})) == 0)
    ssh_->UseIdentity(identity_.path());
  return {};
}

// cloud-init gives the keys of the config drive only to the image's default user. User data may
// have made another user instead.
Result<void> FreshMachine::AddKeysByAgent() {
  const std::string command =
      fmt::format("SF_LOGIN_USER={}; grep -q \"^$SF_LOGIN_USER:\" /etc/passwd || exit\n{}",
                  ShellQuoted(ssh_->user()), CommandToAddKeys({keys_}));
  TRY(ExecuteByAgent(client_, guest_.instance.uuid, command));
  ssh_->UseIdentity(identity_.path());
  return {};
}

Result<JobEnd> FreshMachine::RunJob(int input, const PrepareJob& prepare) {
  auto end = cli::RunJob(*ssh_, job_, input, prepare);
  if (!end && end.error().code == Code::kUnauthorized && guest_.login.from_agent &&
      AddKeysByAgent()) {
    end = cli::RunJob(*ssh_, job_, input, prepare);
  }
  if (end && end->status != 0 && !network_.empty()) TellRefusedNames(client_, network_);
  return end;
}

}  // namespace sf::cli
