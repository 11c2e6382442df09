// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/agents.h"

#include <algorithm>
#include <future>
#include <set>

#include "compute/instance_files.h"
#include "images/image_index.h"
#include "node/base/log.h"
#include "node/types/action.h"
#include "node/types/side_channels.h"

namespace sf::reconcile {
namespace {

using namespace std::chrono_literals;
using nlohmann::json;

constexpr auto kTick = 1s;
constexpr int kLookTicks = 10;
/// After a burst, the row is not written more often than this, however often a guest changes its
/// state.
constexpr auto kRecordPeriod = 2s;
constexpr int kRecordBurst = 4;

AgentTalk::Power PowerOf(const InstanceId& id, const Actual& actual) {
  const auto domain = actual.domains.find(id);
  if (domain == actual.domains.end() || !domain->second.running()) return AgentTalk::Power::kOff;
  return domain->second.power == PowerState::kPaused ? AgentTalk::Power::kPaused
                                                     : AgentTalk::Power::kRunning;
}

/// Returns the end of `log` if the present boot has halted there, and otherwise nothing.
std::string MissedPanic(const std::filesystem::path& log) {
  constexpr std::size_t kBytes = 4096;
  const std::size_t bytes = std::min(kBytes, compute::ConsoleBytesSinceStart(log).value_or(kBytes));
  const std::string end = compute::ReadConsole(log, static_cast<std::int64_t>(bytes)).value_or("");
  ConsoleSigns signs;
  signs.Read(end);
  return signs.ends_with_panic() ? end : "";
}

std::unexpected<Error> NoAgent() { return Fail(Code::kNotReady, "the agent is not responding"); }

}  // namespace

std::vector<AgentGuest> AgentGuests(const Desired& desired, const Actual& actual,
                                    const std::filesystem::path& instances_folder) {
  std::vector<AgentGuest> guests;
  auto ending = actual.domains;
  for (const Instance& instance : desired.instances) {
    if (instance.state != InstanceState::kCreated) continue;
    ending.erase(instance.uuid);
    const compute::InstanceFiles files(instances_folder, instance.uuid);
    const bool has_port = HasAgentChannel(instance.spec.side_channels);
    guests.push_back({.id = instance.uuid,
                      .socket = has_port ? files.Channel(kAgentChannel) : "",
                      .console_log = files.console_log(),
                      .power = PowerOf(instance.uuid, actual),
                      .known = instance.agent,
                      .known_login = instance.login});
  }
  for (const auto& [id, domain] : ending)
    guests.push_back({.id = id, .power = PowerOf(id, actual), .is_ending = true});
  return guests;
}

Agents::Session::Session(const AgentGuest& guest)
    : id(guest.id),
      socket(guest.socket),
      power(guest.power),
      talk(guest.known),
      boot(guest.known_login, Clock::now()),
      console(guest.console_log),
      recorded(guest.known),
      recorded_login(guest.known_login),
      has_reported_panic(guest.known_login.boot == BootState::kPanicked) {
  // The log has earlier boots, too. It is read from its beginning only if it may have news.
  const bool is_off = power == AgentTalk::Power::kOff;
  if (recorded_login.boot == BootState::kComplete ||
      (is_off && !recorded_login.host_keys.empty())) {
    if (console.Skip() > 0) boot.AssumeConsole();
    if (!is_off) boot.ReadConsole(MissedPanic(guest.console_log), Clock::now());
  } else if (const std::string earlier = console.ReadBeforeStart(); !earlier.empty()) {
    boot.ReadConsole(earlier, Clock::now());
    boot.Reset();
  }
  if (is_off) boot.Reset();
}

Agents::Agents(Options options)
    : workers_(options.workers),
      store_(options.store),
      rows_(options.rows),
      self_(options.settings.self),
      deadline_(options.settings.deadline),
      job_(std::move(options.settings), options.store, options.blobs, options.shelf),
      looking_(loop_, options.workers, "agents", kLookTicks,
               [this] { return [this, found = Look()] { OnLooked(found); }; }) {
  loop_.Every(kTick, [this] { Sweep(); });
  thread_ = std::thread([this] { loop_.Run(); });
}

Agents::~Agents() {
  Stop();
  loop_.Stop();
  thread_.join();
}

void Agents::Follow(std::vector<AgentGuest> guests) {
  loop_.Post([this, guests = std::move(guests)] { OnGuests(guests); });
}

void Agents::EndBoot(const InstanceId& id, BootState next) {
  loop_.Post([this, id, next] {
    Session* const session = Find(id);
    if (session == nullptr) return;
    session->recorded_login.boot = next;  // The caller has recorded that.
    if (next != BootState::kStopping) return OnReset(*session);
    session->boot.ReadConsole(session->console.Read(), Clock::now());
    session->boot.ExpectStop(Clock::now());
  });
}

Result<void> Agents::Flush(const InstanceId& id) {
  const auto promise = std::make_shared<std::promise<Result<void>>>();
  auto result = promise->get_future();
  loop_.Post([this, id, promise] {
    Session* const session = Find(id);
    if (session == nullptr) return promise->set_value(NoAgent());
    session->flush.Begin([promise](const Result<void>& done) { promise->set_value(done); },
                         session->is_ending, Clock::now());
    ContinueFlush(*session);
  });
  // The loop may be stuck in a file of an operation.
  const auto deadline = Clock::now() + GuestFlush::kTimeout + 5 * kTick;
  while (result.wait_for(kTick) != std::future_status::ready) {
    if (stop_.stop_requested() || Clock::now() > deadline)
      return Fail(Code::kTimeout, "node {} has stopped waiting for the agent", self_);
  }
  return result.get();
}

void Agents::ContinueFlush(Session& session) {
  if (!session.talk.MayAnswer()) return session.flush.End(NoAgent());
  session.flush.Tick(Clock::now());
  if (!session.channel) return;
  // If the agent does not read, the flush times out.
  if (const auto request = session.flush.TakeRequest()) (void)session.channel->Send(*request);
}

Agents::Session* Agents::Find(const InstanceId& id) {
  const auto found = sessions_.find(id);
  return found == sessions_.end() ? nullptr : found->second.get();
}

bool Agents::Submit(const InstanceId& id, std::function<void()> job) {
  return workers_.Submit(fmt::format("agents {}", std::hash<std::string>()(id.value) % kWorkers),
                         std::move(job));
}

bool Agents::SubmitShort(std::function<void()> job) {
  return workers_.Submit("agents", std::move(job));
}

// ---- guests -------------------------------------------------------------------------------------

void Agents::OnGuests(const std::vector<AgentGuest>& guests) {
  std::set<InstanceId> here;
  for (const AgentGuest& guest : guests) {
    if (guest.is_ending && !sessions_.contains(guest.id)) continue;
    here.insert(guest.id);
    auto& session = sessions_[guest.id];
    if (!session) session = std::make_unique<Session>(guest);
    if (session->power != guest.power && guest.power == AgentTalk::Power::kOff) OnReset(*session);
    session->power = guest.power;
    session->is_ending = guest.is_ending;
    if (!session->socket.empty()) session->talk.SetPower(guest.power, Clock::now());
  }
  for (const auto& [id, session] : sessions_) {
    if (!here.contains(id)) session->flush.End(NoAgent());
    if ((here.contains(id) && !session->is_ending) || !session->run) continue;
    session->run->Stop("the instance no longer exists");
    EndRun(*session);
  }
  std::erase_if(sessions_, [&](const auto& entry) { return !here.contains(entry.first); });
}

void Agents::Sweep() {
  const auto now = Clock::now();
  for (const auto& [id, session] : sessions_) {
    if (session->channel && session->channel->closed()) session->channel.reset();
    if (!session->channel) Connect(*session);
    if (session->channel) session->channel->Refill();
    session->talk.Tick(now, session->run != nullptr);
    Say(*session);
    ContinueFlush(*session);
    if (session->power != AgentTalk::Power::kOff)
      session->boot.ReadConsole(session->console.Read(), now);
    session->boot.Tick(now, session->power == AgentTalk::Power::kRunning);
    Record(*session);
    ReportPanic(*session);
    if (!session->run) continue;
    session->run->Tick(now - session->run_began);
    SendKill(*session);
    if (session->run->done()) EndRun(*session);
  }
  looking_.Tick();
}

// QEMU listens for as long as it runs, with or without an agent in the guest.
void Agents::Connect(Session& session) {
  if (session.power == AgentTalk::Power::kOff || session.socket.empty()) return;
  auto connected = compute::AgentChannel::Connect(
      loop_, session.socket,
      {.on_packet = [this, &session](const auto& packet) { OnPacket(session, packet); },
       .on_room = [this, &session] { Continue(session); },
       .on_closed = [this, &session] { OnClosed(session); }});
  if (!connected) return;  // QEMU may be restarting; the next tick tries again.
  session.channel = *std::move(connected);
  session.talk.Connected(Clock::now());
}

void Agents::Say(Session& session) {
  for (const json& packet : session.talk.TakeReplies()) {
    // If the agent does not read, packets are dropped.
    if (session.channel) (void)session.channel->Send(packet);
  }
}

void Agents::OnPacket(Session& session, const Result<json>& packet) {
  const bool was_ready = session.talk.ready();
  const bool of_itself = packet && session.talk.Hear(*packet, Clock::now(), images::UnixNow());
  Say(session);
  if (packet) session.flush.Hear(*packet);
  if (of_itself) {
    // The guest wrote this text before the packet, so a later read must not overrule the packet.
    session.boot.ReadConsole(session.console.Read(), Clock::now());
    session.boot.Hear(*packet, Clock::now());
    Record(session);
  }
  if (!was_ready && session.talk.ready()) {
    log::Debug("an agent is ready instance={}", session.id);
    looking_.Begin();
  }
  if (const auto next = std::exchange(session.next, std::nullopt)) OnNext(*next);
  if (!session.run) return;
  session.run->Hear(packet);
  Continue(session);
}

// The next tick deletes the channel, because it is the caller here.
void Agents::OnClosed(Session& session) {
  session.talk.Disconnected();
  if (!session.run) return;
  session.run->Stop("the connection to the guest was lost");
  EndRun(session);
}

void Agents::OnReset(Session& session) {
  session.boot.ReadConsole(session.console.Read(), Clock::now());
  session.boot.Reset();
  session.has_reported_panic = false;
  session.talk.Reset();
  if (!session.run) return;
  session.run->Stop("the connection to the guest was lost");
  EndRun(session);
}

// The login comes first, so that the user is known when the agent is ready.
void Agents::Record(Session& session) {
  if (session.is_ending) return;
  const AgentFacts facts = session.talk.facts();
  const LoginFacts login = session.boot.facts();
  const bool has_new_login = login != session.recorded_login;
  if (session.recording || (facts == session.recorded && !has_new_login) ||
      Clock::now() < session.record_from)
    return;
  session.recording = SubmitShort([this, id = session.id, facts, login, has_new_login] {
    const bool recorded = (!has_new_login || store_.instances.RecordLogin(id, login)) &&
                          store_.instances.RecordAgent(id, facts);
    loop_.Post([this, id, facts, login, recorded] {
      Session* const found = Find(id);
      if (found == nullptr) return;
      found->recording = false;
      found->record_from =
          std::max(found->record_from, Clock::now() - kRecordBurst * kRecordPeriod) + kRecordPeriod;
      if (!recorded) return;
      found->recorded = facts;
      found->recorded_login = login;
      Record(*found);
    });
  });
}

// A guest that fakes many panics gets one event until its next reset.
void Agents::ReportPanic(Session& session) {
  if (session.has_reported_panic || session.recorded_login.boot != BootState::kPanicked) return;
  session.has_reported_panic = SubmitShort(
      [this, id = session.id] { (void)store_.events.Add({Action::kGuestPanicked, id}); });
}

// ---- operations ---------------------------------------------------------------------------------

Result<std::vector<AgentOperation>> Agents::Look() {
  if (TRY(rows_.Known())->tasks.agent_operations.empty()) return std::vector<AgentOperation>();
  return store_.agent_operations.NextOn(self_);
}

void Agents::OnLooked(const Result<std::vector<AgentOperation>>& operations) {
  if (!operations) return;
  std::set<AgentOperationId> next;
  for (const AgentOperation& operation : *operations) {
    next.insert(operation.uuid);
    OnNext(operation);
  }
  for (const auto& [id, session] : sessions_) {
    if (!session->run || next.contains(session->operation)) continue;
    session->run->Stop("the operation was deleted");
    EndRun(*session);
  }
}

void Agents::OnNext(const AgentOperation& operation) {
  Session* const session = Find(operation.instance);
  if (session != nullptr && session->operation == operation.uuid) return;
  std::string failure;
  if (operation.state == AgentOperationState::kExecuting) {
    failure = fmt::format("node {} was stopped while the operation was running", self_);
  } else if (operation.age_s > static_cast<double>(deadline_.count())) {
    failure = fmt::format("the agent did not start the operation within {} s", deadline_.count());
  }
  if (!failure.empty()) {
    (void)SubmitShort([this, operation, failure] {
      job_.Fail(operation, failure);
      Wake();
    });
    return;
  }
  if (session == nullptr || !session->operation.empty() || !session->talk.ready()) return;
  if (session->is_ending) return;
  if (session->boot.facts().boot == BootState::kStopping) return;  // It waits for the next boot.
  if (session->talk.ConfirmAlive(Clock::now())) return Begin(*session, operation);
  session->next = operation;
  Say(*session);
}

void Agents::Begin(Session& session, const AgentOperation& operation) {
  const bool begun = Submit(session.id, [this, operation] {
    auto run = std::make_shared<Result<std::unique_ptr<AgentRun>>>(
        job_.Begin(operation, stop_.get_token()));
    loop_.Post([this, operation, run] { OnBegun(operation, std::move(*run)); });
  });
  if (begun) session.operation = operation.uuid;
}

void Agents::OnBegun(const AgentOperation& operation, Result<std::unique_ptr<AgentRun>> run) {
  Session* const session = Find(operation.instance);
  // Operations that are executing without a run fail here.
  if (session == nullptr || session->operation != operation.uuid) return;
  if (!run || !*run) {
    session->operation = {};
    if (run) looking_.Begin();
    return;
  }
  session->run = *std::move(run);
  session->run_began = Clock::now();
  if (!session->channel || session->channel->closed() || session->is_ending) {
    session->run->Stop("the connection to the guest was lost");
  }
  Continue(*session);
}

void Agents::Continue(Session& session) {
  if (!session.run) return;
  const bool more =
      session.run->Go({.send = [&](const json& packet) { (void)session.channel->Send(packet); },
                       .has_room = [&] { return session.channel->HasRoom(); }});
  if (session.run->done()) return EndRun(session);
  if (!more) return;
  loop_.Post([this, id = session.id] {
    if (Session* const found = Find(id)) Continue(*found);
  });
}

// The agent also kills the command by itself: at its time limit, and if the connection breaks.
void Agents::SendKill(Session& session) {
  const auto kill = session.run->TakeKill();
  if (kill && session.channel) (void)session.channel->Send(*kill);
}

void Agents::EndRun(Session& session) {
  SendKill(session);
  const std::chrono::duration<double> took = Clock::now() - session.run_began;
  const auto run = std::make_shared<std::unique_ptr<AgentRun>>(std::move(session.run));
  const bool taken = Submit(session.id, [this, id = session.id, run, seconds = took.count()] {
    const AgentOperationId operation = (*run)->operation().uuid;
    job_.End(std::move(*run), seconds, stop_.get_token());
    loop_.Post([this, id, operation] { OnEnded(id, operation); });
  });
  // Then the operation is found executing without a run, and fails.
  if (!taken) session.operation = {};
}

void Agents::OnEnded(const InstanceId& id, const AgentOperationId& operation) {
  Session* const session = Find(id);
  if (session != nullptr && session->operation == operation) session->operation = {};
  looking_.Begin();
}

}  // namespace sf::reconcile
