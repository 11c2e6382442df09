// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/unpack.h"

#include <fstream>

#include "node/base/file.h"
#include "node/cli/ssh/program.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::cli {
namespace {

namespace fs = std::filesystem;

/// Unpacks the path "out" of an archive with these entries: "name", "folder/", "name>symlink" or
/// "name=hardlink".
Result<void> UnpackEntries(const fs::path& folder, const std::vector<std::string>& entries) {
  constexpr auto kPack = R"~(
import re, sys, tarfile
with tarfile.open(sys.argv[1], "w") as archive:
    for word in sys.argv[2:]:
        name, kind, link = re.fullmatch("([^>=]*)([>=]?)(.*)", word).groups()
        entry = tarfile.TarInfo(name)
        entry.type = {"": tarfile.REGTYPE, ">": tarfile.SYMTYPE, "=": tarfile.LNKTYPE}[kind]
        entry.type = tarfile.DIRTYPE if name.endswith("/") else entry.type
        entry.linkname = link
        archive.addfile(entry)
)~";
  std::vector<std::string> command = {"/usr/bin/python3", "-c", kPack, folder / "archive"};
  command.insert(command.end(), entries.begin(), entries.end());
  REQUIRE(RunProgram(command) == 0);
  const fs::path before = fs::current_path();
  fs::current_path(folder);
  auto done = Unpack(File::OpenForReading("archive").value().descriptor(),
                     {"out", "out", {}, {"/job/out"}});
  fs::current_path(before);
  return done;
}

TEST_CASE("Unpack: links inside the path arrive") {
  const test::TestDirectory folder;
  CHECK(
      UnpackEntries(folder.path(), {"./out/a", "out/d/up>../a", "out/d/top>..", "out/same=out/a"}));
  CHECK(fs::equivalent(folder.path() / "out/d/up", folder.path() / "out/same"));
  CHECK(UnpackEntries(folder.path(), {}).error().code == Code::kNotFound);
}

TEST_CASE("Unpack: a folder does not replace a local file") {
  const std::string file = GENERATE("out", "out/notes");
  const test::TestDirectory folder;
  fs::create_directories((folder.path() / file).parent_path());
  std::ofstream(folder.path() / file) << "mine";
  const auto done = UnpackEntries(folder.path(), {file + "/", file + "/deep/a"});
  REQUIRE(!done);
  CHECK(done.error().message ==
        "skipped " + file + ": cannot overwrite a file with a directory (and 1 more not copied)");
  CHECK(fs::file_size(folder.path() / file) == 4);
}

TEST_CASE("Unpack: nothing leaves the path") {
  using Entries = std::vector<std::string>;
  const Entries entries = GENERATE(
      Entries{"bad"}, Entries{"out/../bad"}, Entries{"outer/bad"}, Entries{"out>mine"},
      Entries{"out/bad>.."}, Entries{"out/bad>/etc"}, Entries{"out/bad>/job/outer"},
      Entries{"out/bad>/job/out/.."}, Entries{"out/bad>/job/out/old/../a"}, Entries{"out>/job/out"},
      Entries{"out/d/top>..", "out/bad>d/top/.."}, Entries{"out/bad=mine/file"},
      Entries{"out/d/top>..", "out/bad=out/d/top"}, Entries{"out/old/bad"},
      Entries{"out/bad=out/old/file"}, Entries{"out/d/top>..", "out/d/top/bad>../.."});
  CAPTURE(entries);
  const test::TestDirectory folder;
  fs::create_directories(folder.path() / "mine");
  fs::create_directories(folder.path() / "out");
  std::ofstream(folder.path() / "mine/file") << "mine";
  fs::create_symlink("../mine", folder.path() / "out/old");
  CHECK(!UnpackEntries(folder.path(), entries));
  CHECK(!fs::is_symlink(folder.path() / "out"));
  for (const auto& entry : fs::recursive_directory_iterator(folder.path()))
    CHECK(entry.path().filename() != "bad");
}

}  // namespace
}  // namespace sf::cli
