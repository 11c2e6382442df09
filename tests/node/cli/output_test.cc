// SPDX-License-Identifier: Apache-2.0
#include "node/cli/output/output.h"

#include "node/cli/output/progress.h"
#include "node/types/event.h"
#include "node/types/instance_view.h"
#include "node/types/namespace.h"
#include "node/types/node.h"
#include "tests/catch.h"

namespace sf::cli {
namespace {

using nlohmann::json;

const View kTable = Table({{"NAME", &InstanceView::name},
                           {"CPUS", &InstanceView::cpus},
                           {"SEEN", &NodeView::lastseen, Format::kTime},
                           {"ADDRESSES", &InstanceView::interfaces, Format::kAddresses}});
const json kObjects = {
    {{"name", "web1"},
     {"cpus", 2},
     {"lastseen", 1700000000.5},
     {"interfaces", {{{"ipv4", "10.0.0.2"}, {"floating", "192.0.2.3"}}, {{"ipv4", nullptr}}}}},
    {{"name", "größer, \"so\""}, {"interfaces", json::array()}}};

TEST_CASE("DurationInWords: it has at most two units, and is rounded to the smaller one") {
  CHECK(DurationInWords(-5) == "0 s");
  CHECK(DurationInWords(59) == "59 s");
  CHECK(DurationInWords(89) == "1 min");
  CHECK(DurationInWords(9000) == "2 h 30 min");
  CHECK(DurationInWords(10799) == "3 h");
  CHECK(DurationInWords(86399) == "1 d");
  CHECK(DurationInWords(97300) == "1 d 3 h");
}

TEST_CASE("Output: tables are aligned by characters, and have no trailing blanks") {
  CHECK(Render(kTable, Style::kPretty, kObjects.dump()) ==
        "NAME          CPUS  SEEN                 ADDRESSES\n"
        "web1          2     2023-11-14 22:13:20  10.0.0.2 (192.0.2.3), -\n"
        "größer, \"so\"  -     -                    -\n");
  CHECK(Render(kTable, Style::kPretty, "[]") == "NAME  CPUS  SEEN  ADDRESSES\n");
}

TEST_CASE("Output: for scripts, columns have the API's names, and commas are quoted") {
  CHECK(Render(kTable, Style::kSimple, kObjects.dump()) ==
        "name,cpus,lastseen,interfaces\n"
        "web1,2,2023-11-14 22:13:20,\"10.0.0.2 (192.0.2.3), -\"\n"
        "\"größer, \"\"so\"\"\",-,-,-\n");
}

TEST_CASE("Output: on a terminal, names replace UUIDs, and only the last column is wrapped") {
  const View view = Table({{"UUID", &InstanceView::uuid},
                           {"NAME", &InstanceView::name},
                           {"MESSAGE", &EventView::message}});
  const json objects = {
      {{"uuid", "u1"}, {"name", "web1"}, {"message", "größer als der Rand hier"}}};
  Style terminal = Style::kPretty;
  terminal.columns = 26;
  CHECK(Render(view, terminal, objects.dump()) ==
        "NAME  MESSAGE\n"
        "web1  größer als der Rand\n"
        "      hier\n");
  terminal.uuids = true;
  terminal.columns = 80;
  CHECK(Render(view, terminal, objects.dump()) ==
        "NAME  MESSAGE                   UUID\n"
        "web1  größer als der Rand hier  u1\n");
  Style json_style = Style::kJson;
  json_style.columns = 80;
  CHECK(Render(view, json_style, R"({"b":1})") == "{\n  \"b\": 1\n}\n");
}

TEST_CASE("Output: an object is shown in lines, with its lists below") {
  const View view = Record(
      {{"Name", &InstanceView::name},
       {"Video", {&InstanceView::video, &VideoSpec::model}},
       {"Keys", &NamespaceView::keys}},
      {{"Disks", &InstanceView::disks, {{"SIZE", &DiskSpec::size_gb}, {"BASE", &DiskSpec::base}}}});
  const std::string answer = R"({"name": "web1", "video": {"model": "qxl"}, "keys": ["a", "b"],
                                 "disks": [{"size": 8, "base": null}]})";
  CHECK(Render(view, Style::kPretty, answer) ==
        "Name:   web1\n"
        "Video:  qxl\n"
        "Keys:   a,b\n"
        "\n"
        "Disks\n"
        "SIZE  BASE\n"
        "8     -\n");
  CHECK(Render(view, Style::kSimple, answer) ==
        "name:web1\nvideo/model:qxl\nkeys:a,b\n\nsize,base\n8,-\n");
}

TEST_CASE("Output: --json prints exactly the server's text") {
  CHECK(Render(kTable, Style::kJson, R"({"b":1,  "a":2})") == "{\"b\":1,  \"a\":2}\n");
  CHECK(Render(Nothing(), Style::kJson, "null\n") == "null\n");
}

TEST_CASE("Output: an answer without known names is JSON in every style") {
  CHECK(Render(Json(), Style::kPretty, "{}") == "{}\n");
  CHECK(Render(Json(), Style::kSimple, R"({"a":1})") == "{\"a\":1}\n");
  Style terminal = Style::kPretty;
  terminal.columns = 80;
  CHECK(Render(Json(), terminal, R"({"a":1})") == "{\n  \"a\": 1\n}\n");
}

TEST_CASE("Output: text from others cannot move the cursor") {
  const json name = {{{"name", "\x1b[2Jgone\n"}}};
  CHECK(Render(Table({{"NAME", &InstanceView::name}}), Style::kPretty, name.dump()) ==
        "NAME\n [2Jgone \n");
}

TEST_CASE("Output: raw text is not changed, and lists are shown in lines") {
  CHECK(Render(RawText(), Style::kPretty, "42") == "42");
  CHECK(Render(Lines(), Style::kPretty, R"({"stdout": ["a", "b"], "stderr": [""]})") == "a\nb\n");
  CHECK(Render(Lines(), Style::kPretty, R"(["u1"])") == "u1\n");
  CHECK(Render(Lines(), Style::kPretty, R"("192.0.2.7")") == "192.0.2.7\n");
  CHECK(Render(Nothing(), Style::kPretty, "null").empty());
}

TEST_CASE("Output: an unexpected answer is no exception") {
  for (const char* const answer : {"", "null", "7", "<html>", "{}", "[7]"}) {
    CHECK_NOTHROW(Render(kTable, Style::kPretty, answer));
    CHECK_NOTHROW(Render(Record({{"Name", &InstanceView::name}}), Style::kPretty, answer));
  }
}

TEST_CASE("Progress: shows the bytes of the images for which an instance waits") {
  InstanceView instance;
  instance.disk_spec = {{.base = "http://h/a"}, {}};
  const auto artifact = [](const char* url, ArtifactState state, int mib, int of) {
    return ArtifactView{.source_url = url, .state = state, .progress = {mib << 20, of << 20}};
  };
  CHECK(DescribeImages(instance, {artifact("http://h/a", ArtifactState::kInitial, 12, 30),
                                  artifact("http://h/b", ArtifactState::kInitial, 1, 2)}) ==
        "  image 12 of 30 MiB");
  CHECK(DescribeImages(instance, {artifact("http://h/a", ArtifactState::kInitial, 12, 0)}) ==
        "  image 12 MiB");
  CHECK(
      DescribeImages(instance, {artifact("http://h/a", ArtifactState::kCreated, 30, 30)}).empty());
}

TEST_CASE("Output: no character of a user's text steers the terminal") {
  const json object = json::parse(R"({"name": "a\u009b2J\u202eb\u2066é"})");
  Style terminal = Style::kPretty;
  terminal.columns = 80;
  CHECK(Render(Record({{"Name", &InstanceView::name}}), terminal, object.dump()) ==
        "Name:  a 2J b é\n");
  terminal.kind = Style::kJson;
  const std::string shown = Render(Json(), terminal, object.dump());
  CHECK(shown.contains(R"(a\u009b2J\u202eb\u2066é)"));
  CHECK(json::parse(shown) == object);
}

TEST_CASE("Output: the columns of a growing table keep their places") {
  GrowingTable table({{"NAME", &InstanceView::name}, {"CPUS", &InstanceView::cpus}}, {6});
  CHECK(table.Render(Style::kPretty, json::array()) == "NAME    CPUS\n");
  CHECK(table.Render(Style::kPretty, {{{"name", "a"}, {"cpus", 1}}}) == "a       1\n");
  CHECK(table.Render(Style::kPretty, {{{"name", "longer-one"}, {"cpus", 2}}}) == "longer-one  2\n");
  CHECK(table.Render(Style::kPretty, {{{"name", "b"}, {"cpus", 3}}}) == "b           3\n");
  CHECK(table.Render(Style::kPretty, json::array()).empty());
}

TEST_CASE("Output: a Japanese name does not shift its row") {
  const auto row = [](const char* name) {
    return Cells{{"NAME", std::string(name)}, {"STATE", std::string("up")}};
  };
  CHECK(RenderTable(row(""), {row("\u65e5\u672c\u8a9e"), row("front")}, Style::kPretty) ==
        "NAME    STATE\n"
        "\u65e5\u672c\u8a9e  up\n"
        "front   up\n");
}

}  // namespace
}  // namespace sf::cli
