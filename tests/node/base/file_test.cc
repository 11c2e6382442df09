// SPDX-License-Identifier: Apache-2.0
#include "node/base/file.h"
#include "tests/catch.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <thread>

namespace sf {
namespace {

namespace fs = std::filesystem;

struct Folder {
  Folder() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~Folder() { fs::remove_all(path); }
  fs::path operator/(const char* name) const { return fs::path(path) / name; }
  auto Count() const { return std::distance(fs::directory_iterator(path), {}); }

  std::string path = "/tmp/sf-file.XXXXXX";
};

int ModeOf(const fs::path& path) {
  return static_cast<int>(fs::status(path).permissions() & fs::perms::mask);
}

Result<void> Write(const fs::path& path, std::string_view text) {
  return WriteWhole(path, text, Readable::kByOwner, Durability::kLasting);
}

}  // namespace

TEST_CASE("File: a written file can be read back, and has the right mode") {
  const Folder folder;
  const fs::path path = folder / "file";
  CHECK(ReadWhole(path).error().code == Code::kNotFound);
  const mode_t umask_before = ::umask(0077);
  for (const auto durability : {Durability::kOrdinary, Durability::kLasting}) {
    for (const std::string& text :
         {std::string("first"), std::string(), std::string(100'000, 'x')}) {
      REQUIRE(WriteWhole(path, text, Readable::kByOwner, durability));
      CHECK(ReadWhole(path).value() == text);
      CHECK(ModeOf(path) == 0600);
      REQUIRE(WriteWhole(path, text, Readable::kByAll, durability));
      CHECK(ModeOf(path) == 0644);
    }
  }
  ::umask(umask_before);
  CHECK(folder.Count() == 1);
}

TEST_CASE("File: flushing a directory follows no link, and waits for no pipe") {
  const Folder folder;
  fs::create_directories(folder / "from/inner");
  REQUIRE(Write(folder / "from/inner/file", "kept"));
  fs::create_directory_symlink("..", folder / "from/loop");
  fs::create_symlink("missing", folder / "from/dangling");
  REQUIRE(::mkfifo((folder / "from/pipe").c_str(), 0600) == 0);
  CHECK(FlushToDisk(folder / "from"));
  REQUIRE(ReplaceFile(folder / "from", folder / "to", Durability::kLasting));
  CHECK(ReadWhole(folder / "to/inner/file").value() == "kept");
}

TEST_CASE("File: if writing fails, the old file stays") {
  const Folder folder;
  REQUIRE(Write(folder / "file", "old"));
  const auto fill = [](File& file) -> Result<void> {
    TRY(file.WriteAt(0, "half"));
    return Fail(Code::kInternal, "given up");
  };
  const auto failed = WriteWhole(folder / "file", fill, Readable::kByOwner, Durability::kLasting);
  CHECK(failed.error().message == "given up");
  CHECK(ReadWhole(folder / "file").value() == "old");
  CHECK(folder.Count() == 1);
}

TEST_CASE("File: an error names the file and the cause") {
  const Folder folder;
  const fs::path path = folder / "missing" / "file";
  CHECK(ReadWhole(path).error().message ==
        "cannot read " + path.string() + ": No such file or directory");
  CHECK(Write(path, "text").error().message ==
        "cannot create " + path.string() + ".partial: No such file or directory");
}

TEST_CASE("File: reading a file above the limit is an error") {
  const Folder folder;
  REQUIRE(Write(folder / "file", "12345"));
  CHECK(ReadWhole(folder / "file", 5).value() == "12345");
  const Error error = ReadWhole(folder / "file", 4).error();
  CHECK(error.code == Code::kTooLarge);
  CHECK(error.message == (folder / "file").string() + " is larger than 4 bytes");
  CHECK(ReadWhole("/dev/zero", 100'000).error().code == Code::kTooLarge);
}

// For example `--userdata <(make-it)`, or a certificate that certbot links to the newest one.
TEST_CASE("File: links, pipes and files in /proc can be read") {
  const Folder folder;
  REQUIRE(Write(folder / "file", "text"));
  fs::create_symlink(folder / "file", folder / "link");
  CHECK(ReadWhole(folder / "link").value() == "text");
  CHECK_FALSE(ReadWhole("/proc/self/stat").value().empty());

  REQUIRE(::mkfifo((folder / "pipe").c_str(), 0600) == 0);
  std::thread writer([&] { std::ofstream(folder / "pipe") << "through a pipe"; });
  CHECK(ReadWhole(folder / "pipe").value() == "through a pipe");
  writer.join();
}

TEST_CASE("File: a secret to which others have access is refused") {
  const Folder folder;
  REQUIRE(Write(folder / "secret", "text"));
  CHECK(ReadSecret(folder / "secret").value() == "text");
  for (const mode_t mode : {0640U, 0604U, 0620U, 0601U}) {
    REQUIRE(::chmod((folder / "secret").c_str(), mode) == 0);
    CHECK(ReadSecret(folder / "secret").error().code == Code::kInvalid);
  }
  CHECK(ReadSecret(folder / "none").error().code == Code::kInvalid);
}

}  // namespace sf
