// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/role_keeper.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "node/base/file.h"
#include "node/base/log.h"

namespace sf {

using gossip::RowRequest;
using gossip::Tenure;
using nlohmann::json;

RoleKeeper::RoleKeeper(EventLoop& loop, WorkerPool& workers, store::Store& store,
                       store::CurrentPicture& rows, NodeId self, const gossip::Members& members,
                       const gossip::Directory& directory, std::filesystem::path memory,
                       Outside outside)
    : workers_(workers),
      loop_(loop),
      store_(store),
      rows_(rows),
      self_(self),
      memory_(std::move(memory)),
      outside_(std::move(outside)),
      election_({}, std::move(self), members, directory, ReadRoleMemory(memory_), Now()),
      told_(election_.role()),
      alarm_(loop, [this] { Wake(); }) {
  alarm_.Set(election_.NextTick());
}

gossip::Time RoleKeeper::Now() {
  return std::chrono::time_point_cast<gossip::Duration>(std::chrono::steady_clock::now());
}

void RoleKeeper::Tick() {
  const auto rows = rows_.Last();
  std::set<NodeId> drained;
  for (const NodeRecord& node : rows->nodes) {
    if (node.drained) drained.insert(node.name);
  }
  Carry(election_.SetDrained(std::move(drained), Now()));
  Carry(election_.SetAlone(rows->nodes.size() == 1 && rows->nodes.front().name == self_, Now()));
}

void RoleKeeper::Keep(std::chrono::seconds time, const std::function<void(bool)>& done) {
  // The services get as much time to end as after a crash.
  const double seconds = static_cast<double>(time.count()) + store::RoleStore::kHolderSilence;
  const auto keep = [this, seconds, done, term = election_.known().term] {
    asked_to_keep_ = true;
    const auto recorded = store_.role.Keep(self_, term, seconds);
    log::IfFailed("keeping the network services through the restart", recorded);
    loop_.Post([this, done, is_recorded = recorded.has_value()] {
      kept_ = is_recorded;
      done(kept_);
    });
  };
  const bool holds = election_.known().holder == self_;
  if (!holds || !workers_.Submit("role", keep)) done(false);
}

void RoleKeeper::Leave(std::function<void()> done) {
  if (kept_) return done();
  on_left_ = std::move(done);
  Carry(election_.Leave(Now()));
}

void RoleKeeper::Carry(const gossip::Wishes& wishes) {
  alarm_.Set(election_.NextTick());
  for (const gossip::Address& address : wishes.greet) outside_.greet(address);
  if (wishes.remember) {
    const bool taken = workers_.Submit("role memory", [this, tenure = *wishes.remember] {
      if (const auto done = WriteRoleMemory(memory_, tenure); !done) {
        log::Warn("the role's term is not on the disk error={}", done.error().message);
      }
    });
    if (!taken) log::Warn("the role's term is not on the disk: too many jobs wait");
  }
  if (wishes.row) AskRow(*wishes.row);

  const bool serving = election_.Serving();
  const bool turned = serving != std::exchange(served_, serving);
  if (turned) {
    log::Info("{} network services term={}", serving ? "serving" : "no longer serving",
              election_.known().term);
  }
  const gossip::Role role = election_.role();
  if (role.highest != told_.highest) {
    log::Info("network services belong to node={} term={}", role.highest.holder, role.highest.term);
  }
  if (std::exchange(told_, role) != role || turned) outside_.on_change();
  if (on_left_ && election_.settled()) std::exchange(on_left_, nullptr)();
}

// The cached row is enough if the election asks only because time has passed.
void RoleKeeper::AskRow(const RowRequest& request) {
  const gossip::Time now = Now();
  const bool serving = election_.Serving();
  const bool idle = request.kind == RowRequest::Kind::kRead && !serving &&
                    asked_ < now - gossip::ElectionConfig().others_read;
  asked_ = now;
  const bool taken = workers_.Submit("role", [this, request, serving, idle] {
    loop_.Post([this, row = idle ? Recall() : Ask(request, serving)] { OnAnswer(row); });
  });
  if (!taken) loop_.Post([this] { Carry(election_.OnRowAway(Now())); });
}

void RoleKeeper::OnAnswer(const Result<Tenure>& row) {
  Carry(row ? election_.OnRow(*row, Now()) : election_.OnRowAway(Now()));
}

Result<Tenure> RoleKeeper::Recall() const {
  const auto rows = TRY(rows_.Known());
  return Tenure{rows->cluster.role_term, rows->cluster.role_holder};
}

Result<Tenure> RoleKeeper::Ask(const RowRequest& request, bool serving) const {
  Result<void> moved;
  if (request.kind == RowRequest::Kind::kClaim) {
    moved = store_.role.Claim(self_, request.term);
  } else if (request.kind == RowRequest::Kind::kHandOver) {
    moved = store_.role.HandOver(self_, request.to, request.term);
  }
  // kConflict: another node was faster, or the holder is alive. The row then has the answer.
  if (!moved && moved.error().code != Code::kConflict) return std::unexpected(moved.error());
  if (serving) TRY(store_.nodes.Beat(self_));
  const store::RoleStore::Row row = TRY(store_.role.Read());
  // The restart is over, so a crash must lead to a takeover in the usual time.
  if (serving && row.kept && !asked_to_keep_) TRY(store_.role.EndKeeping(self_));
  return Tenure{row.term, row.holder};
}

Tenure ReadRoleMemory(const std::filesystem::path& path) {
  const auto text = ReadWhole(path);
  if (!text) return {};
  const json memory = json::parse(*text, nullptr, false);
  if (!memory.is_object() || !memory.contains("term") || !memory.contains("holder") ||
      !memory["term"].is_number_unsigned() || !memory["holder"].is_string()) {
    log::Warn("what was remembered of the role cannot be read file={}", path.string());
    return {};
  }
  return {memory["term"].get<std::uint64_t>(), NodeId(memory["holder"].get<std::string>())};
}

Result<void> WriteRoleMemory(const std::filesystem::path& path, const Tenure& tenure) {
  const json text = {{"term", tenure.term}, {"holder", tenure.holder.value}};
  return WriteWhole(path, text.dump() + "\n", Readable::kByOwner, Durability::kLasting);
}

}  // namespace sf
