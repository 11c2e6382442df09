// SPDX-License-Identifier: Apache-2.0
#include "compute/console.h"

#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "tests/catch.h"

namespace {

namespace fs = std::filesystem;
using namespace sf::compute;

/// A console's log with two files that virtlogd has rotated. Higher numbers are older.
class RotatedLog {
 public:
  RotatedLog() {
    REQUIRE(mkdtemp(folder_.data()) != nullptr);
    Write("", "new");
    Write(".0", "older");
    Write(".1", "oldest");
  }
  ~RotatedLog() { fs::remove_all(folder_); }
  RotatedLog(const RotatedLog&) = delete;
  RotatedLog& operator=(const RotatedLog&) = delete;

  fs::path path() const { return fs::path(folder_) / "console.log"; }
  void Write(const std::string& suffix, const std::string& text) const {
    std::ofstream(path().string() + suffix) << text;
  }

 private:
  std::string folder_ = (fs::temp_directory_path() / "sf-console-XXXXXX").string();
};

TEST_CASE("MarkConsoleStart: the mark holds until the log is replaced") {
  const RotatedLog log;
  CHECK_FALSE(ConsoleBytesSinceStart(log.path()));
  REQUIRE(MarkConsoleStart(log.path()));
  std::ofstream(log.path(), std::ios::app) << "boot";
  CHECK(ConsoleBytesSinceStart(log.path()) == 4);
  ConsoleTail tail(log.path());
  CHECK(tail.ReadBeforeStart() == "new");
  CHECK(tail.Read() == "boot");
  REQUIRE(TruncateConsole(log.path()));
  log.Write("", "other text");
  CHECK_FALSE(ConsoleBytesSinceStart(log.path()));
}

}  // namespace

TEST_CASE("Console: the tail includes rotated files") {
  const RotatedLog log;
  CHECK(ReadConsole(log.path(), 0).value().empty());
  CHECK(ReadConsole(log.path(), 2).value() == "ew");
  CHECK(ReadConsole(log.path(), 3).value() == "new");
  CHECK(ReadConsole(log.path(), 5).value() == "ernew");
  CHECK(ReadConsole(log.path(), 10).value() == "stoldernew");
  CHECK(ReadConsole(log.path(), 10240).value() == "oldestoldernew");
  CHECK(ReadConsole(log.path(), -1).value() == "oldestoldernew");
}

TEST_CASE("Console: one read returns at most the maximum") {
  const RotatedLog log;
  log.Write("", std::string(kMaxConsoleRead + 5, 'x'));
  CHECK(ReadConsole(log.path(), -1)->size() == kMaxConsoleRead);
  CHECK(ReadConsole(log.path(), kMaxConsoleRead + 1)->size() == kMaxConsoleRead);
}

TEST_CASE("Console: the console of a guest that was never started is empty") {
  CHECK(ReadConsole("/nonexistent/console.log", -1).value().empty());
  CHECK(TruncateConsole("/nonexistent/console.log"));
}

TEST_CASE("Console: truncating also deletes rotated files, and a writer can continue") {
  const RotatedLog log;
  std::ofstream writer(log.path(), std::ios::app);
  CHECK(TruncateConsole(log.path()));
  CHECK(ReadConsole(log.path(), -1).value().empty());
  writer << "after" << std::flush;
  CHECK(ReadConsole(log.path(), -1).value() == "after");
}
