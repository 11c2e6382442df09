// SPDX-License-Identifier: Apache-2.0
#include "tests/world/chooser.h"

#include <algorithm>
#include <array>
#include <utility>

namespace sf::world {
namespace {

bool IsChanging(const Instance& row) {
  return row.state != InstanceState::kCreated && row.state != InstanceState::kError;
}

}  // namespace

Chooser::Chooser(std::uint64_t seed, bool meets_known_faults)
    : random_(seed), meets_known_faults_(meets_known_faults) {
  using enum Kind;
  kinds_ = {kCreate, kTime};
  for (const Kind kind :
       {kPower, kResize, kRename, kAddDisk, kMove, kRebuild, kSnapshot, kUndo, kDelete, kPurge,
        kPorts, kDrain, kCrash, kPowerLoss, kFailedStart, kFullDisk, kBackup, kOneAction}) {
    const bool is_central = kind == kMove || kind == kPowerLoss || kind == kBackup;
    const bool needs_more_steps =
        kind == kSnapshot || kind == kPorts || kind == kBackup || kind == kMove;
    if (OneIn(is_central ? 2 : 3))
      kinds_.insert(kinds_.end(), 1 + Below(2) + (needs_more_steps ? 1 : 0), kind);
  }
  if (!meets_known_faults) AvoidKnownFaults();
  tenants_ = OneIn(2) ? std::vector<std::string>{"ann"} : std::vector<std::string>{"ann", "bob"};
  names_ = {"db", "web"};
}

void Chooser::AvoidKnownFaults() {
  using enum Kind;
  const auto keep_apart = [this](Kind fault, std::vector<Kind> requests) {
    if (!std::ranges::contains(kinds_, fault)) return;
    if (OneIn(2)) requests = {fault};
    std::erase_if(kinds_, [&requests](Kind kind) { return std::ranges::contains(requests, kind); });
  };
  keep_apart(kBackup, {kResize, kRename, kAddDisk, kMove, kDrain});
  keep_apart(kPowerLoss, {kMove, kDrain});
}

std::string Chooser::Next(World& world) {
  if (has_news_ && !OneIn(6)) {
    if (std::string step = Interruption(world); !step.empty()) return step;
    has_news_ = has_interrupted_ = false;
    return "all nodes work";
  }
  std::string step = OneIn(3) ? "" : AfterPowerLoss(world);
  constexpr int kMaxDraws = 20;
  for (int draws = 0; step.empty() && draws < kMaxDraws; ++draws)
    step = Step(world, world.promises().rows().empty() && OneIn(2) ? Kind::kCreate : Pick(kinds_));
  has_news_ = !step.ends_with(" pass");
  return step.empty() ? Time() : step;
}

// A death matters most while the nodes have something to do, above all in a resize or a move.
std::string Chooser::Interruption(World& world) {
  using enum Kind;
  std::vector<Kind> faults = kinds_;
  std::erase_if(
      faults, [](Kind kind) { return kind != kCrash && kind != kPowerLoss && kind != kOneAction; });
  const auto& rows = world.promises().rows();
  const bool is_due = std::ranges::any_of(rows, &Instance::awaits_restart)
                          ? !OneIn(4)
                          : std::ranges::any_of(rows, IsChanging) && OneIn(4);
  if (faults.empty() || !is_due || std::exchange(has_interrupted_, true)) return "";
  return Step(world, Pick(faults));
}

std::string Chooser::Step(World& world, Kind kind) {
  switch (kind) {
    case Kind::kTime: return Time();
    case Kind::kOneAction:
      return fmt::format("{} takes action {}", RunningNode(world), 1 + Below(3));
    case Kind::kCrash: return Death(world, "crashes");
    case Kind::kPowerLoss: return Death(world, "loses power");
    case Kind::kFailedStart: return AnyNode() + " fails its next start";
    case Kind::kFullDisk: {
      const std::string node = AnyNode();
      return node +
             (world.FindHost(node).has_full_disk() ? " has space again" : " has a full disk");
    }
    case Kind::kBackup: return Backup(world);
    case Kind::kDrain: {
      const std::string login = RunningNode(world);
      const std::string node = AnyNode();
      if (OneIn(2)) return fmt::format("system@{}$ sf node undrain {}", login, node);
      return fmt::format("system@{}$ sf node drain {} --move --yes", login, node);
    }
    default: return Request(world, kind);
  }
}

std::string Chooser::Request(World& world, Kind kind) {
  const std::string tenant = Pick(tenants_);
  const std::string name = Pick(names_);
  const auto& rows = world.promises().rows();
  const auto found = std::ranges::find_if(rows, [&](const Instance& row) {
    return row.spec.name_space.value == tenant && row.spec.name == name;
  });
  const std::string login = RunningNode(world);
  const std::string arguments = Arguments(kind, name, found == rows.end() ? nullptr : &*found);
  return arguments.empty() ? "" : fmt::format("{}@{}$ sf instance {}", tenant, login, arguments);
}

std::string Chooser::Arguments(Kind kind, const std::string& name, const Instance* row) {
  const std::string& other = names_[name == names_[0] ? 1 : 0];
  if (kind == Kind::kUndo && (row != nullptr || OneIn(2)))
    return fmt::format("restore {} --undo --yes", name);
  if (kind == Kind::kSnapshot && !snapshots_[name].empty() && OneIn(2)) {
    const std::string snapshot = Pick(snapshots_[name]);
    if (OneIn(3)) return fmt::format("create {} --snapshot {}/{}", other, name, snapshot);
    return fmt::format("restore {} {} --yes", name, snapshot);
  }
  if (row == nullptr) {
    if (kind != Kind::kCreate) return "";
    return fmt::format("create {} 1 128 -d 1 -n net --no-agent{}", name,
                       OneIn(4) ? " -p " + AnyNode() : "");
  }
  switch (kind) {
    case Kind::kPower:
      if (!row->power_wanted) return "start " + name;
      return (OneIn(2) ? "stop " : "poweroff ") + name;
    case Kind::kResize:
      return fmt::format("set {} --cpus {} --yes", name, row->spec.cpus == 1 ? 2 : 1);
    case Kind::kRename: return fmt::format("set {} --name {} --yes", name, other);
    case Kind::kAddDisk:
      return row->disks.size() > 2 ? "" : fmt::format("set {} --add-disk 1 --yes", name);
    case Kind::kMove: {
      const std::string node = AnyNode();
      return node == row->node.value ? "" : fmt::format("set {} -p {} --yes", name, node);
    }
    case Kind::kRebuild: return fmt::format("rebuild {} --yes", name);
    case Kind::kSnapshot:
      return fmt::format("snapshot {} {}", name,
                         snapshots_[name].emplace_back(fmt::format("s{}", ++snapshots_taken_)));
    case Kind::kDelete: return fmt::format("delete {} --yes", name);
    case Kind::kPurge:
      return fmt::format("{} {} --purge --yes", OneIn(2) ? "delete" : "rebuild", name);
    case Kind::kPorts: {
      const auto open = PublishedPortsOf(row->interfaces);
      if (!open.empty()) return fmt::format("unpublish {} {}", name, open.front().port);
      return fmt::format("publish {} {}", name, 80 + Below(20));
    }
    default: return "";
  }
}

std::string Chooser::Death(World& world, const char* verb) {
  std::vector<std::string> busy;
  for (const Instance& row : world.promises().rows()) {
    if (row.awaits_restart())
      busy.insert(busy.end(), {row.node.value, row.restart->node.value, row.restart->node.value});
    if (IsChanging(row)) busy.push_back(row.node.value);
  }
  if (busy.empty()) return OneIn(3) ? fmt::format("{} {}", AnyNode(), verb) : "";
  const std::string node = Pick(busy);
  constexpr std::size_t kMaxPoints = 12;
  return fmt::format("{} {} at point {}", node, verb, 1 + Below(kMaxPoints));
}

std::string Chooser::AfterPowerLoss(World& world) {
  std::vector<std::string> lost;
  for (const Host& host : world.hosts()) {
    if (!host.has_power()) lost.push_back(host.name().value);
  }
  if (lost.empty()) has_waited_for_node_ = false;
  if (lost.empty()) return "";
  if (lost.size() > 1 || OneIn(5)) return Pick(lost) + " returns";
  // A node counts as lost only after some minutes.
  if (!std::exchange(has_waited_for_node_, true))
    return OneIn(3) ? "20 minutes pass" : "2 days pass";
  const std::string login = RunningNode(world);
  return fmt::format("system@{}$ sf node recover {}{} --yes", login, lost.front(),
                     OneIn(4) ? "" : " --rebuild");
}

std::string Chooser::Backup(World& world) {
  const std::string node = RunningNode(world);
  const auto& backups = world.backups();
  if (world.promises().rows().empty() && backups.empty()) return "";
  if (backups.empty() || (backups.size() < 3 && OneIn(2))) {
    // See known/runs_twice_after_restore.steps.
    if (!meets_known_faults_ && !std::ranges::all_of(world.promises().rows(), &Instance::was_built))
      return "";
    return fmt::format("{}$ sf-node backup {}", node, static_cast<char>('A' + backups.size()));
  }
  constexpr std::size_t kMaxRestores = 4;  // Each takes as long as twenty other steps.
  if (++restores_ > kMaxRestores) return "";
  std::set<std::string> choices = backups;
  std::erase_if(choices,
                [this](const std::string& backup) { return undone_backups_.contains(backup); });
  const std::string backup = Pick(choices);
  // See known/expired_by_later_backup.steps.
  if (!meets_known_faults_) undone_backups_.insert(backups.upper_bound(backup), backups.end());
  return fmt::format("{}$ sf-node restore --replace {}", node, backup);
}

std::string Chooser::Time() {
  return Pick(std::array{"2 seconds pass", "20 minutes pass", "14 hours pass", "2 days pass",
                         "2 days pass"});
}

std::string Chooser::RunningNode(World& world) {
  std::vector<std::string> nodes;
  for (const Host& host : world.hosts()) {
    if (host.is_up()) nodes.push_back(host.name().value);
  }
  return nodes.empty() ? AnyNode() : Pick(nodes);
}

}  // namespace sf::world
