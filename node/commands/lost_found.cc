// SPDX-License-Identifier: Apache-2.0
#include "node/commands/lost_found.h"

#include <unistd.h>
#include <cerrno>
#include <nlohmann/json.hpp>

#include "images/lost_found.h"
#include "node/base/file.h"

namespace sf {
namespace {

using images::LostEntry;

/// Finds an entry by its id, the beginning of its id, or its name.
Result<LostEntry> FindEntry(const std::vector<LostEntry>& entries, const std::string& typed) {
  std::vector<LostEntry> found;
  for (const LostEntry& entry : entries) {
    if (entry.id == typed) return entry;
    if (!typed.empty() && (entry.id.starts_with(typed) || entry.plate.name == typed))
      found.push_back(entry);
  }
  if (found.size() == 1) return found.front();
  if (found.empty())
    return Fail(Code::kNotFound, "no entry {} in lost-found: see sf-node lost-found", typed);
  return Fail(Code::kConflict, "{} entries match {}: specify the full ID", found.size(), typed);
}

void PrintJson(const std::vector<LostEntry>& entries) {
  nlohmann::json all = nlohmann::json::array();
  for (const LostEntry& entry : entries) {
    all.push_back({{"id", entry.id},
                   {"kind", entry.is_instance ? "instance" : "blob"},
                   {"for_undo", entry.is_for_undo},
                   {"name", entry.plate.name},
                   {"bytes", entry.bytes},
                   {"seconds_left", entry.left ? nlohmann::json(entry.left->count()) : nullptr},
                   {"reason", entry.reason}});
  }
  fmt::print("{}\n", all.dump(2));
}

void PrintTable(const std::vector<LostEntry>& entries) {
  if (entries.empty()) return fmt::print("No lost-found entries on this node.\n");
  static constexpr const char* kLine = "{:<40.40}  {:<24}  {:>8}  {:>10}  {}\n";
  fmt::print(kLine, "ID", "NAME", "MB", "HOURS LEFT", "REASON");
  for (const LostEntry& entry : entries) {
    const std::string hours =
        entry.left ? std::to_string(*entry.left / std::chrono::hours(1)) : "-";
    fmt::print(kLine, entry.id, entry.plate.name.empty() ? "-" : entry.plate.name,
               (entry.bytes >> 20) + 1, hours, entry.reason);
  }
}

}  // namespace

Result<void> UseLostFound(const Invocation& invocation) {
  const auto folder = invocation.config.storage_path / "lost-found";
  if (::access(folder.c_str(), R_OK) != 0 && errno != ENOENT) return FailErrno("read", folder);
  const images::LostFound lost_found(invocation.config.storage_path);
  const auto entries = lost_found.List();
  if (invocation.command == Command::kLostFound) {
    invocation.json ? PrintJson(entries) : PrintTable(entries);
    return {};
  }
  if (invocation.entries.empty() && !invocation.all)
    return Fail(Code::kInvalid, "specify the entries to delete, or pass --all");
  auto chosen = invocation.all ? entries : std::vector<LostEntry>();
  for (const std::string& typed : invocation.entries)
    chosen.push_back(TRY(FindEntry(entries, typed)));
  if (invocation.command == Command::kExportLost)
    return lost_found.Export(chosen.front(), invocation.disk, invocation.export_file);
  for (const LostEntry& entry : chosen) {
    TRY(lost_found.Delete(entry));
    fmt::print("deleted: {} {}\n", entry.id, entry.plate.name);
  }
  return {};
}

}  // namespace sf
