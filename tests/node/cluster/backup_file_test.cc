// SPDX-License-Identifier: Apache-2.0
#include "node/cluster/backup_file.h"

#include <memory>
#include <vector>

#include "tests/catch.h"

namespace sf {
namespace {

using Catch::Matchers::Contains;
using nlohmann::json;

struct Close {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using StdioFile = std::unique_ptr<std::FILE, Close>;

const std::vector<json> kParts = {
    {{"table", "cluster"}, {"columns", {"name", "value"}}},
    {"id", "c1"},
    {"motd", nullptr},
    {{"table", "nodes"}, {"columns", {"name"}}},
    {"n\U0001F600\n\"1\"\x01"},
};

StdioFile FileOf(const std::string& text) {
  StdioFile file(std::tmpfile());
  REQUIRE(file);
  std::fwrite(text.data(), 1, text.size(), file.get());
  std::rewind(file.get());
  return file;
}

std::string Written(const std::vector<json>& parts = kParts) {
  const StdioFile file(std::tmpfile());
  BackupWriter writer(file.get());
  REQUIRE(writer.Begin({18, "c1", "0.1.0", "2026-03-01T03:12:44Z"}));
  for (const json& part : parts) REQUIRE(writer.Add(part));
  REQUIRE(writer.End());
  std::string text(static_cast<std::size_t>(std::ftell(file.get())), '\0');
  std::rewind(file.get());
  REQUIRE(std::fread(text.data(), 1, text.size(), file.get()) == text.size());
  return text;
}

std::string ErrorOf(const std::string& text) {
  const auto checked = CheckBackup(FileOf(text).get());
  if (checked) return "no error";
  CHECK(checked.error().code == Code::kCorrupt);
  return checked.error().message;
}

TEST_CASE("Backup: a backup can be checked, and then read part by part") {
  const StdioFile file = FileOf(Written());
  const auto checked = CheckBackup(file.get());
  REQUIRE(checked);
  CHECK(checked->schema == 18);
  CHECK(checked->cluster_id == "c1");
  CHECK(checked->release == "0.1.0");
  CHECK(checked->taken_at == "2026-03-01T03:12:44Z");

  BackupReader reader(file.get());
  REQUIRE(reader.Begin());
  for (const json& part : kParts) CHECK(reader.Next().value() == part);
  CHECK_FALSE(reader.Next().value());
}

TEST_CASE("Backup: steps that the head does not count are found in the rows") {
  const std::vector<json> parts = {
      {{"table", "schema_steps"}, {"columns", json::array({"step", "applied_at"})}},
      json::array({"25", "1.5"}),
      json::array({"26", "2.5"}),
      {{"table", "uploads"}, {"columns", json::array({"size"})}},
      json::array({"99"})};
  CHECK(CheckBackup(FileOf(Written(parts)).get()).value().schema == 26);
}

TEST_CASE("Backup: a truncated backup is refused") {
  const std::string text = Written();
  for (std::size_t size = 0; size < text.size(); ++size) {
    CAPTURE(size);
    CHECK(ErrorOf(text.substr(0, size)) != "no error");
  }
  CHECK(ErrorOf(text) == "no error");
}

TEST_CASE("Backup: a backup with a changed byte is refused") {
  const std::string text = Written();
  for (std::size_t at = 0; at < text.size(); ++at) {
    std::string changed = text;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    CAPTURE(at, changed);
    CHECK(ErrorOf(changed) != "no error");
  }
}

TEST_CASE("Backup: missing, repeated and additional lines are found") {
  const std::string text = Written();
  const std::size_t second = text.find("[\"motd\"");
  const std::size_t third = text.find('\n', second) + 1;
  CHECK_THAT(ErrorOf(text.substr(0, second) + text.substr(third)), Contains("lines are missing"));
  CHECK_THAT(ErrorOf(text.substr(0, third) + text.substr(second)), Contains("lines are missing"));
  CHECK_THAT(ErrorOf(text + "\n"), Contains("unexpected data after the end"));
  CHECK_THAT(ErrorOf(text + text), Contains("unexpected data after the end"));
}

TEST_CASE("Backup: the error for other files and formats says so") {
  for (const char* text :
       {"", "\n", "[]\n", "{}\n", "-- MariaDB dump 10.19\n", "{\"format\": 1}\n"}) {
    CHECK(ErrorOf(text) == "not a Shaken Fist backup");
  }
  CHECK(ErrorOf("{\"format\":\"shakenfist backup\",\"version\":2}\n") ==
        "unsupported backup format version 2: expected 1");
}

// A forged backup can have a correct checksum, and names go into SQL unquoted.
TEST_CASE("Backup: invalid tables and rows are refused") {
  const json table = {{"table", "t"}, {"columns", {"a", "b"}}};
  const std::vector<std::vector<json>> wrong = {
      {{"a", "b"}},
      {table, {"a"}},
      {table, {"a", 1}},
      {table, {"a", "b", "c"}},
      {table, "a"},
      {{{"table", "t`; DROP TABLE nodes"}, {"columns", {"a"}}}},
      {{{"table", "t"}, {"columns", {"a) VALUES (1"}}}},
      {{{"table", "t"}, {"columns", json::array()}}},
      {{{"table", "t"}}},
      {json::object()},
  };
  for (const auto& parts : wrong) {
    CAPTURE(json(parts).dump());
    CHECK_THAT(ErrorOf(Written(parts)), Contains("invalid table"));
  }
}

}  // namespace
}  // namespace sf
