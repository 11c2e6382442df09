// SPDX-License-Identifier: Apache-2.0
#include "node/store/dump.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <vector>

#include "node/base/periodic_job.h"
#include "node/store/database_move.h"
#include "node/store/schema.h"

namespace sf::store {
namespace {

constexpr std::size_t kRowsAtOnce = 100;
constexpr std::size_t kBytesAtOnce = 1 << 20;  // beyond which no row is added to a statement
// Galera refuses a transaction of more than 2 GiB.
constexpr std::size_t kStatementsPerCommit = 50;
// A node whose last heartbeat is older is gone: it has missed three.
constexpr int kNodeSilence = 30;

enum class Kind { kText, kInteger, kPrinted, kBytes };

struct Column {
  std::string name;
  Kind kind = Kind::kText;
};

struct Table {
  std::string name;
  std::vector<Column> columns;
  std::vector<std::size_t> key;  ///< which of them are its primary key
};

Kind KindOf(const std::string& type) {
  if (type.ends_with("int")) return Kind::kInteger;
  // The server converts these to text, with all digits that are needed to read them back.
  if (type == "double" || type == "timestamp") return Kind::kPrinted;
  if (type.ends_with("binary") || type.ends_with("blob")) return Kind::kBytes;
  return Kind::kText;
}

std::string Quoted(const std::string& name) { return "`" + name + "`"; }

template <class Names, class Text>
std::string Joined(const Names& names, const Text& text) {
  std::string all;
  for (const auto& name : names) all += (all.empty() ? "" : ",") + text(name);
  return all;
}

Result<std::vector<std::string>> ReadTableNames(Session& session) {
  std::vector<std::string> names;
  for (const Row& row : TRY(session.Query("SELECT table_name FROM information_schema.tables"
                                          " WHERE table_schema = DATABASE()"))) {
    names.push_back(row.Text(0));
  }
  std::ranges::sort(names);  // Not in SQL: servers sort underscores differently.
  return names;
}

Result<Table> ReadTable(Session& session, const std::string& name) {
  Table table{name, {}, {}};
  for (const Row& row :
       TRY(session.Query("SELECT column_name, data_type FROM information_schema.columns"
                         " WHERE table_schema = DATABASE() AND table_name = ?"
                         " ORDER BY ordinal_position",
                         name))) {
    table.columns.push_back({row.Text(0), KindOf(row.Text(1))});
  }
  for (const Row& row :
       TRY(session.Query("SELECT column_name FROM information_schema.key_column_usage"
                         " WHERE table_schema = DATABASE() AND table_name = ?"
                         " AND constraint_name = 'PRIMARY' ORDER BY ordinal_position",
                         name))) {
    const auto found = std::ranges::find(table.columns, row.Text(0), &Column::name);
    table.key.push_back(static_cast<std::size_t>(found - table.columns.begin()));
  }
  if (table.key.empty()) return Fail(Code::kInternal, "table {} has no primary key", name);
  return table;
}

// ---- out -------------------------------------------------------------------------------------

Result<DumpHead> ReadHead(Session& session, const std::vector<std::string>& tables) {
  const auto there = [&](const std::string& table) { return std::ranges::contains(tables, table); };
  DumpHead head;
  for (const std::string_view before : {std::string_view(), kAside}) {
    const std::string version = fmt::format("{}schema_version", before);
    const std::string cluster = fmt::format("{}cluster", before);
    if (!there(version) || !there(cluster)) continue;
    const int step = TRY(StoredStep(session, before));
    const auto rows =
        TRY(session.Query(fmt::format("SELECT (SELECT value FROM {} WHERE name = 'id'),"
                                      " DATE_FORMAT(UTC_TIMESTAMP(), '%Y-%m-%dT%H:%i:%sZ')",
                                      cluster)));
    head = {step, rows.at(0).Text(0), rows[0].Text(1)};
    break;
  }
  if (head.cluster_id.empty()) return Fail(Code::kNotFound, "the database contains no cluster");
  return head;
}

/// The rows after `last`, in the order of the primary key.
Result<std::vector<Row>> ReadRows(Session& session, const Table& table, const Row* last) {
  const auto shown = [](const Column& column) {
    if (column.kind == Kind::kPrinted) return "CAST(" + Quoted(column.name) + " AS CHAR)";
    if (column.kind == Kind::kBytes) return "HEX(" + Quoted(column.name) + ")";
    return Quoted(column.name);
  };
  const std::string key =
      Joined(table.key, [&](std::size_t i) { return Quoted(table.columns[i].name); });
  std::vector<Parameter> values;
  std::string after;
  if (last != nullptr) {
    const auto add_value = [&](std::size_t i) {
      if (table.columns[i].kind == Kind::kInteger) {
        values.emplace_back(last->Integer(i));
      } else {
        values.emplace_back(last->Text(i));
      }
    };
    // MariaDB would answer (a, b) > (?, ?) by reading the table from its beginning.
    after = "WHERE ";
    for (const std::size_t i : table.key) {
      after += fmt::format("{0} > ? OR {0} = ? AND (", Quoted(table.columns[i].name));
      add_value(i);
      add_value(i);
    }
    after += "FALSE" + std::string(table.key.size(), ')');
  }
  return session.QueryBound(
      fmt::format("SELECT {} FROM {} {} ORDER BY {} LIMIT {}", Joined(table.columns, shown),
                  Quoted(table.name), after, key, kRowsAtOnce),
      values);
}

Result<void> DumpTable(Session& session, const Table& table,
                       const std::function<Result<void>(const DumpPart&)>& take) {
  DumpPart columns = DumpPart::array();
  for (const Column& column : table.columns) columns.push_back(column.name);
  const bool aside = table.name.starts_with(kAside);
  TRY(take(
      {{"table", table.name.substr(aside ? kAside.size() : 0)}, {"columns", std::move(columns)}}));
  std::vector<Row> rows;
  do {
    rows = TRY(ReadRows(session, table, rows.empty() ? nullptr : &rows.back()));
    for (const Row& row : rows) {
      DumpPart values = DumpPart::array();
      for (std::size_t i = 0; i < table.columns.size(); ++i) {
        values.push_back(row.IsNull(i) ? DumpPart() : DumpPart(row.Text(i)));
      }
      TRY(take(values));
    }
    PeriodicJob::NoteProgress();
  } while (rows.size() == kRowsAtOnce);
  return {};
}

// ---- in --------------------------------------------------------------------------------------

/// If a running daemon found empty or different tables, it would change its host to match them.
/// The hosts of other clients. The server lists a client for a moment after it has gone.
Result<std::vector<Row>> OtherClients(Session& session) {
  constexpr int kTries = 20;
  for (int attempt = 1;; ++attempt) {
    auto others = TRY(session.Query(
        "SELECT DISTINCT SUBSTRING_INDEX(host, ':', 1) FROM information_schema.processlist"
        " WHERE db = DATABASE() AND id <> CONNECTION_ID() ORDER BY 1"));
    if (others.empty() || attempt == kTries) return others;
    std::this_thread::sleep_for(std::chrono::milliseconds(50));
  }
}

Result<void> CheckUnused(Session& session, const std::vector<std::string>& tables) {
  const auto others = TRY(OtherClients(session));
  if (!others.empty()) {
    return Fail(Code::kConflict,
                "the database is in use from {}: stop sf-node on all nodes, and disconnect any "
                "other clients",
                Joined(others, [](const Row& row) { return row.Text(0); }));
  }
  if (!std::ranges::contains(tables, "nodes")) return {};
  const auto alive =
      TRY(session.Query("SELECT name FROM nodes WHERE state IN ('created', 'stopping')"
                        " AND heartbeat > UNIX_TIMESTAMP(NOW(6)) - ? ORDER BY name",
                        kNodeSilence));
  if (alive.empty()) return {};
  return Fail(Code::kConflict,
              "these nodes sent a heartbeat within the last {} s: {}. Stop sf-node there; if a "
              "node has died, wait and try again",
              kNodeSilence, Joined(alive, [](const Row& row) { return row.Text(0); }));
}

Result<void> DropTables(Session& session) {
  for (const std::string& name : TRY(ReadTableNames(session))) {
    TRY(session.ExecuteScript("DROP TABLE " + Quoted(name)));
  }
  return {};
}

/// Inserts the rows of one table after the other, in batches.
class Filler {
 public:
  explicit Filler(Session& session) : session_(session) {}

  Result<void> Take(DumpPart part) {
    if (part.is_object()) return Begin(part);
    for (const DumpPart& value : part) {
      if (value.is_null()) {
        values_.emplace_back(nullptr);
        continue;
      }
      bytes_ += value.get_ref<const std::string&>().size();
      values_.emplace_back(value.get<std::string>());
    }
    if (++rows_ < kRowsAtOnce && bytes_ < kBytesAtOnce) return {};
    return Flush();
  }

  Result<void> Flush() {
    if (rows_ == 0) return {};
    const std::vector<std::size_t> all(rows_);
    const std::string sql = insert_ + Joined(all, [this](std::size_t) { return row_; });
    TRY(session_.ExecuteBound(sql, values_));
    values_.clear();
    rows_ = bytes_ = 0;
    ++statements_;
    return {};
  }

  Result<void> CommitIfDue() {
    if (statements_ < kStatementsPerCommit) return {};
    statements_ = 0;
    TRY(session_.ExecuteScript("COMMIT"));
    return session_.ExecuteScript("START TRANSACTION");
  }

 private:
  Result<void> Begin(const DumpPart& part) {
    TRY(Flush());
    const auto name = part.at("table").get<std::string>();
    const Table table = TRY(ReadTable(session_, name));
    std::vector<Column> columns;
    for (const auto& column : part.at("columns")) {
      const auto found =
          std::ranges::find(table.columns, column.get_ref<const std::string&>(), &Column::name);
      if (found == table.columns.end()) {
        return Fail(Code::kCorrupt, "table {} has no column {}", name, column.dump());
      }
      columns.push_back(*found);
    }
    // the rows that the schema itself inserts
    TRY(session_.ExecuteScript("DELETE FROM " + Quoted(name)));
    insert_ =
        fmt::format("INSERT INTO {} ({}) VALUES ", Quoted(name),
                    Joined(columns, [](const Column& column) { return Quoted(column.name); }));
    row_ = "(" +
           Joined(columns,
                  [](const Column& column) {
                    return std::string(column.kind == Kind::kBytes ? "UNHEX(?)" : "?");
                  }) +
           ")";
    return {};
  }

  Session& session_;
  std::string insert_;
  std::string row_;
  std::vector<Parameter> values_;
  std::size_t rows_ = 0;
  std::size_t bytes_ = 0;
  std::size_t statements_ = 0;  // since the last commit
};

/// No daemon starts without the schema's version, and none that runs acts without the cluster's id.
bool IsFilledLast(const DumpPart& table) {
  return table.at("table") == "schema_version" || table.at("table") == "cluster";
}

Result<void> Fill(Session& session, int schema, const DumpSource& next) {
  TRY(MakeTables(session, schema));
  // Rows come in the order of their tables' names.
  TRY(session.ExecuteScript("SET SESSION foreign_key_checks = 0"));
  TRY(session.ExecuteScript("START TRANSACTION"));
  Filler filler(session);
  std::vector<DumpPart> last;
  bool is_last = false;
  while (auto part = TRY(next())) {
    if (part->is_object()) is_last = IsFilledLast(*part);
    if (is_last) {
      last.push_back(*std::move(part));
    } else {
      TRY(filler.Take(*std::move(part)));
      TRY(filler.CommitIfDue());
    }
  }
  for (DumpPart& part : last) TRY(filler.Take(std::move(part)));
  TRY(filler.Flush());
  TRY(session.ExecuteScript("COMMIT"));
  return session.ExecuteScript("SET SESSION foreign_key_checks = 1");
}

}  // namespace

Result<void> Dump(Database& database, const std::function<Result<void>(const DumpHead&)>& begin,
                  const std::function<Result<void>(const DumpPart&)>& take) {
  // Without the lock, a migration would wait for tables that are read here, and could fail half
  // way.
  return WithSchemaLocked<void>(database, [&](Session& session) -> Result<void> {
    TRY(LiftStatementLimit(session));
    // The receiver of the parts may be slow.
    TRY(session.ExecuteScript(
        "SET SESSION wait_timeout = 3600 /*M!100300 , idle_transaction_timeout = 3600 */"));
    TRY(session.ExecuteScript("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ"));
    TRY(session.ExecuteScript("START TRANSACTION WITH CONSISTENT SNAPSHOT"));
    const auto names = TRY(ReadTableNames(session));
    TRY(begin(TRY(ReadHead(session, names))));
    for (const std::string& name : names) {
      TRY(DumpTable(session, TRY(ReadTable(session, name)), take));
    }
    return session.ExecuteScript("ROLLBACK");
  });
}

Result<void> Load(Database& database, int schema, bool drop_tables, const DumpSource& next) {
  return WithSchemaLocked<void>(database, [&](Session& session) -> Result<void> {
    TRY(LiftStatementLimit(session));
    const auto tables = TRY(ReadTableNames(session));
    TRY(CheckUnused(session, tables));
    if (!tables.empty() && !drop_tables) {
      return Fail(Code::kConflict,
                  "the database is not empty: it has {} tables. Specify an empty database in "
                  "SQL_URL, or pass --replace to drop all of them",
                  tables.size());
    }
    TRY(DropTables(session));
    const auto filled = Fill(session, schema, next);
    if (filled) return {};
    (void)session.ExecuteScript("ROLLBACK");
    (void)DropTables(session);
    return filled;
  });
}

}  // namespace sf::store
