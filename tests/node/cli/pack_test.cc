// SPDX-License-Identifier: Apache-2.0
#include "node/cli/files/pack.h"

#include <fstream>

#include "node/cli/ssh/program.h"
#include "tests/catch.h"
#include "tests/images/test_directory.h"

namespace sf::cli {
namespace {

TEST_CASE("Packer: tar reads a size that is too large for octal digits, and a device") {
  const test::TestDirectory folder;
  std::ofstream(folder / "large") << "sparse";
  std::filesystem::resize_file(folder / "large", 9'000'000'001);
  const auto keep_beginning = [&folder](std::string_view bytes) -> Result<void> {
    std::ofstream(folder / "archive") << bytes;
    return Fail(Code::kConflict, "enough");
  };
  Packer packer(keep_beginning, Packer::HardLinks::kKept);
  CHECK(packer.Add("/dev/null", "null", 0666));
  CHECK_FALSE(packer.Add(folder / "large", "large", 0640));
  constexpr auto kCheck = R"(tar -tvf - <"$0" 2>/dev/null |
    grep -qz '^crw-rw-rw- .* 1,3 .* null.-rw-r----- .* 9000000001 .* large')";
  CHECK(RunProgram({"sh", "-c", kCheck, folder / "archive"}) == 0);
}

TEST_CASE("Packer: a file that shrinks is not filled up") {
  const test::TestDirectory folder;
  std::ofstream(folder / "log") << std::string(1 << 20, 'x');
  const auto shrink = [&folder](std::string_view) -> Result<void> {
    std::filesystem::resize_file(folder / "log", 0);
    return {};
  };
  const auto added = Packer(shrink, Packer::HardLinks::kKept).Add(folder / "log", "log", 0644);
  REQUIRE(!added);
  CHECK(added.error().message.ends_with("shrank during the copy"));
}

TEST_CASE("Packer: tar restores long names, names that are not UTF-8, and links") {
  const test::TestDirectory folder;
  const std::string name = std::string(150, 'n') + "\xfc";
  std::ofstream(folder / "file") << "text";
  std::filesystem::create_hard_link(folder / "file", folder / "hard");
  std::filesystem::create_symlink(name, folder / "soft");
  const auto append = [&folder](std::string_view bytes) -> Result<void> {
    std::ofstream(folder / "archive", std::ios::app) << bytes;
    return {};
  };
  Packer packer(append, Packer::HardLinks::kKept);
  CHECK(packer.AddEmptyFolder("out", 0750));
  CHECK(packer.Add(folder / "file", "out/" + name, 0640));
  CHECK(packer.Add(folder / "hard", "out/hard", 0640));
  CHECK(packer.Add(folder / "soft", "out/soft", 0777));
  REQUIRE(packer.Finish());
  REQUIRE(RunProgram({"tar", "-xf", folder / "archive", "-C", folder / "."}) == 0);
  CHECK(std::filesystem::read_symlink(folder / "out/soft") == name);
  CHECK(std::filesystem::equivalent(folder / "out/soft", folder / "out/hard"));
  CHECK(std::filesystem::file_size(folder / "out/hard") == 4);
}

}  // namespace
}  // namespace sf::cli
