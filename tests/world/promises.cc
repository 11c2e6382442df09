// SPDX-License-Identifier: Apache-2.0
#include "tests/world/promises.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>

#include "compute/instance_files.h"
#include "images/qcow2.h"
#include "node/base/file.h"
#include "node/store/access/namespace_limits.h"
#include "tests/world/clocks.h"

namespace sf::world {
namespace {

namespace fs = std::filesystem;

constexpr const char* kRunsOnce = "an instance runs at most once";
constexpr const char* kNewestDisks = "an instance starts on its newest disks";
constexpr const char* kNoMarkIsErased = "no mark is erased before its time";
constexpr const char* kMarksAreReachable = "each mark is in use, kept, or in lost-found";
constexpr const char* kPortsStayClosed = "no closed port opens";
constexpr const char* kTenantsAreApart = "no tenant sees the marks of another";
constexpr const char* kChangesEnd = "every change ends";
constexpr const char* kCountsAreRight = "quotas and capacity equal a fresh count";

std::set<int> PortsOf(const Instance& row) {
  return {std::from_range,
          PublishedPortsOf(row.interfaces) | std::views::transform(&PublishedPort::port)};
}

bool IsLive(const Instance& row) { return !IsEnding(row.state); }

/// Returns the directory of the storage in which a copy is.
std::string PlaceOf(const Host& host, const fs::path& file) {
  return file.lexically_relative(host.storage()).begin()->string();
}

}  // namespace

void Promises::Break(const char* promise, std::string details) {
  if (!breach_) breach_ = {promise, std::move(details)};
}

Promises::Machine& Promises::Note(const Instance& row) {
  lineages_[row.uuid] = LineageOf(row);
  Machine& machine = machines_[LineageOf(row)];
  machine.tenant = row.spec.name_space;
  machine.names.insert(row.spec.name);
  return machine;
}

std::string Promises::NameOf(const InstanceId& lineage) const {
  const Machine& machine = machines_.at(lineage);
  return fmt::format("{}/{}", machine.tenant, fmt::join(machine.names, " or "));
}

// Only a request makes a row that has yet to be built. A resize and a move ask for no other disks.
void Promises::OnDefinition(const InstanceId& id) {
  const auto row = store_->instances.Find(id);
  if (row && !row->was_built() && !row->restart) Note(*row).may_get_other_disks = true;
  if (row) Note(*row);
}

bool Promises::IsNewest(std::size_t disk_set, const std::vector<Mark>& marks) const {
  const std::vector<std::size_t>& newest = disk_sets_[disk_set].newest;
  return std::ranges::all_of(std::views::iota(0UZ, newest.size()), [&](std::size_t disk) {
    return newest[disk] == 0 ||
           (disk < marks.size() && marks[disk] == Mark{disk_set, disk, newest[disk]});
  });
}

void Promises::CheckRunsOnce(const InstanceId& lineage) {
  for (const Host& host : hosts_) {
    for (const auto& [id, domain] : host.domains) {
      if (!domain.runs() || lineages_.at(id) != lineage) continue;
      Break(kRunsOnce, fmt::format("{} starts on {}, but still runs on {}", NameOf(lineage),
                                   Host::Current()->name(), host.name()));
    }
  }
}

void Promises::OnStart(const InstanceId& id, Domain& domain) {
  const InstanceId& lineage = lineages_.at(id);
  Machine& machine = machines_.at(lineage);
  const std::vector<Mark> marks(std::from_range, domain.disks | std::views::transform(ReadMark));
  for (const Mark& mark : marks) {
    if (mark.number == 0) continue;
    const InstanceId& writer = disk_sets_.at(mark.disk_set).lineage;
    if (machines_.at(writer).tenant != machine.tenant)
      Break(kTenantsAreApart, fmt::format("{} has a disk of {}", NameOf(lineage), NameOf(writer)));
  }
  const std::size_t found = marks.front().disk_set;
  const bool is_earlier_set =
      marks.front().number > 0 && disk_sets_[found].lineage == lineage && IsNewest(found, marks);
  if (machine.disk_set && !IsNewest(*machine.disk_set, marks)) {
    if (!machine.may_get_other_disks && !(machine.may_go_back && is_earlier_set)) {
      Break(kNewestDisks, fmt::format("{} starts on {} with the marks [{}], but has written [{}]",
                                      NameOf(lineage), Host::Current()->name(),
                                      fmt::join(marks | std::views::transform(&Mark::number), ", "),
                                      fmt::join(disk_sets_[*machine.disk_set].newest, ", ")));
    }
    machine.disk_set.reset();
  }
  CheckRunsOnce(lineage);
  if (!machine.disk_set && !is_earlier_set) disk_sets_.push_back({lineage});
  if (!machine.disk_set) machine.disk_set = is_earlier_set ? found : disk_sets_.size() - 1;
  domain.disk_set = *machine.disk_set;
  machine.may_get_other_disks = machine.may_go_back = false;
}

void Promises::WriteMarks(const Domain& domain) {
  if (domain.state.power != compute::Power::kOn) return;
  DiskSet& set = disk_sets_[domain.disk_set];
  set.newest.resize(std::max(set.newest.size(), domain.disks.size()));
  ++set.written;
  for (std::size_t disk = 0; disk < domain.disks.size(); ++disk) {
    if (WriteMark(domain.disks[disk], {domain.disk_set, disk, set.written}))
      set.newest[disk] = set.written;
  }
}

void Promises::OnBackup(const std::string& name) { machines_at_backup_[name] = machines_; }

void Promises::OnRestore(const std::string& name) {
  for (auto& [lineage, machine] : machines_) {
    machine.may_go_back = true;
    machine.may_get_other_disks |= machines_at_backup_.at(name)[lineage].may_get_other_disks;
    // The manual says that the cache knows no ports of a deleted instance.
    const auto is_its_row = [&](const Instance& row) {
      return IsLive(row) && LineageOf(row) == lineage;
    };
    if (std::ranges::none_of(rows_, is_its_row)) machine.closed_ports.clear();
  }
}

std::vector<Promises::Copy> Promises::ReadCopies() const {
  std::vector<Copy> copies;
  for (const Host& host : hosts_) {
    for (const auto& entry : fs::recursive_directory_iterator(host.storage())) {
      const std::string name = entry.path().filename();
      if (name.starts_with("disk") && name.ends_with(".qcow2"))
        copies.push_back({&host, entry.path(), ReadMark(entry.path())});
    }
  }
  return copies;
}

const Instance* Promises::UserOf(const Copy& copy) const {
  const auto user = std::ranges::find_if(rows_, [&copy](const Instance& row) {
    const compute::InstanceFiles files(copy.host->storage() / "instances", row.uuid);
    return IsLive(row) && row.node == copy.host->name() && copy.mark.disk < row.disks.size() &&
           files.Disk(copy.mark.disk) == copy.file;
  });
  return user == rows_.end() ? nullptr : &*user;
}

bool Promises::MayBeGone(const DiskSet& set) const {
  const auto undo_time = static_cast<double>(hosts_.front().config().undo_time.count());
  return !set.is_acknowledged || set.may_be_erased ||
         (set.given_up_at && clocks::Now() >= *set.given_up_at + undo_time - 1);
}

// A node may die before it answers, so only the rows tell whether a request has had its effect.
void Promises::FollowIntent(const Intent& intent, const std::vector<Instance>& before) {
  for (DiskSet& set : disk_sets_) {
    const Machine& machine = machines_.at(set.lineage);
    if (intent.purges && machine.tenant == intent.tenant && machine.names.contains(intent.instance))
      set.may_be_erased = true;
  }
  for (const Instance& old : before) {
    const bool is_named = old.spec.name_space == intent.tenant && old.spec.name == intent.instance;
    if (!is_named && !intent.instance.empty()) continue;
    const auto now = std::ranges::find(rows_, old.uuid, &Instance::uuid);
    const bool has_ended = now == rows_.end() || !IsLive(*now);
    for (DiskSet& set : disk_sets_) {
      if (intent.gives_up_disks && has_ended && set.lineage == LineageOf(old) && !set.given_up_at)
        set.given_up_at = clocks::Now();
    }
    if (!intent.changes_ports || has_ended) continue;
    std::set<int>& closed = machines_.at(LineageOf(old)).closed_ports;
    closed.merge(PortsOf(old));
    for (const int port : PortsOf(*now)) closed.erase(port);
  }
}

void Promises::AfterStep(const Intent& intent) {
  for (const Host& host : hosts_) {
    for (const auto& [id, domain] : host.domains) WriteMarks(domain);
  }
  const auto before = std::exchange(rows_, store_->instances.List({}).value());
  for (const Instance& row : rows_) Note(row);
  copies_ = ReadCopies();
  FollowIntent(intent, before);
  const bool lacks_space = std::ranges::any_of(hosts_, &Host::has_full_disk);
  for (DiskSet& set : disk_sets_) set.may_be_erased |= lacks_space && set.given_up_at;
  for (const Copy& copy : copies_) {
    const Instance* const user = UserOf(copy);
    // A restored snapshot and a clone have the marks of a set, too, until their guests write.
    if (copy.mark.number == 0 || user == nullptr || !user->was_built() ||
        images::HasData(copy.file) != true)
      continue;
    DiskSet& set = disk_sets_.at(copy.mark.disk_set);
    if (LineageOf(*user) != set.lineage) continue;
    set.is_acknowledged = true;
    set.given_up_at.reset();
    set.may_be_erased = false;
  }
  // No undo can bring back what a move has yet to take over.
  const auto counts = [this](const Copy& copy) {
    return !disk_sets_[copy.mark.disk_set].given_up_at ||
           !copy.file.string().contains(compute::InstanceFiles::kIncomingPrefix);
  };
  CheckMarks(counts, kNoMarkIsErased);
  CheckPorts();
}

void Promises::CheckMarks(const std::function<bool(const Copy&)>& counts, const char* promise) {
  for (const auto& [number, set] : std::views::enumerate(disk_sets_)) {
    for (std::size_t disk = 0; disk < set.newest.size() && !MayBeGone(set); ++disk) {
      const Mark mark{static_cast<std::size_t>(number), disk, set.newest[disk]};
      const auto has_it = [&](const Copy& copy) { return copy.mark == mark && counts(copy); };
      if (mark.number > 0 && std::ranges::none_of(copies_, has_it))
        Break(promise, fmt::format("the last mark ({}) on disk {} of {} is missing", mark.number,
                                   disk, NameOf(set.lineage)));
    }
  }
}

void Promises::CheckPorts() {
  for (const Instance& row : rows_) {
    for (const int port : PortsOf(row)) {
      if (IsLive(row) && machines_.at(LineageOf(row)).closed_ports.contains(port))
        Break(kPortsStayClosed,
              fmt::format("port {} of {} is open again", port, NameOf(LineageOf(row))));
    }
  }
}

std::string Promises::FindUnfinished() const {
  std::map<std::pair<NodeId, InstanceId>, const Domain*> domains;
  for (const Host& host : hosts_) {
    for (const auto& [id, domain] : host.domains) domains[{host.name(), id}] = &domain;
  }
  for (const Instance& row : rows_) {
    const auto domain = domains.extract({row.node, row.uuid});
    const std::string name = NameOf(LineageOf(row));
    if (row.state == InstanceState::kError && !row.lost_from) continue;
    if (row.state != InstanceState::kCreated)
      return fmt::format("{} is in the state {}", name, ToString(row.state));
    if (row.restart && row.restart->state < RestartState::kFailed)
      return fmt::format("{} is being resized or moved", name);
    if (!store_->snapshots.UnderWayOf(row.uuid).value().empty())
      return fmt::format("{} has an unfinished snapshot", name);
    if (row.power_wanted != (domain && domain.mapped()->runs()))
      return fmt::format("{} should be {}", name, row.power_wanted ? "on" : "off");
  }
  if (domains.empty()) return "";
  const auto& [node, id] = domains.begin()->first;
  return fmt::format("{} has a domain of {} without a row", node, NameOf(lineages_.at(id)));
}

void Promises::CheckCounts() {
  std::map<NamespaceId, Limits> of_tenants;
  std::map<NodeId, std::int64_t> cpus_of_nodes;
  for (const auto& [lineage, machine] : machines_) of_tenants[machine.tenant];
  for (const Instance& row : rows_) {
    if (!TakesRoom(row)) continue;
    for (const auto& [resource, amount] : store::NeedsOf(row))
      of_tenants[row.spec.name_space][resource] += amount;
    cpus_of_nodes[row.node] += RoomOf(row, 0).cpus;
  }
  for (auto& [tenant, counted] : of_tenants) {
    const Limits used = store_->namespaces.Use(tenant).value();
    for (const char* const resource : {"cpus", "memory", "instances"}) {
      if (used.at(resource) == counted[resource]) continue;
      Break(kCountsAreRight, fmt::format("{} is charged {} {}, but has {}", tenant,
                                         used.at(resource), resource, counted[resource]));
    }
  }
  for (const NodeRecord& node : store_->nodes.List().value()) {
    if (node.used.cpus == cpus_of_nodes[node.name]) continue;
    Break(kCountsAreRight, fmt::format("{} counts {} CPUs, but has {}", node.name, node.used.cpus,
                                       cpus_of_nodes[node.name]));
  }
}

void Promises::AtRest() {
  if (std::string unfinished = FindUnfinished(); !unfinished.empty())
    Break(kChangesEnd, std::move(unfinished));
  CheckMarks(
      [this](const Copy& copy) {
        return PlaceOf(*copy.host, copy.file) != "instances" || UserOf(copy) != nullptr;
      },
      kMarksAreReachable);
  CheckCounts();
}

std::string Promises::Describe() const {
  std::string text = fmt::format("{:.4f}", clocks::Now());
  for (const Instance& row : rows_) {
    text += fmt::format("; {}/{} {:.8} {} on {}", row.spec.name_space, row.spec.name,
                        row.uuid.value, ToString(row.state), row.node);
  }
  for (const Copy& copy : copies_) {
    text += fmt::format("; {}:{} {}.{}", copy.host->name(),
                        copy.file.lexically_relative(copy.host->storage()).string(),
                        copy.mark.disk_set, copy.mark.number);
  }
  return text;
}

}  // namespace sf::world
