// SPDX-License-Identifier: Apache-2.0
// The rules of capacity and of stop times exist in C++ and in SQL. These tests compare the two for
// every combination of the columns that they read.
#include <fmt/ranges.h>

#include <cmath>
#include <map>

#include "node/store/instances/stop_times.h"
#include "tests/catch.h"
#include "tests/host/test_store.h"

namespace sf::test {
namespace {

/// The values of each column, as SQL.
using ColumnValues = std::map<std::string, std::vector<std::string>>;
using InstancesById = std::map<InstanceId, Instance>;

template <class Enum>
std::vector<std::string> QuotedNames(std::vector<std::string> others = {}) {
  for (const auto& each : NamesOf(Enum())) others.push_back(fmt::format("'{}'", each.name));
  return others;
}

ColumnValues WithPowerColumns(ColumnValues columns) {
  columns["state"] = QuotedNames<InstanceState>();
  columns["power_state"] = QuotedNames<PowerState>({"'unknown'"});
  columns["power_wanted"] = columns["releases_capacity"] = {"0", "1"};
  return columns;
}

InstancesById ReadAllInstances(TestStore& store) {
  InstancesById all;
  const auto listed = store.instances.List({.with_deleted = true});
  for (const Instance& instance : listed.value()) all.emplace(instance.uuid, instance);
  return all;
}

/// Makes one instance for each combination of the values.
InstancesById MakeCombinations(TestStore& store, const ColumnValues& columns) {
  std::vector<std::string> names, tables;
  std::size_t count = 1;
  for (const auto& [name, values] : columns) {
    names.push_back(name);
    tables.push_back(
        fmt::format("(SELECT {} AS v) {}_values", fmt::join(values, " AS v UNION SELECT "), name));
    count *= values.size();
  }
  REQUIRE(store.database.Execute(
      fmt::format("INSERT INTO instances (uuid, name, namespace, node, error_message, cpus,"
                  " memory_mb, disk_gb, spec, metadata, created_at, updated_at, {})"
                  " SELECT UUID(), 'box', 'web', 'n1', '', 1, 64, 2, ?, '{{}}', 0, 0, {}_values.v"
                  " FROM {}",
                  fmt::join(names, ", "), fmt::join(names, "_values.v, "), fmt::join(tables, ", ")),
      ToJson(store.Wanted().spec).dump()));
  InstancesById all = ReadAllInstances(store);
  REQUIRE(all.size() == count);
  return all;
}

std::string RuleColumnsOf(const Instance& row) {
  return fmt::format(
      "state={} lost={} power_state={} power_wanted={} releases_capacity={} group={} leased={}"
      " stop_at={}",
      ToString(row.state), row.lost_from.has_value(), ToString(row.power_state), row.power_wanted,
      row.releases_capacity, row.member.group, row.leased, row.stop_at);
}

TEST_CASE("Rules: C++ and SQL agree on which instances take capacity", "[host]") {
  TestStore store;
  const InstancesById all = MakeCombinations(
      store, WithPowerColumns({{"lost_from", {"''", "'initial'", "'creating'", "'created'"}}}));
  const auto rows = store.database.Query(fmt::format("SELECT uuid, {}, {}, {} FROM instances i",
                                                     store::kTakesRoom, store::kIsReleased,
                                                     store::ClaimsCpusInSql()));
  REQUIRE(rows.value().size() == all.size());
  for (const auto& row : *rows) {
    const Instance& instance = all.at(InstanceId(row.Text(0)));
    INFO(RuleColumnsOf(instance));
    CHECK(TakesRoom(instance) == (row.Integer(1) != 0));
    CHECK(IsReleased(instance) == (row.Integer(2) != 0));
    CHECK(ClaimsCpus(instance) == (row.Integer(3) != 0));
  }
}

struct StopTimeCombinations {
  static constexpr double kSlackS = 600;  // The database's clock goes on during a test.

  TestStore store;
  const InstancesById before =
      MakeCombinations(store, WithPowerColumns({{"group_uuid", {"''", "'pool'"}},
                                                {"lease", {"0", "7"}},
                                                {"stop_at", {"0", "1", "1e10"}}}));
  const double now = static_cast<double>(store.Count("SELECT UNIX_TIMESTAMP()"));

  void SetStopAfter(std::int64_t seconds) {
    REQUIRE(store.database.Execute("UPDATE namespaces SET stop_after = ?", seconds));
  }

  /// SQL keeps a released instance released, because only a start claims its capacity again.
  void CheckRuleWasApplied(const Instance& row, std::int64_t stop_after_s) const {
    const Instance& old = before.at(row.uuid);
    Instance expected = old;
    store::SetStopTime(expected, {.limits = {}, .stop_after_s = stop_after_s, .now = now});
    CHECK((row.stop_at == 0) == (expected.stop_at == 0));
    CHECK(std::abs(row.stop_at - expected.stop_at) < kSlackS);
    CHECK(row.releases_capacity == (expected.releases_capacity || IsReleased(old)));
  }
};

TEST_CASE_METHOD(StopTimeCombinations, "Rules: C++ and SQL agree on who gets a stop time",
                 "[host]") {
  const std::int64_t stop_after_s = GENERATE(0, 86400);
  SetStopAfter(stop_after_s);
  REQUIRE(store.database.Execute("UPDATE instances i SET " + store::StopTimeAssignments()));
  for (const auto& [id, row] : ReadAllInstances(store)) {
    INFO(RuleColumnsOf(before.at(id)));
    CheckRuleWasApplied(row, stop_after_s);
  }
}

TEST_CASE_METHOD(StopTimeCombinations, "Rules: a new stop-after skips no row that it would change",
                 "[host]") {
  const std::int64_t stop_after_s = GENERATE(0, 86400);
  SetStopAfter(stop_after_s);
  REQUIRE(store.database.Transaction<void>(
      [&](store::Session& session) { return store::ResetStopTimes(session, store.web); }));
  for (const auto& [id, row] : ReadAllInstances(store)) {
    const Instance& old = before.at(id);
    INFO(RuleColumnsOf(old));
    // The rule gives a member neither of the two, and nobody a stop time alone.
    const bool is_possible = old.releases_capacity ? old.member.group.empty() : old.stop_at == 0;
    if (IsEnding(old.state)) {
      CHECK(row.version == old.version);
    } else if (is_possible) {
      CheckRuleWasApplied(row, stop_after_s);
    }
  }
}

TEST_CASE_METHOD(StopTimeCombinations, "Rules: C++ and SQL agree on who is overdue", "[host]") {
  REQUIRE(store.instances.PostponeOverdueStops(store.n1, 86400));
  for (const auto& [id, row] : ReadAllInstances(store)) {
    const Instance& old = before.at(id);
    INFO(RuleColumnsOf(old));
    CHECK(IsOverdue(old, now) == (row.stop_at != old.stop_at));
    CHECK_FALSE(IsOverdue(row, now));
  }
}

}  // namespace
}  // namespace sf::test
