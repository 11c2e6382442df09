// SPDX-License-Identifier: Apache-2.0
#include <string>

#include "node/cli/lab/yaml_reader.h"
#include "node/cli/lab/yaml_writer.h"
#include "tests/catch.h"

namespace sf::cli {
namespace {

using nlohmann::json;

/// Returns the value as JSON, or the error.
std::string ReadAs(const std::string& text, const std::string& path = "f") {
  const auto file = ParseYaml(path, text);
  return file ? file->root.dump() : file.error().message;
}

}  // namespace

TEST_CASE("ParseYaml: a broken file is refused, with the place of its cause") {
  CHECK(ReadAs("a: 1\nb: \"open\nc: 2\n") == "f:2:4: unterminated quoted string");
  CHECK(ReadAs("a: 1\n---\n# nothing\n---\nb: 2\n") ==
        "f:5:1: the file must contain only one YAML document");
  CHECK(ReadAs("{\"name\": \"lab\"},") == "f:1:16: did not find expected <document start>");
  CHECK(ReadAs("a:\n\tb: 1") ==
        "f:2:1: this line is indented with a tab, but YAML allows only spaces");
  CHECK_THAT(ReadAs("- note: \"open\n- user_data: \"#cloud-config\"\n"),
             Catch::StartsWith("f:1:9: unterminated quoted string"));
  CHECK(ReadAs("a: 1\na: 2") == "f:2:1: duplicate key a");
  CHECK(ReadAs("{\"ä\": [1, {}],\n \"b\": 2, \"ä\": 3}") == "f:2:10: duplicate key ä");
  CHECK(ReadAs("a: *b") == "f:1:4: undefined alias: no anchor &b before this point");
  CHECK(ReadAs("a: 1\nb: x\x01") == "f:2:5: control characters are not allowed");
  CHECK(ReadAs(std::string("{}\0x", 4)) == "f:1:3: control characters are not allowed");
  CHECK_THAT(ReadAs("a: {{ name }}"),
             Catch::StartsWith("f:1:5: a list or a mapping cannot be a key"));
  CHECK_THAT(ReadAs("a: !secret"), Catch::StartsWith("f:1:4: unknown tag"));
  CHECK_THAT(ReadAs("<<: common"), Catch::StartsWith("f:1:1: << expects a mapping"));
  CHECK_THAT(ReadAs("{\"a\": 1\n\"b\": 2}", "f.json"), Catch::StartsWith("f.json: line 2"));
}

TEST_CASE("ParseYaml: valid files mean what other readers take them for") {
  CHECK(ReadAs("---\n---\na: 1\n---\n") == R"({"a":1})");
  CHECK(ReadAs("a: &a\n  b: 'c\n\n   d'\n  e:\n  - 'f\n   g'") ==
        R"({"a":{"b":"c\nd","e":["f g"]}})");
  CHECK(ReadAs("# nothing") == "null");
  CHECK(ReadAs("{\t\"a\": \"\\ud83d\\ude00\"}") == R"({"a":"😀"})");
  CHECK(ReadAs("[&a {x: 1}, &b {x: 2, y: 2, z: 2}, {z: 3, <<: [*a, *b], '<<': 4}]") ==
        R"([{"x":1},{"x":2,"y":2,"z":2},{"<<":4,"x":1,"y":2,"z":3}])");
  CHECK(ReadAs("[007, 1.10, 1.5, no, true, ~, '1', !!str 2, 22:22]") ==
        R"(["007","1.10",1.5,"no",true,null,"1","2","22:22"])");
  CHECK(ReadAs("[1.10, 1.5]") == R"(["1.10",1.5])");
}

TEST_CASE("ParseYaml: depth and the bytes of aliases are limited") {
  const auto nested = [](std::size_t levels) {
    return std::string(levels, '[') + std::string(levels, ']');
  };
  CHECK(ReadAs(nested(kDeepestDocument)) == nested(kDeepestDocument));
  CHECK(ReadAs(nested(100'000)) == "f:1:33: the file is nested too deeply (more than 32 levels)");
  CHECK_THAT(ReadAs("a: &a " + nested(31) + "\nb: [*a]"),
             Catch::Contains("f:2:5: the file is nested too deeply"));

  std::string text = "a0: &a0 " + std::string(4000, 'x') + "\n";
  for (int level = 1; level < 20; ++level)
    text += fmt::format("a{0}: &a{0} [*a{1}, *a{1}, *a{1}]\n", level, level - 1);
  CHECK_THAT(ReadAs(text), Catch::EndsWith("more than 16 MiB with aliases expanded"));
}

TEST_CASE("Document: a mistake in a merged field is shown where the field stands") {
  const Document file = ParseYaml("f", "a: &a\n  size: x\nb:\n  - <<: *a\n").value();
  CHECK(file.Mistake(Document::Pointer("/b/0/size"), "bad").error().message == "f:2:3: bad");
  CHECK(file.Mistake(Document::Pointer("/b/0/other"), "bad").error().message == "f:4:5: bad");
}

TEST_CASE("ToYaml: every text comes back as it was") {
  const std::string text =
      GENERATE(as<std::string>(), "", "abc\r", "a\rb", "a\u009b31m", "a\u0085b", "no", "null", "1",
               "22:22", "<<", " a", "a\n", "a\n\n", "\n a", "a \nb", "a: b", "#", "😀");
  const json value = {{text, {text, {{"k", text}}}}, {"last", text}};
  CHECK(ParseYaml("f", ToYaml(value)).value().root == value);
}

TEST_CASE("ToYaml: writes as people do") {
  CHECK(
      ToYaml(json::parse(R"({"name": "a", "memory": "2G", "ports": [80, "22:22"], "text": "a\nb\n",
                               "dns": [{"value": "10.0.0.1", "name": "db"}]})")) ==
      "name: a\ndns:\n- {name: db, value: 10.0.0.1}\nmemory: 2G\nports: [80, \"22:22\"]\n"
      "text: |\n  a\n  b\n");
}

}  // namespace sf::cli
