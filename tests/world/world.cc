// SPDX-License-Identifier: Apache-2.0
#include "tests/world/world.h"

#include <sched.h>
#include <sys/mount.h>

#include <algorithm>
#include <regex>
#include <thread>
#include <utility>

#include "node/base/check.h"
#include "node/base/log.h"
#include "node/base/text.h"
#include "node/cli/command_line.h"
#include "node/cli/runner.h"
#include "node/cluster/database_hosts.h"
#include "node/daemon/settings.h"
#include "tests/world/clocks.h"

namespace sf::world {
namespace {

using namespace std::chrono_literals;

constexpr const char* kRoot = "/run/world";
/// Each periodic job that matters here runs within this time.
constexpr auto kLongestPeriod = 10s;

World* current_world = nullptr;

template <class T>
bool Report(const Result<T>& result) {
  if (!result) fmt::print(stderr, "failed: {}\n", result.error().message);
  return result.has_value();
}

/// The server notices in real time that connections have ended, so another thread waits for that.
void AwaitDisconnections(const Config& config) {
  const std::jthread waiter([options = ToDatabaseOptions(config)]() mutable {
    const std::string database = std::exchange(options.database, "mysql");
    store::Database server(options);
    constexpr int kMaxPolls = 5000;
    for (int poll = 0; poll < kMaxPolls; ++poll) {
      if (server.Query("SELECT 1 FROM information_schema.processlist WHERE db = ?", database)
              .value()
              .empty())
        return;
      std::this_thread::sleep_for(1ms);
    }
  });
}

/// `words` are those of sf.
Intent IntentOf(const std::string& tenant, const std::vector<std::string>& words) {
  if (words.at(1) != "instance") return {.gives_up_disks = words.at(2) == "recover"};
  const std::string& verb = words.at(2);
  return {.tenant = NamespaceId(tenant),
          .instance = words.at(3),
          .gives_up_disks = verb == "delete" || verb == "rebuild" || verb == "restore",
          .purges = std::ranges::contains(words, "--purge"),
          .changes_ports = verb == "publish" || verb == "unpublish"};
}

}  // namespace

World::World(const std::string& sql_url) {
  current_world = this;
  // The product keeps some files in /run, and must not find the services of the real machine there.
  SF_CHECK(::unshare(CLONE_NEWNS) == 0 && ::mount("none", "/run", "tmpfs", 0, "mode=755") == 0);
  clocks::Begin();
  for (int number = 1; number <= 3; ++number) hosts_.emplace_back(number, kRoot, sql_url);
  const Config& config = hosts_.front().config();
  log::SetUp(config.log_level, config.log_format);
  SF_CHECK(Report(hosts_.front().RunCommand({"bootstrap-system-key", "--plain"})));
  store_ = OpenStore(config);
  promises_ = std::make_unique<Promises>(store_, hosts_);
  for (Host& host : hosts_) StartHost(host);
  for (const std::string tenant : {"ann", "bob"}) {
    SF_CHECK(RunSf("system@n1", {"sf", "namespace", "create", tenant}));
    SF_CHECK(RunSf("system@n1",
                   {"sf", "namespace", "add-key", tenant, "k", "the long key of " + tenant}));
    SF_CHECK(RunSf(tenant + "@n1", {"sf", "network", "create", "net", "10.0.0.0/24"}));
  }
  PassTime(1s);
}

World& World::Current() { return *current_world; }

Host& World::FindHost(std::string_view name) {
  const auto found = std::ranges::find_if(hosts_, [name](const Host& host) {
    return host.name().value == name || host.address() == name;
  });
  SF_CHECK(found != hosts_.end());
  return *found;
}

bool World::Take(const std::string& step) {
  static const std::regex time_pattern(R"((\d+) (second|minute|hour|day)s? pass(es)?)");
  static const std::map<std::string, std::chrono::seconds> units = {
      {"second", 1s}, {"minute", 1min}, {"hour", 1h}, {"day", 24h}};
  fmt::print(stderr, "\n== {}\n", step);
  Words words = SplitAt(step, ' ');
  const std::string subject = words.front().substr(0, words.front().find('$'));
  words.erase(words.begin());
  Intent intent;
  bool has_succeeded = true;
  if (std::smatch time; std::regex_match(step, time, time_pattern)) {
    PassTime(std::stoi(time[1]) * units.at(time[2]));
  } else if (step == "all nodes work") {
    WorkUntilQuiet();
  } else if (words.at(0) == "sf") {
    intent = IntentOf(subject.substr(0, subject.find('@')), words);
    has_succeeded = RunSf(subject, words);
  } else if (words.at(0) == "sf-node") {
    has_succeeded = RunSfNode(FindHost(subject), words);
  } else {
    has_succeeded = TakeStepOfHost(FindHost(subject), step.substr(subject.size() + 1));
  }
  Gossip();
  promises_->AfterStep(intent);
  for (const Host& host : hosts_) clocks::StampNewFiles(host.storage());
  fmt::print(stderr, "{}\n", promises_->Describe());
  return has_succeeded;
}

bool World::RunSf(const std::string& login, Words words) {
  // The manual says that the machine must be off.
  if (words.at(2) == "recover" && FindHost(words.at(3)).has_power()) return false;
  const std::string tenant = login.substr(0, login.find('@'));
  const Host& host = FindHost(login.substr(tenant.size() + 1));
  std::vector<char*> arguments;
  for (std::string& word : words) arguments.push_back(word.data());
  const cli::CommandLine line = cli::ReadCommandLine(arguments);
  if (line.error) fmt::print(stderr, "{}\n", line.error->message);
  SF_CHECK(!line.error);
  // Without patience, sf does not wait for the nodes, so their actions remain steps of their own.
  cli::ApiClient client({.url = fmt::format("http://{}:{}", host.address(), host.config().api_port),
                         .name_space = tenant,
                         .key = "the long key of " + tenant});
  client.UseOwnNames();
  is_in_sf_ = true;
  const auto status =
      cli::MakeCommand(*line.verb, line.arguments).and_then([&](const auto& command) {
        return cli::Execute(client, command, cli::Style::kSimple, [](const std::string&) {});
      });
  is_in_sf_ = false;
  return Report(status) && status == 0;
}

bool World::RunSfNode(Host& host, const Words& words) {
  const std::string& backup = words.back();
  if (!host.is_up()) return false;
  if (words.at(1) == "restore") return backups_.contains(backup) && RestoreDatabase(host, backup);
  if (!Report(host.RunCommand({"backup", fmt::format("{}/{}", kRoot, backup)}))) return false;
  backups_.insert(backup);
  promises_->OnBackup(backup);
  return true;
}

// The manual says to stop all nodes, and to restore on the one that was the last to stop.
bool World::RestoreDatabase(Host& host, const std::string& backup) {
  for (Host& other : hosts_) {
    if (&other != &host) other.StopDaemon();
  }
  host.StopDaemon();
  store_.reset();
  AwaitDisconnections(host.config());
  clocks::Advance(1min);
  const bool is_restored =
      Report(host.RunCommand({"restore", "--replace", fmt::format("{}/{}", kRoot, backup)}));
  store_ = OpenStore(host.config());
  if (is_restored) promises_->OnRestore(backup);
  for (Host& other : hosts_) {
    if (other.has_power()) StartHost(other);
  }
  return is_restored;
}

bool World::TakeStepOfHost(Host& host, const std::string& step) {
  static const std::regex death_pattern("(crashes|loses power)( at point (\\d+))?");
  static const std::regex action_pattern("takes action (\\d+)");
  std::smatch parts;
  if (std::regex_match(step, parts, action_pattern)) return host.Work(std::stoul(parts[1]) - 1);
  if (std::regex_match(step, parts, death_pattern)) {
    const auto death = parts[1] == "crashes" ? Host::Death::kOfDaemon : Host::Death::kOfMachine;
    parts[3].matched ? host.DieAtPoint(std::stoi(parts[3]), death) : host.Die(death);
  } else if (step == "returns") {
    StartHost(host);
  } else if (step == "fails its next start") {
    host.fails_next_start = true;
  } else {
    SF_CHECK(step == "has a full disk" || step == "has space again");
    host.SetFullDisk(step == "has a full disk");
  }
  return true;
}

void World::StartHost(Host& host) {
  Report(host.Start());
  Gossip();
}

void World::Gossip() {
  for (Host& host : hosts_) host.FollowGossip();
}

void World::WorkUntilQuiet() {
  constexpr int kMaxRounds = 50;
  // A node may get a hint from another one that has only planned.
  for (int round = 0, quiet = 0; round < kMaxRounds && quiet < 2; ++round) {
    ++quiet;
    for (Host& host : hosts_) {
      if (host.Work()) quiet = 0;
    }
  }
}

void World::OnSleep() {
  if (!std::exchange(is_in_sf_, false)) return;
  for (Host& host : hosts_) host.Work();
  is_in_sf_ = true;
}

// Nothing happens in most of a long time, so the nodes skip all but its end.
void World::PassTime(std::chrono::seconds time) {
  const auto ticks = std::min<std::chrono::seconds>(time, kLongestPeriod);
  clocks::Advance(time - ticks);
  for (Host& host : hosts_) {
    if (host.has_power()) StartHost(host);  // systemd restarts a daemon that has crashed.
    if (time > ticks) host.Heartbeat();     // Otherwise, the others would take it for silent.
  }
  for (auto passed = 0s; passed < ticks; ++passed) {
    clocks::Advance(1s);
    ElectNetworkNode();
    for (Host& host : hosts_) host.Tick();
    WorkUntilQuiet();
  }
}

void World::ElectNetworkNode() {
  const auto first = std::ranges::find_if(hosts_, &Host::is_up);
  if (first == hosts_.end() || std::ranges::any_of(hosts_, &Host::serves_networks)) return;
  const std::uint64_t term = store_->role.Read().value().term;
  if (store_->role.Claim(first->name(), term)) first->ServeNetworks(term + 1);
}

void World::Finish() {
  fmt::print(stderr, "\n== the faults stop\n");
  for (Host& host : hosts_) {
    host.EndFaults();
    StartHost(host);
  }
  // Some changes end only at their deadlines.
  for (const char* const time :
       {"10 seconds pass", "15 minutes pass", "45 minutes pass", "15 minutes pass"}) {
    Take(time);
    if (promises_->FindUnfinished().empty()) break;
  }
  promises_->AtRest();
  Take("2 days pass");
  promises_->AtRest();
}

}  // namespace sf::world
