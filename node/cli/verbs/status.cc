// SPDX-License-Identifier: Apache-2.0
// sf status shows whether the cluster is healthy, and sf events shows who did what.
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <set>
#include <thread>

#include "node/base/json_text.h"
#include "node/client/api_client.h"
#include "node/cli/args/moment.h"
#include "node/cli/args/verb.h"
#include "node/cli/output/terminal.h"
#include "node/cli/perform.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

/// Returns 0 if the node has not reported the figure.
double FigureOf(const json& node, const char* name) {
  const json value = node.at("figures").value(name, json());
  return value.is_number() ? value.get<double>() : 0;
}

std::string DescribeCluster(json nodes, bool own_database, Style style) {
  constexpr double kGib = 1 << 30;
  double hosts = 0, copies = 0, missing = 0, encrypted = 1;
  for (json& node : nodes) {
    const auto figure = [&node](const char* name) { return FigureOf(node, name); };
    const auto free = [&node](const char* what) {
      return node["limit"][what].get<double>() - node["used"][what].get<double>();
    };
    node["room"] = fmt::format("{:.0f} CPUs, {:.1f} GB memory, {:.0f} GB disk", free("cpus"),
                               free("memory_mb") / 1024, free("disk_gb"));
    if (figure("host_cpus") == 0) continue;
    node["load"] = fmt::format("{:.1f} of {}", figure("host_load"), figure("host_cpus"));
    node["memory"] = fmt::format("{:.1f} GB", figure("host_memory_available_bytes") / kGib);
    node["disk"] = fmt::format("{:.0f} GB", figure("storage_free_bytes") / kGib);
    hosts = std::max(hosts, figure("database_hosts"));
    copies = std::max(copies, figure("database_up") * std::max(figure("database_replicas"), 1.0));
    missing += figure("backup_missing");
    encrypted *= figure("mesh_encrypted");
  }
  if (style.columns == 0) style.columns = SIZE_MAX;  // This is for people, also in a pipe.
  const View table = Table({{"NODE", "/name"},
                            {"STATE", "/state", Format::kNodeState},
                            {"LOAD", "/load"},
                            {"FREE MEMORY", "/memory"},
                            {"FREE DISK", "/disk"},
                            {"ROOM FOR INSTANCES", "/room"}});
  const std::string backups =
      !own_database ? "none by the cluster, because the database is your own"
      : missing > 0 ? fmt::format("today's is missing on {} of {} machines", missing, hosts)
                    : "daily, on each machine with a copy";
  return fmt::format("{}\nDatabase:   {} of {} {}\nBackups:    {}\nMesh:       {}\n",
                     Render(table, style, ToText(nodes)), copies, hosts,
                     hosts == 1 ? "copy answers" : "copies answer", backups,
                     encrypted > 0 ? "encrypted" : "not encrypted");
}

Result<Outcome> ShowStatus(ApiClient& client, const Arguments&, Style style) {
  const json status = TRY(client.Ask("GET", "/status"));
  const json& problems = status.at("problems");
  Outcome outcome{.status = problems.empty() ? 0 : kExitFailed};
  if (style == Style::kJson) return Outcome{Render(Json(), style, ToText(status)), outcome.status};
  std::string& text = outcome.text;
  if (status.contains("nodes"))
    text = DescribeCluster(status["nodes"], status.at("own_database"), style);
  text += fmt::format("Instances:  {}\n", status.at("instances").dump());
  const json limits = status.value("limits", json::object());
  for (const auto& [resource, most] : limits.items()) {
    const char* const unit = resource == "memory" ? " MB" : resource == "disk" ? " GB" : "";
    text += fmt::format("Quota:      {} {} of {}{}\n", resource,
                        status.at("used").value(resource, 0), most.dump(), unit);
  }
  if (problems.empty()) text += "\nAll is well.\n";
  for (const json& problem : problems) {
    text += "\n";
    for (const json& cause : problem.at("causes")) text += fmt::format("! {}\n", Printable(cause));
    text += fmt::format("  {}\n", Printable(TextAt(problem, "remedy")));
  }
  return outcome;
}

/// Reads a date, or a duration such as "2h", which means that long ago.
Result<std::int64_t> ReadSince(const std::string& text) {
  if (const auto moment = ReadMoment(text, std::time(nullptr))) {
    if (moment->may_be_utc)
      Warn(fmt::format("{0} is read as local time; if it is from a pipe of sf, write \"{0} UTC\"",
                       text));
    return moment->seconds;
  }
  const auto seconds = Seconds("--since", text);
  if (seconds) return std::max<std::int64_t>(std::time(nullptr) - *seconds, 0);
  return Fail(Code::kInvalid,
              "--since is a time like 2h or 7d, or a date like 2026-03-01 14:00 or "
              "2026-03-01T13:00Z, and not {}",
              text);
}

/// Returns up to `most` events, the oldest first.
Result<json> ReadEvents(ApiClient& client, json request, std::int64_t most) {
  constexpr std::int64_t kPage = 1000;
  json all = json::array();
  for (;;) {
    request["limit"] = std::min(kPage, most - std::ssize(all));
    const json page = TRY(client.Ask("GET", "/events", request));
    all.insert(all.end(), page.begin(), page.end());
    if (std::ssize(page) < kPage || std::ssize(all) >= most) break;
    request["before"] = page.back().at("id");
  }
  std::reverse(all.begin(), all.end());
  return all;
}

const View kEvents = Table({{"TIME", "/timestamp", Format::kTime},
                            {"NAMESPACE", "/namespace"},
                            {"KIND", "/object_type"},
                            {"NAME", "/name"},
                            {"BY", "/by", Format::kActor},
                            {"MESSAGE", "/message"}});

// An event may be committed after one with a higher id, so each query overlaps the last one.
Result<Outcome> Follow(ApiClient& client, json request, json events, std::int64_t since,
                       Style style) {
  constexpr std::int64_t kOverlap = 30, kMost = 100'000;
  const std::int64_t first = events.empty() ? 0 : events[0].value("id", std::int64_t{0});
  std::set<json> shown;
  const std::size_t time_width = style.columns > 0 ? 24 : 19;
  GrowingTable table(kEvents.columns, {time_width, 12, 9, 16, 32});
  for (;;) {
    std::set<json> ids;
    json fresh = json::array();
    for (const json& event : events) {
      since = std::max(since, event.at("timestamp").get<std::int64_t>() - kOverlap);
      ids.insert(event.at("id"));
      if (event["id"] >= first && !shown.contains(event["id"])) fresh.push_back(event);
    }
    shown = std::move(ids);
    std::string text = style == Style::kJson ? "" : table.Render(style, fresh);
    for (const json& event : style == Style::kJson ? fresh : json()) text += ToText(event) + "\n";
    if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) return Outcome{};
    std::this_thread::sleep_for(1s);
    request["since"] = since;
    auto next = ReadEvents(client, request, kMost);
    if (!next && next.error().code != Code::kUnavailable) return tl::unexpected(next.error());
    if (next) events = *std::move(next);
  }
}

Result<Outcome> ListEvents(ApiClient& client, const Arguments& given, Style style) {
  json request = json::object();
  if (Has(given, "name")) request["name"] = Text(given, "name");
  if (Has(given, "type")) request["event_type"] = Text(given, "type");
  const std::int64_t since = Has(given, "since") ? TRY(ReadSince(Text(given, "since"))) : 0;
  if (since > 0) request["since"] = since;
  const std::int64_t most = Has(given, "limit") ? TRY(WholeNumber("--limit", Text(given, "limit")))
                            : since > 0         ? 100'000
                                                : 50;
  const json events = TRY(ReadEvents(client, request, most));
  if (Has(given, "follow")) return Follow(client, request, events, since, style);
  return Outcome{Render(kEvents, style, ToText(events))};
}

}  // namespace

Verb StatusCommand() {
  Verb verb = MakeVerb(
      "status", "GET", "/status",
      "Show whether all is well, and what to do if not. The exit status is 0 only if it is.",
      "status", Nothing());
  verb.run = &ShowStatus;
  return verb;
}

Verb EventsCommand() {
  Verb verb = MakeVerb(
      "events", "GET", "/events", "List what has happened and who did it, the newest last.",
      "events web1 --since 2h", Nothing(),
      {{"[name]", "only objects with this name or UUID, also deleted ones"},
       {"--since",
        "1h30m, yesterday, 14:00, 2026-03-01 14:00, 2026-03-01T13:00Z, or seconds since 1970"},
       {"-f,--follow", "go on with new events; with --json, one a line", {}, Type::kSwitch},
       {"-t,--type", "only this type: audit, mutate, status, ..."},
       {"-l,--limit", "maximum number (default: 50, or all with --since)"}});
  verb.run = &ListEvents;
  return verb;
}

}  // namespace sf::cli
