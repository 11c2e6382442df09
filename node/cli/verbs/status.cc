// SPDX-License-Identifier: Apache-2.0
// sf status shows whether the cluster is healthy, and sf events shows who did what.
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <optional>
#include <set>
#include <thread>

#include "node/base/json_text.h"
#include "node/base/number.h"
#include "node/base/text.h"
#include "node/cli/args/moment.h"
#include "node/cli/args/verb.h"
#include "node/cli/client.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/output/terminal.h"
#include "node/types/endpoints/service.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

/// Holds a node with the columns that `sf status` has for it.
struct ListedNode : NodeView {
  std::string load = {}, memory = {}, disk = {}, room = {};
};

void ListApiFields(ListedNode& node, auto field) {
  ListApiFields(static_cast<NodeView&>(node), field);
  field("load", node.load, {});
  field("memory", node.memory, {});
  field("disk", node.disk, {});
  field("room", node.room, {});
}

std::string DescribeLastSave(std::optional<double> saved_at) {
  if (!saved_at) return "";
  if (*saved_at == 0) return "Saved:      never; run sudo sf-node backup --to DIRECTORY\n";
  return fmt::format("Saved:      {} ago, with all files\n", AgeInWords(*saved_at));
}

std::string DescribeRoom(const NodeView& node) {
  return fmt::format("{} CPUs, {:.1f} GB memory, {} GB disk", node.limit.cpus - node.used.cpus,
                     static_cast<double>(node.limit.memory_mb - node.used.memory_mb) / 1024,
                     node.limit.disk_gb - node.used.disk_gb);
}

std::string DescribeBackups(std::optional<bool> own_database, double missing, double replicas) {
  if (!own_database) return "";
  if (!*own_database) return "Backups:    not managed (external database)\n";
  if (missing == 0) return "Backups:    daily, on each database replica\n";
  return fmt::format("Backups:    today's backup is missing on {} of {} replicas\n", missing,
                     replicas);
}

std::string DescribeCluster(const std::vector<NodeStatus>& nodes, const StatusView& status,
                            Style style) {
  constexpr double kGib = 1 << 30;
  double hosts = 0, copies = 0, missing = 0, encrypted = 1;
  std::vector<ListedNode> listed;
  for (const NodeStatus& node : nodes) {
    ListedNode& row = listed.emplace_back(ListedNode{static_cast<const NodeView&>(node)});
    const auto figures = ReadAnswer<NodeFigures>(node.figures).value_or(NodeFigures());
    if (figures.host_cpus == 0) continue;
    row.load = fmt::format("{:.1f} of {}", figures.host_load, figures.host_cpus);
    row.memory = fmt::format("{:.1f} GB", figures.host_memory_available_bytes / kGib);
    row.disk = fmt::format("{:.0f} GB", figures.storage_free_bytes.value_or(0) / kGib);
    // The capacity in a node's row is only as recent as its last write.
    if (figures.database_up > 0 && figures.database_writable > 0) row.room = DescribeRoom(node);
    hosts = std::max(hosts, figures.database_hosts);
    copies = std::max(copies, figures.database_up * std::max(figures.database_replicas, 1.0));
    missing += figures.backup_missing;
    encrypted *= figures.mesh_encrypted;
  }
  if (style.columns == 0) style.columns = SIZE_MAX;  // This is for people, also in a pipe.
  const View table = Table({{"NODE", &NodeView::name},
                            {"STATE", &NodeView::state, Format::kNodeState},
                            {"LOAD", &ListedNode::load},
                            {"FREE MEMORY", &ListedNode::memory},
                            {"FREE DISK", &ListedNode::disk},
                            {"ROOM FOR INSTANCES", &ListedNode::room}});
  return fmt::format("{}\nDatabase:   {} of {} replicas ready\n{}{}Mesh:       {}\n",
                     Render(table, style, JsonText(ToApi(listed))), copies, hosts,
                     DescribeBackups(status.own_database, missing, hosts),
                     DescribeLastSave(status.saved_at),
                     encrypted > 0 ? "encrypted" : "not encrypted");
}

std::string DescribeProblems(const std::vector<ProblemView>& problems, std::string_view mark) {
  std::string text;
  for (const ProblemView& problem : problems) {
    text += "\n";
    for (const std::string& cause : problem.causes)
      text += fmt::format("{} {}\n", mark, Printable(cause));
    if (!problem.remedy.empty()) text += fmt::format("  {}\n", Printable(problem.remedy));
    text += fmt::format("  See docs/reference.md#{}\n", Printable(Lowered(problem.name)));
  }
  return text;
}

Result<Outcome> ShowStatus(ApiClient& client, const Arguments&, Style style) {
  std::string answer;
  const StatusView status = TRY(client.Call(endpoints::kGetStatus, {}, {}, {.text = &answer}));
  const auto& problems = status.problems;
  // Another server's answer must not pass for good news.
  if (!json::parse(answer).contains(KeyOf(&StatusView::problems)))
    return Fail(Code::kUnavailable, "unexpected response from the node: {:.200}", answer);
  Outcome outcome{.status = problems.empty() ? 0 : kExitFailed};
  if (style == Style::kJson) return Outcome{Render(Json(), style, answer), outcome.status};
  std::string& text = outcome.text;
  if (status.nodes) text = DescribeCluster(*status.nodes, status, style);
  text += fmt::format("Instances:  {}\n", status.instances);
  Limits used = status.used.value_or(Limits());
  for (const auto& [resource, most] : status.limits.value_or(Limits())) {
    const char* const unit = resource == "memory" ? " MB" : resource == "disk" ? " GB" : "";
    text += fmt::format("Quota:      {} {} of {}{}\n", resource, used[resource], most, unit);
  }
  const auto notices = status.notices.value_or(std::vector<ProblemView>());
  text += DescribeProblems(problems, "!") + DescribeProblems(notices, "Notice:");
  if (problems.empty()) text += notices.empty() ? "\nAll is well.\n" : "\nAll else is well.\n";
  return outcome;
}

/// Reads a date, or a duration such as "2h", which means that long ago.
Result<std::int64_t> ReadTime(const std::string& flag, const std::string& text) {
  if (const auto moment = ReadMoment(text, std::time(nullptr))) {
    if (moment->may_be_utc)
      Warn(fmt::format(
          "{0} is interpreted as local time; if it came from piped sf output, use \"{0} UTC\"",
          text));
    return moment->seconds;
  }
  // So many digits are a mistyped date.
  const bool is_like_date = text.size() >= kDigitsOfDate && ToNumber<std::int64_t>(text);
  const auto seconds = Seconds(flag, text);
  if (seconds && !is_like_date) return std::max<std::int64_t>(std::time(nullptr) - *seconds, 0);
  return Fail(Code::kInvalid,
              "invalid {} '{}': expected a duration like 2h or 7d, or a date like 2026-03-01 "
              "14:00 or 2026-03-01T13:00Z",
              flag, text);
}

constexpr std::int64_t kEventsPerPage = 1000;

/// Returns up to `most` events as the node has sent them, the oldest first.
Result<json> ReadEvents(ApiClient& client, AllEventsQuery request, std::int64_t most) {
  json all = json::array();
  for (;;) {
    request.limit = std::min(kEventsPerPage, most - std::ssize(all));
    std::string answer;
    const auto page = TRY(client.Call(endpoints::kListEvents, {}, request, {.text = &answer}));
    for (json& event : json::parse(answer)) all.push_back(std::move(event));
    if (std::ssize(page) < kEventsPerPage || std::ssize(all) >= most) break;
    request.before = page.back().id;
  }
  std::reverse(all.begin(), all.end());
  return all;
}

const View kEvents = Table({{"TIME", &EventView::timestamp, Format::kTime},
                            {"NAMESPACE", &EventView::name_space},
                            {"KIND", &EventView::object_type},
                            {"NAME", &EventView::name},
                            {"BY", &EventView::by, Format::kActor},
                            {"MESSAGE", &EventView::message}});

/// Returns GET /events as a follower calls it. `path` has its query.
endpoints::Endpoint<AllEventsQuery, EventPage> EventFeed(std::string_view path) {
  endpoints::Operation operation = endpoints::kListEvents;
  operation.path = path;
  return {operation};
}

/// Prints the last `most` events, and then each new one, until the output is closed.
Result<Outcome> Follow(ApiClient& client, AllEventsQuery request, std::int64_t most, Style style) {
  // The cursor comes first, so an event from between the two requests is in both, and not in none.
  AllEventsQuery next = request;
  next.after = kAfterNow;
  next.after = TRY(client.Call(EventFeed("/events"), {}, next)).cursor;
  next.limit = kEventsPerPage;
  json events = TRY(ReadEvents(client, std::move(request), most));
  std::set<json> listed(events.begin(), events.end());
  const std::size_t time_width = style.columns > 0 ? 24 : 19;
  GrowingTable table(kEvents.columns, {time_width, 12, 9, 16, 32});
  for (;;) {
    std::string text = style == Style::kJson ? "" : table.Render(style, events);
    for (const json& event : style == Style::kJson ? events : json())
      text += JsonText(event) + "\n";
    if (std::fputs(text.c_str(), stdout) < 0 || std::fflush(stdout) != 0) return Outcome{};
    events.clear();
    std::string answer;
    const auto page = client.Call(EventFeed("/events?wait=30"), {}, next, {.text = &answer});
    if (!page && page.error().code != Code::kUnavailable) return std::unexpected(page.error());
    // A node that stops, or has too many waiting requests, answers at once.
    if (!page || page->events.empty()) std::this_thread::sleep_for(250ms);
    if (!page) continue;
    next.after = page->cursor;
    json body = json::parse(answer);
    for (json& event : body.at(KeyOf(&EventPage::events))) {
      if (listed.erase(event) == 0) events.push_back(std::move(event));
    }
  }
}

Result<Outcome> ListEvents(ApiClient& client, const Arguments& given, Style style) {
  AllEventsQuery request;
  if (Has(given, "name")) request.name = Text(given, "name");
  request.children = Has(given, "children");
  if (Has(given, "type")) request.event_type = Text(given, "type");
  if (Has(given, "by")) request.by = Text(given, "by");
  if (Has(given, "until")) request.until = TRY(ReadTime("--until", Text(given, "until")));
  // The limit is exclusive, and events of the present second have already happened.
  if (request.until && Lowered(Trimmed(Text(given, "until"))) == "now") ++*request.until;
  const std::int64_t since =
      Has(given, "since") ? TRY(ReadTime("--since", Text(given, "since"))) : 0;
  if (since > 0) request.since = since;
  const std::int64_t most = Has(given, "limit") ? TRY(WholeNumber("--limit", Text(given, "limit")))
                            : since > 0         ? 100'000
                                                : 50;
  const bool follows = Has(given, "follow");
  if (follows && request.until)
    return Fail(Code::kInvalid, "--until cannot be combined with --follow");
  if (follows) return Follow(client, request, most, style);
  const json events = TRY(ReadEvents(client, request, most));
  if (std::ssize(events) == most && !Has(given, "limit") &&
      (request.by || request.since || request.until))
    Warn(fmt::format("only the newest {} events are shown; for more, add --limit", most));
  return Outcome{Render(kEvents, style, JsonText(events))};
}

}  // namespace

Verb StatusCommand() {
  Verb verb = MakeVerb(
      "status", endpoints::kGetStatus,
      "Show cluster health and how to fix problems. Exits with 1 on problems, 0 on notices only.",
      "status", Nothing());
  verb.run = &ShowStatus;
  return verb;
}

Verb EventsCommand() {
  Verb verb = MakeVerb(
      "events", endpoints::kListEvents, "List events and who caused them, newest last.",
      "events web1 --since 2h", Nothing(),
      {{"[name]", "only objects with this name or UUID, including deleted ones"},
       {"--since TIME",
        "1h30m, now, yesterday, 14:00, 2026-03-01 14:00, 2026-03-01T13:00Z, or seconds since 1970"},
       {"--until TIME", "only events before this time, written as for --since"},
       {"--by WHO",
        "only events caused by this NAMESPACE, KEY, NAMESPACE/KEY or email address, or by any "
        "other entry of the column BY, such as timer"},
       {"-f,--follow", "keep printing new events; with --json, one per line", {}, Type::kSwitch},
       {"-t,--type", "only this type: audit, mutate, status, ..."},
       {"-l,--limit COUNT", "maximum number of events (default: 50, or all with --since)"},
       ChildrenFlag()});
  verb.run = &ListEvents;
  return verb;
}

}  // namespace sf::cli
