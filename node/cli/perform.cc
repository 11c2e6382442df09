// SPDX-License-Identifier: Apache-2.0
#include "node/cli/perform.h"

#include <chrono>
#include <filesystem>
#include <utility>

#include "node/base/json_text.h"
#include "node/cli/output/progress.h"
#include "node/cli/output/terminal.h"

namespace sf::cli {
namespace {

using nlohmann::json;
using namespace std::chrono_literals;

/// Whether `object` has reached the expected state. An error if it never will.
Result<bool> HasArrived(const json& object, Until until) {
  const std::string state = TextAt(object, "state");
  if (until == Until::kDeleted) return state == "deleted";
  if (state == "created") return true;
  if (state == "initial" || state == "preflight" || state == "creating") return false;
  const std::string cause = TextAt(object, "error_message");
  return Fail(Code::kConflict, "{} is in state {}{}", TextAt(object, "name"), state,
              cause.empty() ? "" : ": " + cause);
}

/// A trusted namespace may create an instance in another one, but may not look at it afterwards.
bool IsOutOfSight(const ApiClient& client, const json& object) {
  const std::string& own = client.settings().name_space;
  return own != "system" && own != TextAt(object, "namespace");
}

/// Polls `path`, and stores the last answer in `answer`. Continues if the server does not answer
/// for a while, because its node may be restarting.
Result<void> Wait(ApiClient& client, const std::string& path, Until until, std::string& answer) {
  const Backoff waiting;
  Progress progress(client);
  while (true) {
    const json object = json::parse(answer, nullptr, false);
    if (!object.is_object()) return Fail(Code::kUnavailable, "{} does not show an object", path);
    if (TRY(HasArrived(object, until))) return {};
    if (waiting.elapsed() >= client.patience()) {
      return Fail(Code::kNotReady, "{} is still in state {} after {} s; the operation continues",
                  TextAt(object, "name"), TextAt(object, "state"), client.patience().count());
    }
    progress.Show(object);
    TRY(waiting.Pause());
    auto next = client.Call("GET", path);
    if (next) {
      answer = *std::move(next);
    } else if (next.error().code == Code::kNotFound && until == Until::kDeleted) {
      return {};
    } else if (next.error().code == Code::kNotFound && IsOutOfSight(client, object)) {
      Warn(fmt::format("{} is being made in {}; only that namespace sees when it is ready",
                       TextAt(object, "name"), TextAt(object, "namespace")));
      return {};
    } else if (next.error().code != Code::kUnavailable) {
      return tl::unexpected(std::move(next).error());
    }
  }
}

/// The first of the `asked` snapshots (by device) that is not finished in `listed`, with a name for
/// people. Null if there is none. An error if a snapshot has failed.
Result<json> FirstUnderWay(const json& asked, const json& listed) {
  for (const auto& [device, snapshot] : asked.items()) {
    const std::string blob = TextAt(snapshot, "blob_uuid");
    for (json row : listed) {
      if (TextAt(row, "blob_uuid") != blob || TextAt(row, "state") == "created") continue;
      if (TextAt(row, "state") == "initial") {
        row["name"] = "snapshot of " + device;
        return row;
      }
      return Fail(Code::kConflict, "the snapshot of {} failed: {}", device,
                  TextAt(row, "error_message"));
    }
  }
  return json();
}

/// `answer` contains the requested snapshots by device.
Result<void> WaitForSnapshots(ApiClient& client, const std::string& answer) {
  const json asked = json::parse(answer, nullptr, false);
  if (!asked.is_object() || asked.empty()) {
    return Fail(Code::kNotFound, "the instance has no such disk");
  }
  // After a rebuild, the instance's name leads to its successor. The URL is
  // sf://instance/UUID/DEVICE.
  const std::filesystem::path source = TextAt(asked.front(), "source_url");
  const std::string path =
      fmt::format("/instances/{}/snapshot", source.parent_path().filename().string());
  const Backoff waiting;
  Progress progress(client);
  while (true) {
    const auto listed = client.Ask("GET", path);
    if (!listed && listed.error().code != Code::kUnavailable) return tl::unexpected(listed.error());
    const json left = listed ? TRY(FirstUnderWay(asked, *listed)) : json::object();
    if (left.is_null()) return {};
    if (waiting.elapsed() >= client.patience()) {
      return Fail(Code::kNotReady, "the snapshot is not finished after {} s; it continues",
                  client.patience().count());
    }
    progress.Show(left);
    TRY(waiting.Pause());
  }
}

/// Waits for what a call has started: one object, or several whose UUIDs are in the answer.
Result<void> WaitForAll(ApiClient& client, const Call& call, std::string& answer) {
  if (call.until == Until::kNow || client.patience() == 0s) return {};
  if (call.until == Until::kSnapshots) return WaitForSnapshots(client, answer);
  const std::string collection(call.of.empty() ? call.path.substr(0, call.path.find('/', 1))
                                               : call.of);
  const json begun = json::parse(answer, nullptr, false);
  if (begun.is_object()) {
    return Wait(client, collection + "/" + TextAt(begun, "uuid"), call.until, answer);
  }
  for (const json& uuid : begun) {
    const std::string path = collection + "/" + (uuid.is_string() ? uuid.get<std::string>() : "");
    std::string object = TRY(client.Call("GET", path));
    TRY(Wait(client, path, call.until, object));
  }
  return {};
}

/// Replaces the UUIDs of networks and instances that `answer` refers to by their names.
std::string WithNames(ApiClient& client, const View& view, std::string answer) {
  std::vector<Column> columns = view.columns;
  for (const Part& part : view.parts) std::ranges::copy(part.columns, std::back_inserter(columns));
  for (const std::string kind : {"network", "instance"}) {
    const std::string field = fmt::format(R"("{}_uuid":)", kind);
    if (std::ranges::count(columns, "/" + kind + "_uuid", &Column::pointer) == 0 ||
        answer.find(field) == std::string::npos)
      continue;
    for (const json& object : client.Ask("GET", "/" + kind + "s").value_or(json::array())) {
      const std::string old = field + ToText(TextAt(object, "uuid"));
      for (std::size_t at = 0; (at = answer.find(old, at)) != std::string::npos; ++at)
        answer.replace(at, old.size(), field + ToText(TextAt(object, "name")));
    }
  }
  return answer;
}

/// The password that `request` has asked for. Only the first answer has it.
std::string PasswordIn(const std::string& answer, const json& request) {
  const json instance = json::parse(answer, nullptr, false);
  std::string password = TextAt(instance, "password");
  if (password.empty() && request["password"] == true) {
    Warn(fmt::format("the node has shown no password; to get one: sf instance password {}",
                     TextAt(instance, "name")));
  }
  return password;
}

void AddPassword(const std::string& password, View& view, std::string& answer) {
  json instance = json::parse(answer, nullptr, false);
  if (!instance.is_object()) return;
  instance["password"] = password;
  answer = ToText(instance);
  view.columns.push_back({"Password", "/password"});
}

}  // namespace

int ExitCodeOf(Code code) {
  switch (code) {
    case Code::kInvalid: return kExitUsage;
    case Code::kNotFound: return 3;
    case Code::kUnauthorized: return 4;
    case Code::kUnavailable: return 5;
    case Code::kNotReady: return 6;
    default: return kExitFailed;
  }
}

Result<int> Perform(ApiClient& client, const Verb& verb, const Arguments& arguments,
                    const json& body, Style style,
                    const std::function<void(const std::string&)>& print) {
  if (verb.run != nullptr) {
    const Outcome outcome = TRY(verb.run(client, arguments, style));
    print(outcome.text);
    return outcome.status;
  }
  std::string answer;
  Result<void> waited;
  json sent = body;
  if (verb.prepare != nullptr) TRY(verb.prepare(client, arguments, sent));
  Arguments known = arguments;
  std::string password;
  bool first = true;
  for (const Call& call : verb.calls) {
    const std::string path = PathOf(call, known);
    answer = TRY(client.Call(call.method, path, sent));
    if (sent.contains("password")) password = PasswordIn(answer, sent);
    waited = WaitForAll(client, call, answer);
    // No snapshot was taken, so there is none to show.
    if (!waited && call.until == Until::kSnapshots && waited.error().code == Code::kNotFound)
      return tl::unexpected(std::move(waited).error());
    if (!waited) break;
    if (std::exchange(first, false) && verb.follow != nullptr) {
      TRY(verb.follow(client, arguments, answer));
    }
    if (const json text = json::parse(answer, nullptr, false); text.is_string()) {
      known["answer"] = {text.get<std::string>()};
    }
  }
  const bool is_for_person = style.columns > 0 && style == Style::kPretty;
  if (is_for_person && verb.annotate != nullptr) {
    if (json object = json::parse(answer, nullptr, false); object.is_object()) {
      verb.annotate(client, object);
      answer = ToText(object);
    }
  }
  if (is_for_person && !style.uuids) answer = WithNames(client, verb.view, answer);
  View view = verb.view;
  if (!password.empty()) AddPassword(password, view, answer);
  print(Render(view, style, answer));
  if (!waited) return tl::unexpected(std::move(waited).error());
  return 0;
}

}  // namespace sf::cli
