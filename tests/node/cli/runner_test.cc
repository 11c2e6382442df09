// SPDX-License-Identifier: Apache-2.0
#include "node/cli/runner.h"

#include <algorithm>

#include <future>
#include "node/base/release.h"
#include "node/cli/output/exit_status.h"
#include "node/cli/verbs/instance_waits.h"
#include "node/types/endpoints/instances.h"
#include "tests/catch.h"
#include "tests/images/bad_server.h"
#include "tests/waiting.h"

namespace sf::cli {
namespace {

using Catch::Matchers::Contains;
using nlohmann::json;
using namespace std::chrono_literals;

const json kToken = {{"access_token", "T"}, {"release", "99.0.0"}};

endpoints::Endpoint<endpoints::Empty, void> At(std::string_view method, std::string_view path) {
  return {{.method = method, .path = path}};
}

/// A server whose /auth returns a token, and a client for it.
struct Session {
  test::BadServer server;

  Session() { server.Put("/auth", {.body = kToken.dump()}); }
  ApiClient Client(std::chrono::seconds patience = 0s) const {
    return ApiClient({.url = server.Url(""), .name_space = "n", .key = "k", .patience = patience});
  }
  Error Refused(const std::string& path) const {
    auto answer = Client().Call(At("GET", path));
    REQUIRE(!answer);
    return answer.error();
  }
};

test::Page Refusal(int status, const std::string& text) {
  return {.body = json{{"error", text}, {"status", status}}.dump(), .status = status};
}

TEST_CASE("ApiClient: every refusal has its exit status and the server's message") {
  Session session;
  const std::pair<int, int> expected[] = {{400, 1}, {401, 4}, {403, 1}, {404, 3}, {406, 6},
                                          {409, 1}, {500, 1}, {503, 5}, {507, 1}};
  for (const auto& [status, exit_code] : expected) {
    session.server.Put("/x", Refusal(status, "the cause"));
    const Error error = session.Refused("/x");
    INFO(status);
    CHECK(ExitCodeOf(error.code) == exit_code);
    CHECK(error.message == "the cause");
  }
}

TEST_CASE("ApiClient: an answer that is not from the API is reported as such") {
  Session session;
  session.server.Put("/page", {.body = "<html>", .status = 500});
  CHECK_THAT(session.Refused("/page").message, Contains("returned HTTP 500: <html>"));
  session.server.Put("/moved", {.status = 301, .headers = {{"Location", "https://there"}}});
  CHECK_THAT(session.Refused("/moved").message, Contains("redirects (HTTP 301) to https://there"));
  session.server.Put("/auth", {.body = "hello"});
  CHECK_THAT(session.Refused("/x").message, Contains("not a Shaken Fist API"));
  session.server.Stop();
  CHECK(ExitCodeOf(session.Refused("/x").code) == 5);
}

TEST_CASE("ApiClient: a refused login has exit status 4, and nothing else is requested") {
  Session session;
  session.server.Put("/auth", Refusal(404, "namespace n not found"));
  const Error error = session.Refused("/instances");
  CHECK(ExitCodeOf(error.code) == 4);
  CHECK(session.server.Requests("/instances").empty());
}

TEST_CASE("ApiClient: changes go only to nodes of its release or a later one") {
  Session older;
  Session upgraded;
  older.server.Put("/auth", {.body = R"({"access_token": "T"})"});
  upgraded.server.Put(
      "/auth", {.body = json{{"access_token", "T"}, {"release", ThisVersion() + "+g0"}}.dump()});
  for (Session* node : {&older, &upgraded}) node->server.Put("/x", {.body = "[]"});

  CHECK(older.Client().Call(At("GET", "/x")));
  CHECK_THAT(older.Client().Call(At("POST", "/x")).error().message,
             Contains("get the cluster's own sf"));
  ApiClient both({.url = older.server.Url(""),
                  .name_space = "n",
                  .key = "k",
                  .others = {upgraded.server.Url("")}});
  CHECK(both.Call(At("DELETE", "/x")));
  CHECK(older.server.Requests("/x").size() == 1);
  CHECK(upgraded.server.Requests("/x").size() == 1);
}

TEST_CASE("ApiClient: an expired token is replaced once") {
  Session session;
  session.server.Put("/old", {.body = "[]"});
  ApiClient client = session.Client();
  REQUIRE(client.Call(At("GET", "/old")));
  CHECK_THAT(session.server.Requests("/old").at(0), Contains("Authorization: Bearer T"));
  session.server.Put("/old", Refusal(401, "the token has expired"));
  session.server.Put("/auth", {.body = json{{"access_token", "U"}, {"release", "99.0.0"}}.dump()});
  CHECK(ExitCodeOf(client.Call(At("GET", "/old")).error().code) == 4);
  CHECK(session.server.Requests("/auth").size() == 2);
  REQUIRE(session.server.Requests("/old").size() == 3);
  CHECK_THAT(session.server.Requests("/old").at(2), Contains("Authorization: Bearer U"));
}

TEST_CASE("ApiClient: a call that is too early is repeated for a limited time") {
  Session session;
  session.server.Put("/x", Refusal(406, "not yet"));
  CHECK(ExitCodeOf(session.Client(1s).Call(At("POST", "/x")).error().code) == 6);
  CHECK(session.server.Requests("/x").size() <= 2);

  session.server.Put("/y", Refusal(406, "not yet"));
  ApiClient patient = session.Client(test::kDeadline);
  auto called =
      std::async(std::launch::async, [&] { return patient.Call(At("POST", "/y")).has_value(); });
  CHECK(test::Eventually([&] { return session.server.Requests("/y").size() >= 2; }));
  session.server.Put("/y", {.body = "null"});
  CHECK(called.get());
}

TEST_CASE("ApiClient: a blob arrives in pieces, and an error is not taken for its data") {
  Session session;
  session.server.Put("/blobs/blob/data", {.body = std::string(100'000, 'x')});
  session.server.Put("/blobs/gone/data", Refusal(404, "blob not found"));
  ApiClient client = session.Client();
  std::size_t count = 0;
  const auto sink = [&](std::string_view bytes) -> Result<void> {
    count += bytes.size();
    return {};
  };
  REQUIRE(client.Fetch("blob", sink));
  CHECK(count == 100'000);
  const auto gone = client.Fetch("gone", sink);
  REQUIRE_FALSE(gone);
  CHECK(gone.error().message == "blob not found");
  CHECK(ExitCodeOf(gone.error().code) == 3);
  CHECK(count == 100'000);
}

TEST_CASE(
    "ApiClient: an answer of another type names its field, and unknown fields stay in the text") {
  Session session;
  ApiClient client = session.Client();
  const std::string newer = R"({"name": "web1", "colour": "red"})";
  session.server.Put("/instances/web1", {.body = newer});
  std::string text;
  CHECK(client.Call(endpoints::kGetInstance, {"web1"}, {}, {.text = &text}).value().name == "web1");
  CHECK(text == newer);

  session.server.Put("/instances/web1", {.body = R"({"disks": [{"size": []}]})"});
  const auto wrong = client.Call(endpoints::kGetInstance, {"web1"});
  REQUIRE_FALSE(wrong);
  CHECK(ExitCodeOf(wrong.error().code) == 5);
  CHECK_THAT(wrong.error().message, Contains("disks[0].size is not a whole number"));
}

/// Runs `instance create` with a server whose GET returns `shown`. Returns what was printed.
Result<std::string> Create(Session& session, const json& shown, std::chrono::seconds patience) {
  session.server.Put("/instances", {.body = R"({"uuid":"u","name":"web1","state":"initial"})"});
  session.server.Put("/instances/u", {.body = shown.dump()});
  const Verb verb = Waiting<&AwaitCreation>(MakeVerb("create", endpoints::kCreateInstance, "", "",
                                                     Record({{"State", &InstanceView::state}})));
  ApiClient client = session.Client(patience);
  std::string printed;
  const auto done = Execute(client, MakeCommand(verb, {}).value(), Style::kPretty,
                            [&](const std::string& text) { printed = text; });
  if (!done) {
    return Fail(done.error().code, "{}{}", printed, done.error().message);
  }
  return printed;
}

TEST_CASE("Execute: waits until the object is created, and shows its last state") {
  Session session;
  const auto created = Create(session, {{"name", "web1"}, {"state", "created"}}, test::kDeadline);
  REQUIRE(created);
  CHECK(*created == "State:  created\n");

  const auto failed =
      Create(session, {{"name", "web1"}, {"state", "error"}, {"error_message", "no disk"}},
             test::kDeadline);
  CHECK(failed.error().message == "State:  error\nweb1 is in state error: no disk");
  CHECK(ExitCodeOf(failed.error().code) == 1);

  const auto slow = Create(session, {{"name", "web1"}, {"state", "creating"}}, 1s);
  CHECK_THAT(slow.error().message, Contains("still in state creating after 1 s"));
  CHECK(ExitCodeOf(slow.error().code) == 6);

  CHECK(*Create(session, {{"state", "created"}}, 0s) == "State:  initial\n");
}

Command Stop(const std::vector<std::string>& names) {
  return MakeCommand(*FindVerb(*FindNoun("instance"), "stop"), {{"instance", names}}).value();
}

TEST_CASE("Execute: asks all guests to shut down before it waits for any") {
  Session session;
  for (const std::string name : {"a", "b"}) {
    session.server.Put("/instances/" + name + "/poweroffsoft", {.body = "null"});
    session.server.Put("/instances/" + name, {.body = R"({"power_state":"off"})"});
  }
  ApiClient client = session.Client(test::kDeadline);
  std::string printed;
  const auto print = [&](const std::string& text) {
    CHECK(session.server.Requests("/instances/b/poweroffsoft").size() == 1);
    printed += text;
  };
  CHECK(Execute(client, Stop({"a", "b"}), Style::kPretty, print).value() == 0);
  CHECK(printed == "a: done\nb: done\n");
}

TEST_CASE("Execute: the error for a guest that does not shut down says what to do") {
  Session session;
  session.server.Put("/instances/web1/poweroffsoft", {.body = "null"});
  session.server.Put("/instances/web1", {.body = R"({"name":"web1","power_state":"on"})"});
  ApiClient client = session.Client(1s);
  const auto done = Execute(client, Stop({"web1"}), Style::kPretty, [](const std::string&) {});
  REQUIRE_FALSE(done);
  CHECK(ExitCodeOf(done.error().code) == 6);
  CHECK_THAT(done.error().message, Contains("web1 is still on after 1 s"));
  CHECK_THAT(done.error().message, Contains("sf instance poweroff web1"));
}

}  // namespace
}  // namespace sf::cli
