// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "node/store/store.h"
#include "tests/world/host.h"
#include "tests/world/marks.h"

namespace sf::world {

/// A promise that the product has broken.
struct Breach {
  std::string promise;  ///< A shorter sequence must break the same one.
  std::string details;
};

/// What a request of a tenant asks for, as far as that concerns the promises.
struct Intent {
  NamespaceId tenant = {};
  std::string instance = {};  ///< its name; empty: any
  bool gives_up_disks = false;
  bool purges = false;
  bool changes_ports = false;
};

/// Knows what the guests have written and what their owners have asked for, and compares the disks,
/// the domains and the rows with that. It keeps the first breach.
class Promises {
 public:
  /// `store` is replaced at each restore.
  Promises(const std::unique_ptr<store::Store>& store, std::deque<Host>& hosts)
      : store_(store), hosts_(hosts) {}

  void OnDefinition(const InstanceId& id);
  /// Call it before the domain counts as running.
  void OnStart(const InstanceId& id, Domain& domain);
  void WriteMarks(const Domain& domain);
  void OnBackup(const std::string& name);
  void OnRestore(const std::string& name);

  /// Lets the guests write, and checks what must always hold.
  void AfterStep(const Intent& intent);
  /// Names a change that has not ended, or returns an empty text.
  std::string FindUnfinished() const;
  /// Checks what must hold once all nodes have caught up.
  void AtRest();

  const std::optional<Breach>& breach() const { return breach_; }
  /// The instances after the last step.
  const std::vector<Instance>& rows() const { return rows_; }
  /// Returns the rows, the domains and the files in one line, for a trace.
  std::string Describe() const;

 private:
  /// The disks on which a guest has written one series of marks. A move copies a set, and only one
  /// of the copies gets further marks.
  struct DiskSet {
    InstanceId lineage;
    std::vector<std::size_t> newest = {};  ///< the last acknowledged number, for each disk
    std::size_t written = 0;
    bool is_acknowledged = false;  ///< The owner has been told that an instance with it is built.
    std::optional<double> given_up_at = {};  ///< by a request of its owner
    bool may_be_erased = false;              ///< before its time, by a purge or for lack of space
  };
  /// An instance as its owner sees it, whatever its UUID.
  struct Machine {
    NamespaceId tenant = {};
    std::set<std::string> names = {};
    std::optional<std::size_t> disk_set = {};  ///< on which it ran last
    bool may_get_other_disks = false;          ///< A request has asked for them.
    bool may_go_back = false;  ///< A restore of the database may have undone such a request.
    std::set<int> closed_ports = {};
  };
  struct Copy {
    const Host* host;
    std::filesystem::path file;
    Mark mark;
  };

  Machine& Note(const Instance& row);
  std::string NameOf(const InstanceId& lineage) const;
  bool IsNewest(std::size_t disk_set, const std::vector<Mark>& marks) const;
  void CheckRunsOnce(const InstanceId& lineage);
  std::vector<Copy> ReadCopies() const;
  /// Returns the instance that has it as one of its disks, or null.
  const Instance* UserOf(const Copy& copy) const;
  bool MayBeGone(const DiskSet& set) const;
  void FollowIntent(const Intent& intent, const std::vector<Instance>& before);
  /// `counts` selects the copies that keep the promise.
  void CheckMarks(const std::function<bool(const Copy&)>& counts, const char* promise);
  void CheckPorts();
  void CheckCounts();
  void Break(const char* promise, std::string details);

  const std::unique_ptr<store::Store>& store_;
  std::deque<Host>& hosts_;
  std::vector<Instance> rows_;
  std::vector<Copy> copies_;
  std::vector<DiskSet> disk_sets_;
  std::map<InstanceId, InstanceId> lineages_;  ///< of all UUIDs so far
  std::map<InstanceId, Machine> machines_;     ///< by lineage
  std::map<std::string, std::map<InstanceId, Machine>> machines_at_backup_;
  std::optional<Breach> breach_;
};

}  // namespace sf::world
