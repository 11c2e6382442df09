// SPDX-License-Identifier: Apache-2.0
#include "tests/world/host.h"

#include <sys/mount.h>

#include <algorithm>
#include <array>
#include <utility>

#include "node/base/check.h"
#include "node/base/request_scope.h"
#include "node/base/text.h"
#include "node/base/uuid.h"
#include "node/commands/commands.h"
#include "node/daemon/daemon.h"
#include "node/http/status.h"
#include "node/options/command_line.h"
#include "node/options/host_facts.h"
#include "tests/world/abandonable.h"
#include "tests/world/clocks.h"

namespace sf::world {
namespace {

constexpr const char* kDiskSize = "size=100g";
constexpr double kSecondsUntilDead = 60;

Host* current_host = nullptr;

/// The periodic jobs that concern instances and their files. The others would need a real network.
constexpr auto kBookkeeping = std::to_array<std::string_view>(
    {"reconcile", "heartbeat", "lost nodes", "maintenance", "saving the rows", "power requests",
     "stalled instances", "abandoned downloads", "copies", "new blobs", "requested copies",
     "damaged files", "file verification", "file repair"});

/// The key of an action ends with the UUID of its object.
bool IsAction(std::string_view key) {
  constexpr std::size_t kUuidLength = 36;
  return key.size() >= kUuidLength && IsUuid(key.substr(key.size() - kUuidLength));
}

Result<std::pair<Command, Invocation>> Parse(std::vector<std::string> arguments,
                                             const Environment& options) {
  arguments.insert(arguments.end(), {"--config", "/run/world/sf.conf"});
  CommandLine line = TRY(ReadCommandLine(NodeCommands(), arguments, options));
  Invocation invocation =
      TRY(ReadInvocation(line.flags, line.command.needs, options, ReadHostFacts()));
  return std::pair(std::move(line.command), std::move(invocation));
}

/// Returns the response as a client gets it.
HttpResponse Transmit(http::Response response) {
  SF_CHECK(response.deferred == nullptr);
  std::string& body = response.body;
  while (response.parts && body.size() < response.parts->bytes) response.parts->append(body);
  if (response.stream) {
    const auto written = response.stream->write([&body](std::string_view bytes) {
      body += bytes;
      return Result<void>();
    });
    if (!written)
      return Transmit(http::ErrorResponse(http::ToStatus(written.error().code), written.error()));
  }
  HttpHead head{
      response.status,
      {{"content-type", response.content_type}, {"content-length", std::to_string(body.size())}}};
  for (const auto& [name, value] : response.headers) head.headers[Lowered(name)] = value;
  return {std::move(head), std::move(body)};
}

}  // namespace

Host::Host(int number, const std::filesystem::path& root, const std::string& sql_url)
    : name_(fmt::format("n{}", number)),
      address_(fmt::format("192.0.2.{}", number)),
      storage_(root / name_.value),
      sql_url_(sql_url) {
  std::filesystem::create_directories(storage_);
  SF_CHECK(::mount("none", storage_.c_str(), "tmpfs", 0, kDiskSize) == 0);
  std::filesystem::permissions(storage_, std::filesystem::perms(0755));
  SF_CHECK(WriteWhole(root / "sf.conf", "", Readable::kByOwner, Durability::kOrdinary));
  const auto parsed = Parse({"run"}, Options());
  if (!parsed) fmt::print(stderr, "{}\n", parsed.error().message);
  config_ = parsed.value().second.config;
}

Host::~Host() = default;

Host* Host::Current() { return current_host; }

Environment Host::Options() const {
  return {{"SHAKENFIST_SQL_URL", sql_url_},
          {"SHAKENFIST_NODE_NAME", name_.value},
          {"SHAKENFIST_NODE_IP", address_},
          {"SHAKENFIST_API_ADDRESS", address_},
          {"SHAKENFIST_NODE_MESH_NIC", "lo"},
          {"SHAKENFIST_NODE_EGRESS_NIC", "lo"},
          {"SHAKENFIST_STORAGE_PATH", storage_},
          {"SHAKENFIST_VIRT_TYPE", "qemu"},
          {"SHAKENFIST_RAM_OVERCOMMIT_RATIO", "4"},
          {"SHAKENFIST_GUEST_ARCHITECTURE", "amd64"},
          {"SHAKENFIST_SYSTEM_KEY", "the long key of system"}};
}

Result<void> Host::RunCommand(const std::vector<std::string>& arguments) const {
  const auto [command, invocation] = TRY(Parse(arguments, Options()));
  return command.run(invocation);
}

Result<void> Host::Start() {
  has_power_ = true;
  if (is_up()) return {};
  Result<void> started;
  Enter(Activity::kBookkeeping, [&] {
    auto built = Daemon::Build(config_);
    if (!built) {
      started = std::unexpected(built.error());
      return;
    }
    daemon_ = *std::move(built);
    daemon_->AddJobs();
    daemon_->FollowChanges();
  });
  if (!started) RemoveDaemon();
  has_left_ = false;
  return started;
}

void Host::StopDaemon() {
  if (!is_up()) return;
  Enter(Activity::kBookkeeping, [this] {
    daemon_->SaveOnStop();
    (void)daemon_->core_.store->nodes.SetState(name_, "stopped");
  });
  Die(Death::kOfDaemon);
  has_left_ = true;
}

void Host::Die(Death death) {
  if (death == Death::kOfMachine) {
    has_power_ = false;
    for (auto& [id, domain] : domains) domain.state = {};
    for (const auto& folder : ListFolder("/run/sf-power")) {
      if (folder.string().ends_with(name_.value)) std::filesystem::remove_all(folder);
    }
  }
  points_left_ = 0;
  if (!is_up()) return;
  down_since_ = clocks::Now();
  is_dying_ = true;
  if (depth_ == 0) RemoveDaemon();
}

void Host::RemoveDaemon() {
  Host* const outer = std::exchange(current_host, this);
  daemon_.reset();
  current_host = outer;
  posted_.clear();
  for (auto* const queue : {&cache_jobs_, &bookkeeping_, &actions_}) queue->clear();
  is_dying_ = false;
}

void Host::DieAtPoint(int point, Death death) {
  points_left_ = point;
  planned_death_ = death;
}

void Host::SetFullDisk(bool is_full) {
  const auto space = std::filesystem::space(storage_);
  const std::string size =
      is_full ? fmt::format("size={}", std::max<std::uintmax_t>(space.capacity - space.free, 1))
              : kDiskSize;
  SF_CHECK(::mount("none", storage_.c_str(), "tmpfs", MS_REMOUNT, size.c_str()) == 0);
  has_full_disk_ = is_full;
}

void Host::EndFaults() {
  points_left_ = 0;
  fails_next_start = false;
  SetFullDisk(false);
}

bool Host::Enter(Activity activity, const std::function<void()>& code) {
  Host* const outer = std::exchange(current_host, this);
  const Activity outer_activity = std::exchange(activity_, activity);
  {
    // These belong to the thread, and the code may be abandoned before it restores them.
    const RequestScope request("");
    const ActorScope actor({"node"});
    ++depth_;
    RunAbandonable(code);
    --depth_;
  }
  activity_ = outer_activity;
  current_host = outer;
  const bool has_survived = !is_dying_;
  if (is_dying_ && depth_ == 0) RemoveDaemon();
  if (outer != nullptr && outer->is_dying_) Abandon();
  return has_survived;
}

void Host::PassPoint() {
  if (activity_ == Activity::kBookkeeping || points_left_ == 0) return;
  if (--points_left_ > 0) return;
  fmt::print(stderr, "{} dies here\n", name_);
  Die(planned_death_);
  Abandon();
}

void Host::PassPointIfCommitted() {
  if (daemon_ == nullptr) return;
  const auto commit = daemon_->core_.store->database.last_commit();
  if (std::exchange(last_commit_, commit) != commit) PassPoint();
}

void Host::Post(std::function<void()> callback) { posted_.push_back(std::move(callback)); }

void Host::Submit(std::string key, std::function<void()> job) {
  if (key == "picture") {
    cache_jobs_.push_back({std::move(key), std::move(job)});
  } else if (std::ranges::contains(kBookkeeping, key)) {
    bookkeeping_.push_back({std::move(key), std::move(job)});
  } else if (IsAction(key)) {
    actions_.push_back({key, std::move(job)});
    // A request waits for its job, which follows the earlier ones for that instance.
    while (activity_ == Activity::kRequest) {
      const auto next = std::ranges::find(actions_, key, &Job::key);
      if (next == actions_.end()) break;
      RunJob(actions_, static_cast<std::size_t>(next - actions_.begin()), Activity::kAction);
    }
  }
}

void Host::RunJob(std::deque<Job>& queue, std::size_t position, Activity activity) {
  const Job job = std::move(queue[position]);
  queue.erase(queue.begin() + static_cast<std::ptrdiff_t>(position));
  if (activity == Activity::kAction) fmt::print(stderr, "{} acts on {}\n", name_, job.key);
  Enter(activity, job.run);
}

bool Host::ReadRows() {
  if (cache_jobs_.empty()) return false;
  RunJob(cache_jobs_, 0, Activity::kBookkeeping);
  return true;
}

void Host::RunLoop() {
  while (is_up() && (ReadRows() || !posted_.empty())) {
    for (const auto& callback : std::exchange(posted_, {})) Enter(Activity::kBookkeeping, callback);
  }
}

void Host::Tick() {
  if (!is_up()) return;
  Enter(Activity::kBookkeeping, [this] {
    Core& core = daemon_->core_;
    core.cluster->Tick();
    core.rows.Tick();
    core.jobs.Tick(!core.rows.away());
  });
}

void Host::Heartbeat() {
  if (is_up()) Enter(Activity::kBookkeeping, [this] { (void)daemon_->Heartbeat(); });
}

bool Host::Work(std::size_t choice) {
  constexpr int kMaxJobs = 100;
  RunLoop();
  for (int jobs = 0; jobs < kMaxJobs && !bookkeeping_.empty(); ++jobs) {
    RunJob(bookkeeping_, 0, Activity::kBookkeeping);
    RunLoop();
  }
  if (actions_.empty()) return false;
  // Actions with one key keep their order.
  const auto first = std::ranges::find(actions_, actions_[choice % actions_.size()].key, &Job::key);
  RunJob(actions_, static_cast<std::size_t>(first - actions_.begin()), Activity::kAction);
  return true;
}

std::optional<HttpResponse> Host::Serve(const http::Request& request) {
  if (depth_ == 0) RunLoop();
  std::optional<HttpResponse> response;
  if (is_up())
    Enter(Activity::kRequest, [&] { response = Transmit(daemon_->front_.api.Handle(request)); });
  return response;
}

void Host::ServeNetworks(std::uint64_t term) { daemon_->serving_term_ = term; }

bool Host::serves_networks() const { return is_up() && daemon_->serving_term_ != 0; }

MemberView Host::AsMember() const {
  MemberView member;
  member.name = name_;
  member.address.ip = IpAddress::Parse(address_).value().value;
  member.advert = advert;
  member.since = down_since_;
  if (is_up()) return member;
  const bool is_dead = clocks::Now() - down_since_ > kSecondsUntilDead;
  member.state = is_dead ? gossip::MemberState::kDead : gossip::MemberState::kUnreachable;
  if (has_left_) member.state = gossip::MemberState::kLeft;
  return member;
}

void Host::FollowGossip() {
  if (is_up()) Post([this] { daemon_->core_.cluster->Tick(); });
}

}  // namespace sf::world
