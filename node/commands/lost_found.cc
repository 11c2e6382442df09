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

constexpr const char* kEntryIdHelp = "as listed by sf-node lost-found";

Result<std::vector<LostEntry>> ListEntries(const Config& config) {
  const auto folder = config.storage_path / "lost-found";
  if (::access(folder.c_str(), R_OK) != 0 && errno != ENOENT) return FailErrno("read", folder);
  return images::LostFound(config.storage_path).List();
}

Command ExportEntryCommand() {
  struct Flags {
    std::string id, file;
    int disk = 0;
  };
  const auto flags = std::make_shared<Flags>();
  const auto run = [flags](const Invocation& invocation) -> Result<void> {
    const LostEntry entry = TRY(FindEntry(TRY(ListEntries(invocation.config)), flags->id));
    return images::LostFound(invocation.config.storage_path)
        .Export(entry, flags->disk, flags->file);
  };
  return {.name = "export",
          .description = "Write an entry as a standalone file.",
          .parameters = {{"ID", &flags->id, kEntryIdHelp, {.required = true}},
                         {"FILE", &flags->file, "the file to write", {.required = true}},
                         {"--disk",
                          &flags->disk,
                          "which disk of an instance (default 0, the first)",
                          {.value_name = "NUMBER"}}},
          .needs = Needs::kOptions,
          .run = run};
}

Command DeleteEntriesCommand() {
  struct Flags {
    std::vector<std::string> ids;
    bool all = false;
  };
  const auto flags = std::make_shared<Flags>();
  const auto run = [flags](const Invocation& invocation) -> Result<void> {
    const auto entries = TRY(ListEntries(invocation.config));
    if (flags->ids.empty() && !flags->all)
      return Fail(Code::kInvalid, "specify the entries to delete, or pass --all");
    auto chosen = flags->all ? entries : std::vector<LostEntry>();
    for (const std::string& typed : flags->ids) chosen.push_back(TRY(FindEntry(entries, typed)));
    for (const LostEntry& entry : chosen) {
      TRY(images::LostFound(invocation.config.storage_path).Delete(entry));
      fmt::print("deleted: {} {}\n", entry.id, entry.plate.name);
    }
    return {};
  };
  return {.name = "delete",
          .description = "Delete entries permanently.",
          .parameters = {{"ID", &flags->ids, kEntryIdHelp},
                         {"--all", &flags->all, "delete all entries", {.excludes = {"ID"}}}},
          .needs = Needs::kOptions,
          .run = run};
}

}  // namespace

Command LostFoundCommand() {
  const auto as_json = std::make_shared<bool>();
  const auto run = [as_json](const Invocation& invocation) -> Result<void> {
    const auto entries = TRY(ListEntries(invocation.config));
    *as_json ? PrintJson(entries) : PrintTable(entries);
    return {};
  };
  return {.name = "lost-found",
          .description = "List the disks, uploads and snapshots that this node has set aside.",
          .parameters = {JsonFlag(*as_json)},
          .subcommands = {ExportEntryCommand(), DeleteEntriesCommand()},
          .needs = Needs::kOptions,
          .run = run};
}

}  // namespace sf
