// SPDX-License-Identifier: Apache-2.0
#include "node/reconcile/agents/agent_run.h"

#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace {

using namespace sf;
using nlohmann::json;
using reconcile::AgentRun;
using test::TestDirectory;

/// A run, and the packets that it has sent.
struct RunBed {
  TestDirectory directory;
  const BlobId blob{"55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03"};
  AgentOperation operation;
  std::vector<json> said;
  bool room = true;
  std::unique_ptr<AgentRun> run;

  explicit RunBed(json commands, std::string to_put = "", std::uint64_t most = 1 << 20) {
    operation.uuid = AgentOperationId("op");
    operation.commands = std::move(commands);
    REQUIRE(WriteWhole(directory / "source", to_put, Readable::kByAll, Durability::kOrdinary));
    run = std::make_unique<AgentRun>(operation,
                                     AgentRun::Files{.to_put = {{blob, directory / "source"}},
                                                     .input = to_put,
                                                     .fetched = directory / "fetched",
                                                     .most_bytes = most},
                                     std::chrono::seconds(100));
  }
  /// The packets that it sends now.
  std::vector<json> Go() {
    said.clear();
    while (run->Go(
        {[this](const json& packet) { said.push_back(packet); }, [this] { return room; }})) {
    }
    return said;
  }
  void Hear(json packet) { run->Hear(packet); }
  std::string Error() const { return run->error().value_or(""); }
};

json Execute() { return json::array({ExecuteCommand("ls /")}); }
json Fetch() { return json::array({GetFileCommand("/etc/motd")}); }

json Executed(int code, const std::string& out) {
  return {{"command", "execute-response"},
          {"unique", "op:0"},
          {"return-code", code},
          {"stdout", out},
          {"stderr", "oh"},
          {"result", code == 0}};
}
json Chunk(int offset, json bytes) {
  return {{"command", "get-file-response"},
          {"unique", "op:0"},
          {"result", true},
          {"offset", offset},
          {"encoding", "base64"},
          {"chunk", std::move(bytes)}};
}

TEST_CASE("AgentRun: a command line is executed, and its answer is the result") {
  RunBed bed(Execute());
  CHECK(bed.Go() == std::vector<json>{{{"command", "execute"},
                                       {"unique", "op:0"},
                                       {"command-line", "ls /"},
                                       {"block-for-result", true},
                                       {"max-output", 8 << 20}}});
  CHECK(bed.Go().empty());
  bed.Hear(Executed(3, "etc"));
  CHECK(bed.run->done());
  CHECK(bed.Error().empty());
  CHECK(bed.run->results() == json{{"0",
                                    {{"command-line", "ls /"},
                                     {"result", false},
                                     {"return-code", 3},
                                     {"stdout", "etc"},
                                     {"stderr", "oh"}}}});
  bed.Hear(Executed(0, "again"));
  CHECK(bed.run->results()["0"]["stdout"] == "etc");
}

TEST_CASE("AgentRun: our agent's output has any bytes, and that of a text agent may be altered") {
  RunBed bed(Execute());
  bed.Go();
  SECTION("in pieces") {
    const json piece = {{"command", "run-response"}, {"unique", "op:0"}};
    for (const json& fields : {json{{"stdout", "/w=="}}, json{{"stdout", "77+9"}},
                               json{{"return-code", 3}}, json{{"done", true}}}) {
      CHECK_FALSE(bed.run->done());
      json packet = piece;
      packet.update(fields);
      bed.Hear(packet);
    }
    const json result = bed.run->results().at("0");
    CHECK((result["stdout"] == "\xff\uFFFD"));
    CHECK(result["return-code"] == 3);
    CHECK_FALSE(result.contains("output_altered"));
  }
  SECTION("as text") {
    bed.Hear(Executed(0, "gr\uFFFDn"));
    CHECK(bed.run->results().at("0").value("output_altered", false));
  }
}

TEST_CASE("AgentRun: answers to other requests are ignored") {
  RunBed bed(Execute());
  bed.Hear(Executed(0, "before it was asked"));
  bed.Go();
  json late = Executed(0, "of another operation");
  late["unique"] = "other:0";
  bed.Hear(late);
  bed.Hear({{"command", "get-file-response"}, {"unique", "op:0"}, {"chunk", nullptr}});
  bed.Hear(json::object());
  bed.Hear({{"command", 7}});
  bed.run->Hear(Fail(Code::kCorrupt, "a packet that is no object"));
  CHECK_FALSE(bed.run->done());
  bed.Hear(Executed(0, "this"));
  CHECK(bed.run->results()["0"]["stdout"] == "this");
}

TEST_CASE("AgentRun: an invalid or too long answer is an error, and so is a complaint") {
  const auto error = [](const Result<json>& packet) {
    RunBed bed(Execute());
    bed.Go();
    bed.run->Hear(packet);
    CHECK(bed.run->done());
    return bed.Error();
  };
  json answer = Executed(0, "");
  answer.erase("return-code");
  answer["message"] = "command-line is not set";
  CHECK(error(answer) == "execute: command-line is not set");
  answer["return-code"] = "0";
  CHECK(error(answer) == "execute: command-line is not set");
  CHECK(error(json{{"command", "unknown-command"}}) == "execute: the agent gave no reason");
  CHECK(error(json{{"command", "command-error"}, {"message", std::string(5000, 'x')}}).size() <
        1100);
  CHECK(error(Fail(Code::kTooLarge, "too long")) == "execute: too long");
}

TEST_CASE("AgentRun: a file is sent in pieces while there is room, and then gets its mode") {
  std::string bytes(100'000, '\0');
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<char>(i * 7);
  RunBed bed({PutBlobCommand(BlobId("55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03"), "/tmp/x"),
              ChmodCommand("/tmp/x", "u+x")},
             bytes);
  bed.room = false;
  CHECK(bed.Go().empty());
  bed.room = true;
  const auto said = bed.Go();
  REQUIRE(said.size() == 15);
  CHECK(said[0]["stat_result"]["size"] == bytes.size());
  CHECK(said[1]["offset"] == 0);
  CHECK(said[2]["offset"] == 8192);
  CHECK(said[13]["offset"] == 98304);
  CHECK(said[14]["chunk"].is_null());
  CHECK(said[14]["offset"] == bytes.size());
  bed.Hear({{"command", "put-file-response"}, {"unique", "op:0"}, {"path", "/tmp/x"}});
  CHECK(bed.Go() ==
        std::vector<json>{
            {{"command", "chmod"}, {"unique", "op:1"}, {"path", "/tmp/x"}, {"mode", "u+x"}}});
  bed.Hear({{"command", "chmod-response"}, {"unique", "op:1"}});
  CHECK(bed.run->done());
  CHECK(bed.run->results() == json{{"0", {{"path", "/tmp/x"}}}, {"1", {{"path", "/tmp/x"}}}});
}

TEST_CASE("AgentRun: an answer before the whole file was sent is an error") {
  RunBed bed(
      json::array({PutBlobCommand(BlobId("55aa0f6c-7e0d-4f5c-9d8e-8c1b0c8a3d03"), "/tmp/x")}),
      std::string(100'000, 'x'));
  int packets = 0;
  bed.run->Go({[&](const json&) { ++packets; }, [&] { return packets < 3; }});
  bed.Hear({{"command", "put-file-response"}, {"unique", "op:0"}});
  CHECK(bed.Error() == "put-blob: the agent responded before the whole file was sent");
}

TEST_CASE("AgentRun: a file is fetched in pieces") {
  RunBed bed(Fetch());
  CHECK(bed.Go() ==
        std::vector<json>{{{"command", "get-file"}, {"unique", "op:0"}, {"path", "/etc/motd"}}});
  json head = Chunk(0, "");
  head.erase("chunk");
  bed.Hear(head);
  bed.Hear(Chunk(0, "aGVs"));
  bed.Hear(Chunk(3, "bG8="));
  CHECK_FALSE(bed.run->done());
  bed.Hear(Chunk(5, nullptr));
  CHECK(bed.run->done());
  CHECK(bed.run->has_fetched());
  CHECK(bed.run->results()["0"] == json{{"path", "/etc/motd"}, {"size", 5}});
  CHECK(ReadWhole(bed.directory / "fetched", 100).value() == "hello");
}

TEST_CASE("AgentRun: an invalid or too large file is not kept") {
  const auto error = [](const json& packet, std::uint64_t most = 100) {
    RunBed bed(Fetch(), "", most);
    bed.Go();
    bed.Hear(Chunk(0, "aGVs"));
    bed.Hear(packet);
    CHECK(bed.run->done());
    CHECK_FALSE(bed.run->has_fetched());
    return bed.Error();
  };
  CHECK(error(Chunk(0, "aGVs")) ==
        "get-file: the agent sent a chunk at the wrong offset: expected 3");
  CHECK(error(Chunk(4, "aGVs")) ==
        "get-file: the agent sent a chunk at the wrong offset: expected 3");
  CHECK(error(Chunk(3, "@")) == "get-file: the agent sent a chunk that is not base64");
  CHECK(error(Chunk(3, "aGVs"), 5) == "get-file: the file is larger than 5 bytes");
  json failed = Chunk(3, nullptr);
  failed["result"] = false;
  failed["message"] = "path does not exist";
  CHECK(error(failed) == "get-file: path does not exist");
  json nowhere = Chunk(3, "aGVs");
  nowhere.erase("offset");
  CHECK(error(nowhere) == "get-file: the agent sent a chunk at the wrong offset: expected 3");
}

TEST_CASE("AgentRun: a stopped run stays stopped") {
  RunBed bed(Execute());
  bed.Go();
  bed.run->Stop("the instance is gone");
  bed.run->Stop("for another reason");
  bed.Hear(Executed(0, "too late"));
  CHECK(bed.Error() == "execute: the instance is gone");
  CHECK(bed.run->results().empty());
  CHECK(bed.Go().empty());
}

json RunFor(std::optional<std::int64_t> seconds) {
  return json::array({RunLimitedCommand("cat", 2, seconds)});
}

json RunResponse(json fields) {
  fields.update({{"command", "run-response"}, {"unique", "op:0"}});
  return fields;
}

const json kKillOfRun = {{"command", "kill"}, {"unique", "op:0"}};

TEST_CASE("AgentRun: a command gets its input, and its output arrives in pieces") {
  RunBed bed(RunFor(std::nullopt), "hi");
  const auto said = bed.Go();
  REQUIRE(said.size() == 1);
  CHECK(said[0]["stdin"] == "aGk=");
  CHECK(said[0]["timeout"] == 100);
  bed.Hear(RunResponse({{"stdout", "aGVs"}}));
  bed.Hear(RunResponse({{"return-code", 0}, {"killed", false}}));
  bed.Hear(RunResponse({{"stdout", "bG8="}}));
  CHECK_FALSE(bed.run->done());
  bed.Hear(RunResponse({{"done", true}}));
  CHECK(bed.run->results()["0"] == json{{"command-line", "cat"},
                                        {"result", true},
                                        {"return-code", 0},
                                        {"timed_out", false},
                                        {"stdout", "hello"},
                                        {"stdout_truncated", false},
                                        {"stderr", ""},
                                        {"stderr_truncated", false}});
  CHECK_FALSE(bed.run->TakeKill());
}

TEST_CASE("AgentRun: the time limit holds if the agent ignores it, or reads nothing") {
  using namespace std::chrono_literals;
  const bool reads = GENERATE(true, false);
  RunBed bed(RunFor(5));
  bed.room = reads;
  bed.Go();
  bed.Hear(RunResponse({{"stdout", "aGk="}}));
  bed.run->Tick(4s);
  CHECK_FALSE(bed.run->TakeKill());
  bed.run->Tick(5s);
  CHECK((bed.run->TakeKill() == std::optional(kKillOfRun)) == reads);
  CHECK_FALSE(bed.run->TakeKill());
  CHECK_FALSE(bed.run->done());
  bed.run->Tick(15s);
  const json& result = bed.run->results().at("0");
  CHECK(result["timed_out"] == true);
  CHECK(result["return-code"].is_null());
  CHECK(result["stdout"] == (reads ? "hi" : ""));
  CHECK(result["stdout_truncated"] == true);
}

TEST_CASE("AgentRun: the node cuts the output that an agent does not") {
  RunBed bed(RunFor(5));
  bed.Go();
  const json zeros = RunResponse({{"stderr", std::string(std::size_t{4} << 20, 'A')}});
  for (int packet = 0; packet < 3; ++packet) bed.Hear(zeros);
  bed.Hear(RunResponse({{"return-code", 7}, {"done", true}}));
  const json& result = bed.run->results().at("0");
  CHECK(result["stderr"].get_ref<const std::string&>().size() == std::size_t{8} << 20);
  CHECK(result["stderr_truncated"] == true);
  CHECK(result["return-code"] == 7);
}

TEST_CASE("AgentRun: a command keeps its exit status if only its output is late") {
  RunBed bed(RunFor(5));
  bed.Go();
  bed.Hear(RunResponse({{"return-code", 3}}));
  bed.run->Tick(std::chrono::seconds(15));
  const json& result = bed.run->results().at("0");
  CHECK(result["return-code"] == 3);
  CHECK(result["timed_out"] == false);
  CHECK(result["stdout_truncated"] == true);
}

TEST_CASE("AgentRun: a stopped command is killed, unless it has never started") {
  RunBed stopped(RunFor(5));
  stopped.Go();
  stopped.run->Stop("it was deleted");
  CHECK(stopped.run->TakeKill().value() == kKillOfRun);

  RunBed older(RunFor(5));
  older.Go();
  older.Hear({{"command", "unknown-command"}, {"message", "run is unknown"}});
  CHECK(older.Error().starts_with("run: the agent in this guest is too old"));
  CHECK_FALSE(older.run->TakeKill());

  RunBed endless(RunFor(101));
  CHECK(endless.Go().empty());
  CHECK(endless.Error() ==
        "run: the time limit of 101 s exceeds the node's AGENT_DEADLINE of 100 s");
  CHECK_FALSE(endless.run->TakeKill());
}

TEST_CASE("IsSymbolicMode: accepts the same modes as chmod(1)") {
  for (const char* good : {"u+x", "ugo+rx", "+x", "a=", "u=rwx,g=rx,o=", "u+r-w", "g=u", "+"}) {
    CAPTURE(good);
    CHECK(IsSymbolicMode(good));
  }
  for (const char* bad : {"", "x", "u", "u+x,", ",u+x", "u+z", "u+x;rm", "u+x g", "644", "u*x"}) {
    CAPTURE(bad);
    CHECK_FALSE(IsSymbolicMode(bad));
  }
}

}  // namespace
