// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "compute/hypervisor.h"
#include "gossip/advert.h"
#include "node/cluster/cluster_view.h"
#include "node/options/config.h"
#include "node/protocols/http_client.h"

namespace sf {
class Daemon;
namespace http {
struct Request;
}
}  // namespace sf

namespace sf::world {

/// What libvirt knows of a guest.
struct Domain {
  std::string xml = {};
  std::vector<std::string> devices = {};
  std::vector<std::filesystem::path> disks = {};  ///< of these devices
  compute::DomainState state = {};
  std::size_t disk_set = 0;  ///< While it runs, it writes the marks of this set: see Promises.

  bool runs() const { return !IsOff(state); }
};

/// One machine with the product's daemon. The daemon has no threads here: its jobs wait in queues
/// until Work() takes them.
class Host {
 public:
  enum class Death { kOfDaemon, kOfMachine };

  /// Mounts its storage below `root`.
  Host(int number, const std::filesystem::path& root, const std::string& sql_url);
  ~Host();
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;

  /// Returns the host whose code is running, or null.
  static Host* Current();

  const NodeId& name() const { return name_; }
  const std::string& address() const { return address_; }
  const std::filesystem::path& storage() const { return storage_; }
  const Config& config() const { return config_; }
  bool has_power() const { return has_power_; }
  bool is_up() const { return daemon_ != nullptr && !is_dying_; }
  bool has_full_disk() const { return has_full_disk_; }

  /// Runs sf-node with these arguments.
  Result<void> RunCommand(const std::vector<std::string>& arguments) const;
  /// Powers the machine on, and starts the daemon, unless that is up.
  Result<void> Start();
  void StopDaemon();
  void Die(Death death);
  /// It dies when its actions and requests have passed so many points: see PassPoint().
  void DieAtPoint(int point, Death death);
  void SetFullDisk(bool is_full);
  /// Cancels the faults that have yet to happen.
  void EndFaults();

  /// A second has passed.
  void Tick();
  void Heartbeat();
  /// Lets it read the rows and plan, and takes one of the planned actions. Returns false if there
  /// is none.
  bool Work(std::size_t choice = 0);
  /// Returns nothing if the daemon is down, or dies.
  std::optional<HttpResponse> Serve(const http::Request& request);
  void ServeNetworks(std::uint64_t term);
  bool serves_networks() const;
  /// Returns what gossip says about it.
  MemberView AsMember() const;
  void FollowGossip();

  // The simulated parts of the daemon call these.

  void Post(std::function<void()> callback);
  void Submit(std::string key, std::function<void()> job);
  /// Lets the cache read the rows, if it wants to.
  bool ReadRows();
  bool wants_rows() const { return !cache_jobs_.empty(); }
  /// The daemon may die here: around a commit, around the rename or the removal of a directory or a
  /// disk, and after a change of a domain.
  void PassPoint();
  void PassPointIfCommitted();

  std::map<InstanceId, Domain> domains;
  bool fails_next_start = false;
  gossip::Advert advert;
  std::function<void()> on_nudged;

 private:
  enum class Activity { kBookkeeping, kAction, kRequest };
  struct Job {
    std::string key;
    std::function<void()> run;
  };

  /// Runs `code` as a part of the daemon. Returns false if the daemon has died.
  bool Enter(Activity activity, const std::function<void()>& code);
  void RunLoop();
  void RunJob(std::deque<Job>& queue, std::size_t position, Activity activity);
  void RemoveDaemon();
  Environment Options() const;

  const NodeId name_;
  const std::string address_;
  const std::filesystem::path storage_;
  const std::string sql_url_;
  Config config_;
  std::unique_ptr<Daemon> daemon_;
  std::deque<std::function<void()>> posted_;
  std::deque<Job> cache_jobs_, bookkeeping_, actions_;
  Activity activity_ = Activity::kBookkeeping;
  int depth_ = 0;  ///< of Enter()
  std::chrono::steady_clock::time_point last_commit_;
  int points_left_ = 0;
  Death planned_death_ = Death::kOfDaemon;
  bool has_power_ = true;
  bool is_dying_ = false;  ///< It is dead, but calls of it have yet to be abandoned.
  bool has_left_ = false;
  bool has_full_disk_ = false;
  double down_since_ = 0;
};

}  // namespace sf::world
