// SPDX-License-Identifier: Apache-2.0
// The views of terminal_views.h for namespaces and their keys.
#include <fmt/chrono.h>

#include <utility>

#include "node/cli/output/terminal_views.h"
#include "node/cli/output/view_parts.h"
#include "node/types/endpoints/namespaces.h"

namespace sf::cli {
namespace {

std::string KeyInWords(const std::string& name, const LesserKeyView& rights) {
  std::vector<std::string> limits;
  if (rights.read_only) limits.emplace_back("read-only");
  if (const std::time_t end = rights.expires_at.value_or(0); end > 0)
    limits.push_back(fmt::format("until {:%Y-%m-%d %H:%M} UTC", fmt::gmtime(end)));
  return limits.empty() ? name : fmt::format("{} ({})", name, WithCommas(limits));
}

/// Returns an empty text if `amounts` lacks the resource.
std::string AmountInWords(const Limits& amounts, std::string_view resource) {
  const auto found = amounts.find(resource);
  if (found == amounts.end()) return "";
  if (resource == "memory") return MemoryInWords(found->second);
  return fmt::format("{}{}", found->second, resource == "disk" ? " GB" : "");
}

constexpr std::pair<std::string_view, const char*> kResourceTitles[] = {
    {"cpus", "CPUs"},
    {"memory", "Memory"},
    {"disk", "Disk"},
    {"instances", "Instances"},
    {"addresses", "Floating addresses"},
    {"networks", "Networks"},
    {"devices", "PCI devices"},
    {"namespaces", "Children"}};

std::string QuotaSection(const NamespaceView& space, Style style) {
  std::vector<Cells> rows;
  for (const auto& [resource, title] : kResourceTitles) {
    const std::string used = AmountInWords(space.used.value_or(Limits()), resource);
    const std::string limit = AmountInWords(space.limits, resource);
    const bool needs_limit = resource == "devices" && space.name != "system";
    if (limit.empty() && (used.empty() || needs_limit)) continue;
    const char* const unset = DefaultQuotaIn(space).contains(resource) ? "default" : "no limit";
    rows.push_back({{"RESOURCE", title}, {"USED", used}, {"LIMIT", limit.empty() ? unset : limit}});
  }
  return Section("Quota", rows, style);
}

/// Returns "2 of 8", or "2" without a limit.
std::string UseInWords(const NamespaceView& space, std::string_view resource) {
  const std::string used = AmountInWords(space.used.value_or(Limits()), resource);
  const std::string limit = AmountInWords(space.limits, resource);
  return used.empty() || limit.empty() ? used : fmt::format("{} of {}", used, limit);
}

std::string StopAfterInWords(const NamespaceView& space) {
  return space.stop_after ? DurationInWords(*space.stop_after) : "";
}

std::string DefaultQuotaInWords(const NamespaceView& space) {
  const std::string amounts = AmountsInWords(DefaultQuotaIn(space));
  if (amounts.empty()) return "";
  return fmt::format("half of the cluster, now {}{}", amounts,
                     space.parent ? "; shared with " + *space.parent + " and its children" : "");
}

std::string BudgetSection(const NamespaceView& space, Style style) {
  std::vector<Cells> rows;
  for (const auto& [resource, title] : kResourceTitles) {
    const std::string budget = AmountInWords(space.effective_budget.value_or(Limits()), resource);
    if (budget.empty()) continue;
    rows.push_back({{"RESOURCE", title},
                    {"ASSIGNED", AmountInWords(space.assigned.value_or(Limits()), resource)},
                    {"BUDGET", budget}});
  }
  return Section("Budget for its children", rows, style);
}

}  // namespace

std::string AmountsInWords(const Limits& amounts) {
  std::vector<std::string> words;
  for (const auto& [resource, noun] : {std::pair("cpus", "CPUs"),
                                       {"memory", "of memory"},
                                       {"disk", "of disk"},
                                       {"addresses", "floating addresses and gateways"}}) {
    if (amounts.contains(resource))
      words.push_back(fmt::format("{} {}", AmountInWords(amounts, resource), noun));
  }
  return WithCommas(words);
}

Result<std::string> NamespacesOnTerminal(ApiClient& client, const std::string& /*answer*/,
                                         Style style) {
  const auto spaces = TRY(client.Call(endpoints::kListNamespaces, {}, {.usage = true}));
  const auto describe = [](const NamespaceView& space) -> Cells {
    std::vector<std::string> trusts = space.trust.full;
    std::erase(trusts, "system");
    return {{"NAME", space.name},
            {"PARENT", space.parent},
            {"INSTANCES", UseInWords(space, "instances")},
            {"CPUS", UseInWords(space, "cpus")},
            {"MEMORY", UseInWords(space, "memory")},
            {"DISK", UseInWords(space, "disk")},
            {"STOP AFTER", StopAfterInWords(space)},
            {"TRUSTS", trusts},
            {"KEYS", space.keys}};
  };
  return TableOf(spaces, style, describe, {"PARENT", "STOP AFTER", "TRUSTS"});
}

Result<std::string> NamespaceOnTerminal(ApiClient& /*client*/, const std::string& answer,
                                        Style style) {
  auto space = TRY(ParseAnswer<NamespaceView>(answer));
  for (std::string& key : space.keys) key = KeyInWords(key, space.lesser_keys[key]);
  const Cells cells = {{"Name", space.name},
                       {"State", space.state == "deleted" ? "Deleted" : ""},
                       {"Managed by", space.parent},
                       {"Keys", space.keys.empty() ? "none" : WithCommas(space.keys)},
                       {"Trusts", space.trust.full},
                       {"May reach outside", ReachInWords(space.reach)},
                       {"Public ports", space.public_ports},
                       {"Default quota", DefaultQuotaInWords(space)},
                       {"Nested virtualization", space.nested_virtualization ? "allowed" : ""},
                       {"Instances stop after", StopAfterInWords(space)},
                       {"Metadata", space.metadata}};
  return RenderFilled(cells, style) + QuotaSection(space, style) + BudgetSection(space, style);
}

Result<std::string> KeysOnTerminal(ApiClient& /*client*/, const std::string& answer, Style style) {
  const auto keys = TRY(ParseAnswer<std::vector<KeyView>>(answer));
  return TableOf(keys, style, [](const KeyView& key) -> Cells {
    const GrantorView by = key.set_by.value_or(GrantorView{"unknown"});
    return {{"NAME", key.name},
            {"RIGHTS", key.read_only ? "read-only" : "full"},
            {"EXPIRES", key.expires_at, Format::kTime},
            {"SET", key.set_at, Format::kTime},
            {"SET BY", by.key ? by.name_space + "/" + *by.key : by.name_space},
            {"LAST USED", key.last_used_at, Format::kTime}};
  });
}

}  // namespace sf::cli
