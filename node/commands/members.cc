// SPDX-License-Identifier: Apache-2.0
#include "node/commands/members.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <chrono>
#include <cmath>
#include <ctime>

#include "node/protocols/http_client.h"
#include "node/protocols/local_api.h"

namespace sf {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

std::string ToAge(double seconds) {
  const auto whole = static_cast<std::int64_t>(std::max(0.0, seconds));
  if (whole < 120) return fmt::format("{}s", whole);
  if (whole < 7200) return fmt::format("{}m", whole / 60);
  if (whole < 48 * 3600) return fmt::format("{}h", whole / 3600);
  return fmt::format("{}d", whole / 86400);
}

std::string ToClock(double seconds) {
  const auto time = static_cast<std::time_t>(seconds);
  return fmt::format("{:%H:%M:%S}", *std::localtime(&time));
}

std::string Used(const json& member, const char* key) {
  if (member.at("limit").is_null()) return "-";
  return fmt::format("{}/{}", member.at("used").at(key).get<std::int64_t>(),
                     member.at("limit").at(key).get<std::int64_t>());
}

std::string ToRow(const json& member, double now) {
  const std::string name = member.at("name").get<std::string>() + (member.at("self") ? " *" : "");
  const json& round_trip = member.at("round_trip_ms");
  return fmt::format(
      "{:<20} {:<21} {:<12} {:>5} {:>4} {:<16} {:<14} {:>8} {:>9} {:>14} {:>11}\n", name,
      fmt::format("{}:{}", member.at("address").get<std::string>(), member.at("port").get<int>()),
      member.at("state").get<std::string>(), ToAge(now - member.at("since").get<double>()),
      member.at("incarnation").get<std::uint64_t>(),
      member.at("role").is_null() ? "-" : member.at("role").get<std::string>(),
      member.at("release").is_null() ? "-" : member.at("release").get<std::string>(),
      round_trip.is_null() ? "-" : fmt::format("{:.2f} ms", round_trip.get<double>()),
      Used(member, "cpus"), Used(member, "memory_mb"), Used(member, "disk_gb"));
}

std::string ToEvidence(const json& member) {
  std::string text;
  for (const json& witness : member.at("evidence")) {
    text +=
        fmt::format("{:<20} -> {} found it {}: {}\n", "", witness.at("witness").get<std::string>(),
                    witness.at("found").get<std::string>(), witness.at("paths").get<std::string>());
  }
  if (!text.empty()) {
    text += fmt::format("{:<20}    suspected since {}\n", "",
                        ToClock(member.at("suspected_at").get<double>()));
  }
  return text;
}

}  // namespace

Result<json> FetchMembers(const std::filesystem::path& storage) {
  TRY(CheckLocalSocket(storage));
  HttpRequest request{.url = fmt::format("{}/members", kLocalSocketUrl)};
  request.unix_socket = LocalSocketPath(storage).string();
  request.timeout = 10s;
  const auto answer = HttpClient().Request(request);
  if (!answer) {
    return Fail(answer.error().code, "sf-node on this host is not responding: {}",
                answer.error().message);
  }
  json members = json::parse(answer->body, nullptr, false);
  if (answer->head.status != 200 || !members.is_array()) {
    return Fail(Code::kInternal, "{} returned HTTP {}: {}", request.url, answer->head.status,
                answer->body.substr(0, 200));
  }
  return members;
}

std::string ToMembersTable(const json& members, double now) {
  std::string table = fmt::format(
      "{:<20} {:<21} {:<12} {:>5} {:>4} {:<16} {:<14} {:>8} {:>9} {:>14} {:>11}\n", "NAME",
      "ADDRESS", "STATE", "FOR", "INC", "ROLE", "RELEASE", "RTT", "CPUS", "MEMORY MB", "DISK GB");
  for (const json& member : members) table += ToRow(member, now) + ToEvidence(member);
  return table;
}

Command MembersCommand() {
  const auto as_json = std::make_shared<bool>();
  const auto run = [as_json](const Invocation& invocation) -> Result<void> {
    const auto members = TRY(FetchMembers(invocation.config.storage_path));
    const std::chrono::duration<double> now = std::chrono::system_clock::now().time_since_epoch();
    fmt::print("{}", *as_json ? members.dump(2) + "\n" : ToMembersTable(members, now.count()));
    return {};
  };
  return {.name = "members",
          .description = "List the nodes and their state, as this node sees them.",
          .parameters = {JsonFlag(*as_json)},
          .needs = Needs::kOptions,
          .run = run};
}

}  // namespace sf
